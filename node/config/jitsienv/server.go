package jitsienv

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/node/config"
)

const letsEncryptStaging = "https://acme-staging-v02.api.letsencrypt.org/directory"

// convertListeners fails for a port that it cannot read, because the default listens on all addresses.
func (c *converter) convertListeners() error {
	if enabled(c.value("DISABLE_HTTPS")) {
		c.set("DISABLE_HTTPS", "https", "off", "set proxies if the reverse proxy is on another machine")
		c.unneeded("HTTPS_PORT", "DISABLE_HTTPS is on")
	}
	c.unneeded("DISABLE_HTTPS", "it is off")
	var taken []takenPort
	// HTTP_PORT is the host's side of a Compose port mapping, so it may have an address.
	for _, l := range []struct{ name, setting string }{{"HTTP_PORT", "http"}, {"HTTPS_PORT", "https"}, {"JVB_PORT", "media"}} {
		v := c.variables[l.name]
		if _, done := c.entries[l.name]; done || v.value == "" && v.doubt != unresolved {
			continue
		}
		address := v.value
		if !strings.Contains(address, ":") {
			address = ":" + address
		}
		if v.doubt == unresolved {
			return fmt.Errorf("line %d: %s: %s", v.line, l.name, unsetReference)
		}
		addr, err := config.ParseAddr(address)
		if err != nil {
			return fmt.Errorf("line %d: %s is not a port; want one such as 8000 or 127.0.0.1:8000", v.line, l.name)
		}
		c.settings.set(l.setting, address)
		taken = append(taken, takenPort{l.name, l.setting, addr.Port})
	}
	c.moveOwnPorts(taken)
	if c.validate("log", "info") != nil {
		return errors.New("HTTP_PORT and HTTPS_PORT conflict with each other, or one of them or JVB_PORT is off")
	}
	return nil
}

// takenPort is one that Jitsi's clients and proxies know.
type takenPort struct {
	variable, setting string
	port              uint16
}

// moveOwnPorts moves the node's other listeners out of the way, and reports the variables with that.
func (c *converter) moveOwnPorts(taken []takenPort) {
	d := config.Default()
	notes := make(map[string][]string)
	for _, l := range []struct {
		setting    string
		addr       config.Addr
		udp        bool   // besides TCP
		span, next uint16 // how many ports it takes, and the first other one to try
	}{
		{"http", d.HTTP, false, 1, d.HTTP.Port + 1},
		{"https", config.Addr{Port: 443}, false, 1, 8443},
		{"admin", d.Admin, false, 1, d.Admin.Port + 1},
		{"turn", d.TURN, true, 1, d.TURN.Port + 1},
		{"mesh", d.Mesh, true, 2, d.Mesh.Port + 2},
	} {
		user := func(port uint16) int {
			return slices.IndexFunc(taken, func(t takenPort) bool {
				if t.setting == "media" {
					return l.udp && t.port >= port && t.port < port+l.span
				}
				return t.port == port
			})
		}
		first := user(l.addr.Port)
		if first < 0 || slices.ContainsFunc(c.settings, func(f field) bool { return f.key == l.setting }) {
			continue
		}
		for l.addr.Port = l.next; user(l.addr.Port) >= 0; {
			l.addr.Port += l.span
		}
		c.settings.set(l.setting, l.addr.String())
		notes[taken[first].variable] = append(notes[taken[first].variable], fmt.Sprintf("the node's own %s moves to %s", l.setting, l.addr))
	}
	for _, t := range taken {
		c.mapped(t.variable, t.setting, strings.Join(notes[t.variable], "; "))
	}
}

// publicURL is empty if the variable is, or is no URL.
func (c *converter) publicURL() *url.URL {
	text := c.value("PUBLIC_URL")
	if text != "" && !strings.Contains(text, "://") {
		text = "https://" + text
	}
	if u, err := url.Parse(text); err == nil {
		return u
	}
	return new(url.URL)
}

// convertPublicURL keeps the URL unless the node's links begin with it anyway.
func (c *converter) convertPublicURL() {
	const name = "PUBLIC_URL"
	u := c.publicURL()
	given, err := c.load("--public-url=" + u.String())
	if u.Host == "" || err != nil {
		return
	}
	own := "https://" + given.Domain
	if port := given.HTTPS.Port; !given.HTTPS.Off && port != 443 {
		own += ":" + strconv.Itoa(int(port))
	}
	if given.PublicURL == own && c.domain != "" {
		return
	}
	c.settings.set("public-url", given.PublicURL)
	e := Entry{Name: name, Outcome: Mapped, Setting: "public-url"}
	if before := c.entries[name]; before.Outcome == Mapped {
		e.Setting = before.Setting + ", " + e.Setting
		e.Note = before.Note
	}
	c.entries[name] = e
}

func (c *converter) convertDomain() {
	if c.value("PUBLIC_URL") != "" {
		u, note := c.publicURL(), ""
		if strings.Trim(u.Path, "/") != "" {
			note = "for its path, the reverse proxy has to send X-Forwarded-Prefix"
		}
		if _, err := netip.ParseAddr(u.Hostname()); err == nil {
			c.unneeded("PUBLIC_URL", "a node is reachable by its IP address without a domain")
		} else if c.set("PUBLIC_URL", "domain", u.Hostname(), note) {
			c.domain = u.Hostname()
		}
	}
	name := c.value("LETSENCRYPT_DOMAIN")
	switch {
	case name == "" || !enabled(c.value("ENABLE_LETSENCRYPT")):
	case strings.EqualFold(name, c.domain):
		c.mapped("LETSENCRYPT_DOMAIN", "domain", "")
	case c.domain != "":
		c.unsupported("LETSENCRYPT_DOMAIN", "the certificate is for the host of PUBLIC_URL")
	case c.set("LETSENCRYPT_DOMAIN", "domain", name, ""):
		c.domain = name
	}
}

func (c *converter) convertACME() {
	const name = "ENABLE_LETSENCRYPT"
	if !enabled(c.value(name)) || enabled(c.value("DISABLE_HTTPS")) {
		c.unneededBelow("LETSENCRYPT_", "Jitsi ordered no certificate")
		c.unneeded(name, "Jitsi ordered no certificate")
		return
	}
	directory, note := "letsencrypt", "the node accepts the terms of the CA, which has to reach it on port 80 or 443"
	switch server := c.value("LETSENCRYPT_ACME_SERVER"); {
	case server == "letsencrypt_test" || enabled(c.value("LETSENCRYPT_USE_STAGING")):
		directory = letsEncryptStaging
	case server == "":
		note = "Let's Encrypt replaces Jitsi's default, ZeroSSL; " + note
	case strings.HasPrefix(server, "https://"):
		directory = server
	case server != "letsencrypt":
		c.unsupported("LETSENCRYPT_ACME_SERVER", "set acme to the directory URL of this CA; until then the certificate is self-signed")
		c.unsupported(name, "see LETSENCRYPT_ACME_SERVER")
		return
	}
	if !c.set(name, "acme", directory, note) {
		return
	}
	c.mapped("LETSENCRYPT_ACME_SERVER", "acme", "")
	c.mapped("LETSENCRYPT_USE_STAGING", "acme", "")
	if email := c.value("LETSENCRYPT_EMAIL"); email != "" {
		c.set("LETSENCRYPT_EMAIL", "acme-email", email, "")
	}
}

func (c *converter) convertAdvertise() {
	name := "JVB_ADVERTISE_IPS"
	if c.value(name) == "" {
		name = "DOCKER_HOST_ADDRESS"
	}
	var endpoints []string
	note := ""
	for i, item := range items(c.value(name)) {
		if ip, port, found := strings.Cut(item, "#"); found && strings.Contains(ip, ":") {
			item = "[" + ip + "]:" + port
		} else if found {
			item = ip + ":" + port
		}
		if c.validate("advertise", item) != nil {
			note += fmt.Sprintf("entry %d is left out, because it is not an IP address that clients can reach; ", i+1)
			continue
		}
		endpoints = append(endpoints, item)
	}
	note = strings.TrimSuffix(note, "; ")
	if len(endpoints) > 0 {
		c.set(name, "advertise", strings.Join(endpoints, ","), note)
	}
	c.unsupported(name, note)
	c.unneeded("DOCKER_HOST_ADDRESS", "JVB_ADVERTISE_IPS replaces it")
}

// The range of the setting max-room-size.
const minRoomSize, maxRoomSize = 2, 500

func (c *converter) convertLimits() {
	if size, err := strconv.Atoi(strings.TrimSpace(c.value("MAX_PARTICIPANTS"))); err == nil {
		limited, note := min(max(size, minRoomSize), maxRoomSize), ""
		if limited != size {
			note = fmt.Sprintf("changed to %d, the nearest size that a node allows", limited)
		}
		c.set("MAX_PARTICIPANTS", "max-room-size", strconv.Itoa(limited), note)
	} else if c.mayBeOn("MAX_PARTICIPANTS") {
		c.settings.set("max-room-size", strconv.Itoa(minRoomSize))
		c.block("MAX_PARTICIPANTS", fmt.Sprintf("it is not a number, so max-room-size is %d", minRoomSize))
	}
	if level := c.value("LOG_LEVEL"); level != "" {
		c.set("LOG_LEVEL", "log", level, "")
	}
	regions := []string{"JVB_OCTO_REGION", "JICOFO_OCTO_REGION", "DEPLOYMENTINFO_REGION"}
	region := cmp.Or(c.value(regions[0]), c.value(regions[1]), c.value(regions[2]))
	for _, name := range regions {
		if region != "" && c.value(name) == region {
			c.set(name, "region", region, "")
		}
		c.unsupported(name, "a node has one region")
	}
}
