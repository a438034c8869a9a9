package config

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/atoll-mesh/atoll/node/config/textfile"
)

// derive fills in the defaults that depend on other settings and on the machine.
func (c *Config) derive(root bool, environ []string) {
	if !c.Given("https") && c.Domain != localhost {
		c.HTTPS = Addr{Port: 443}
	}
	if c.Given("data") {
		return
	}
	if root {
		c.Data = "/var/lib/atoll"
	} else if state := lookup(environ, "XDG_STATE_HOME"); filepath.IsAbs(state) {
		c.Data = filepath.Join(state, "atoll")
	} else if filepath.IsAbs(c.home) {
		c.Data = filepath.Join(c.home, ".local", "state", "atoll")
	}
}

// check validates values against each other and against the machine. Settings in bad already have a problem.
func (c *Config) check(bad map[string]bool, inspecting bool) Problems {
	var problems Problems
	report := func(name, what, want string) {
		problem := Problem{Where: c.where(name), What: what, Want: want}
		if !bad[name] && !slices.Contains(problems, problem) { // a port conflict is found for both TCP and UDP
			problems = append(problems, problem)
		}
	}
	c.checkListeners(bad, report)
	c.checkTLS(report)
	c.checkACME(bad, report)
	c.checkSecret(inspecting, report)
	c.checkLogin(report)
	c.checkRegions(report)
	c.checkLogo(report)
	for _, background := range c.Client.Backgrounds {
		c.readable("client", background.File, report)
	}
	for _, catalogue := range c.Client.Languages {
		c.readable("client", catalogue.File, report)
	}
	c.checkWeb(report)
	c.checkWebhook(bad, report)
	c.checkAPIKeys(report)
	c.checkSpeech(report)
	c.checkTelephone(report)
	c.checkRecordings(bad, report)
	c.readable("geoip", c.GeoIP, report)
	c.readable("records", c.Records, report)
	if c.Data == "" {
		report("data", "there is no home folder for the default data folder", "--data FOLDER")
	}
	return problems
}

type report func(name, what, want string)

// listener is a listen address with the name of its setting.
type listener struct {
	name string
	addr Addr
}

func (c *Config) checkListeners(bad map[string]bool, report report) {
	if len(c.DNS) > 0 && c.Domain == localhost && !c.inherits && !bad["domain"] {
		report("dns", "the DNS server needs a domain", "--domain NAME as well")
	}
	if c.Records != "" && c.Domain == localhost && !c.inherits && !bad["domain"] {
		report("records", "the records need a domain", "--domain NAME as well")
	}
	if c.Mesh.Off && len(c.Join) > 0 {
		report("join", "--mesh is off", "--mesh :7946")
	}
	if c.Mesh.Port == math.MaxUint16 {
		report("mesh", "inter-node links use the next port, which does not exist", "a port below 65535")
	}
	if c.HTTP.Off && c.HTTPS.Off && !bad["https"] {
		report("http", "http and https are both off: nobody can open the page", "an address for one of them")
	}
	if c.Media.Off {
		report("media", "the media port cannot be off", "host:port or :port")
	}
	tcp := []listener{{"http", c.HTTP}, {"https", c.HTTPS}, {"admin", c.Admin}, {"mesh", c.Mesh}, {"turn", c.TURN}, {"xmpp", c.XMPP}, {"metrics", c.Metrics}}
	udp := []listener{{"media", c.Media}, {"mesh", c.Mesh}, {"turn", c.TURN}}
	if len(c.Telephone.Trunks) > 0 {
		tcp, udp = append(tcp, listener{"sip", c.SIP.Listen}, listener{"sip-tls", c.SIP.TLS}), append(udp, listener{"sip", c.SIP.Listen})
	}
	for _, a := range c.DNS {
		tcp, udp = append(tcp, listener{"dns", a}), append(udp, listener{"dns", a})
	}
	for _, ports := range [][]listener{tcp, udp} {
		for i, a := range ports {
			for _, b := range ports[i+1:] {
				if a.addr.conflictsWith(b.addr) && !bad[a.name] {
					report(b.name, fmt.Sprintf("%s is already used by --%s", b.addr, a.name), "another port")
				}
			}
		}
	}
	if len(c.TURNPeers) > 0 && c.TURN.Off {
		c.Warnings = append(c.Warnings, c.where("turn-peers")+": not used, --turn is off")
	}
	if c.Admin.Exposed() && !bad["admin"] {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%s: %s can be reached from other machines; the admin API has no password; use --metrics for monitoring", c.where("admin"), c.Admin))
	}
}

func (c *Config) checkTLS(report report) {
	switch {
	case c.TLSCert != "" && c.TLSKey == "":
		report("tls-cert", "the certificate has no key", "--tls-key as well")
	case c.TLSCert == "" && c.TLSKey != "":
		report("tls-key", "the key has no certificate", "--tls-cert as well")
	}
	c.readable("tls-cert", c.TLSCert, report)
	c.readable("tls-key", c.TLSKey, report)
	c.warnIfWorldReadable(c.where("tls-key"), c.TLSKey)
	if c.TLSCert != "" && c.HTTPS.Off && c.XMPP.Off && c.SIP.TLS.Off {
		c.Warnings = append(c.Warnings, c.where("tls-cert")+": not used, --https is off")
	}
}

func (c *Config) checkSecret(inspecting bool, report report) {
	if c.Given("join") && !c.Given("secret") && !c.Given("secret-file") {
		where := c.where("join")
		if inFile := where != "--join" && where != variable("join"); inspecting && inFile {
			c.Notes = append(c.Notes, fmt.Sprintf("%s: no secret is given here, so it was not checked; the service needs one, by %s in its unit", where, variable("secret-file")))
		} else {
			report("join", "joining a cluster requires its secret", "--secret-file FILE as well")
		}
	}
	if c.secretText != "" && c.secretFile != "" {
		report("secret", "--secret-file is also set", "one of them")
		return
	}
	if c.secretText != "" {
		c.takeSecret("secret", c.secretText, report)
		if c.where("secret") == "--secret" {
			c.Warnings = append(c.Warnings, "--secret: every user of this machine can see it in the process list; use --secret-file")
		}
	}
	if c.secretFile != "" {
		c.warnIfWorldReadable(c.where("secret-file"), c.secretFile)
		if contents, ok := c.readable("secret-file", c.secretFile, report); ok {
			text, err := textfile.Text(contents)
			if err != nil {
				report("secret-file", err.Error(), "")
				return
			}
			c.takeSecret("secret-file", text, report)
		}
	}
}

// warnIfWorldReadable warns of a secret file that all users can read.
func (c *Config) warnIfWorldReadable(where, file string) {
	if info, err := os.Stat(file); err == nil && info.Mode().Perm()&0o007 != 0 {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%s: every user of this machine can read %s", where, file))
	}
}

func (c *Config) takeSecret(name, text string, report report) {
	secrets, err := ParseSecrets(text)
	if err != nil {
		report(name, err.Error(), "")
		return
	}
	c.Secret = secrets[0]
	c.otherSecrets = secrets[1:]
	c.secretText = ""
}

// readable reports a configured file that cannot be read, and otherwise returns its first megabyte.
func (c *Config) readable(name, path string, report report) ([]byte, bool) {
	if path == "" {
		return nil, false
	}
	contents, err := c.readOnce(path)
	if err != nil {
		report(name, err.Error(), "a readable file")
		return nil, false
	}
	c.warnIfServiceCannotRead(name, path)
	return contents, true
}

// where returns where a setting was given, or its flag.
func (c *Config) where(name string) string {
	if where := c.given[name]; where != "" {
		return where
	}
	return "--" + name
}
