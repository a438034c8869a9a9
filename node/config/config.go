// Package config loads and validates a node's settings into one typed [Config], and records where each value came from.
// deploy/docs/reference/settings.md is generated from its settings table.
//
// # Sources
//
// Each setting has one name. It is a flag (--tls-cert), an environment variable (ATOLL_TLS_CERT) and a key of the YAML
// file that --config names (tls-cert). A flag overrides the environment, the environment overrides the file, and the
// file overrides the default; a list is replaced as a whole. An empty environment variable is treated as unset. Lists
// are written with commas in all three sources, as repeated flags, or as YAML sequences. A setting with nested keys,
// such as "client", is a section in the file and JSON elsewhere. If a flag that is not a list is repeated, the last one
// wins. In all three sources a path may begin with ~/ or $HOME/.
//
// Files are accepted as editors save them: with a byte-order mark, as UTF-16, with any line endings, and with no-break
// spaces where YAML requires plain ones. Quotes and spaces around a value are removed, and the cluster secret is
// case-insensitive.
//
// # Scopes
//
// A setting is the node's or the cluster's. [Load] returns only what this node was given. [Config.Source] has the cluster
// settings among that, and [Resolve] turns the cluster's values and a node's overrides into those in force. A node that
// joins, or has run before, may be given a setting without those that it depends on, because the cluster may have them.
//
// A node's own settings may also stand below machines and the name of its machine, where they replace those at the top
// level of the file.
//
// # Problems
//
// [Load] reports every [Problem] at once: where the value was given, what is wrong, and what would be valid. It finds
// problems in three steps: reading the sources, parsing the values, and validating the values against each other and
// against the machine. A later step skips settings that an earlier one has reported.
//
// # Unimplemented features
//
// Their settings are parsed and validated, and default to off. Enabling one of their listeners prevents the start.
//
// # Derived defaults
//
// --https defaults to :443 only for a --domain other than localhost, so giving a default explicitly changes nothing.
// --advertise without a port uses the port of --media.
package config

import (
	"log/slog"
	"maps"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config/textfile"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// Config is a complete, validated configuration. The zero value is not valid: start from Load or Default.
type Config struct {
	HTTP      Addr       // page and WebSockets without TLS
	HTTPS     Addr       // the same with TLS
	TLSCert   string     // PEM files; both or none
	TLSKey    string     //
	ACME      string     // ACME directory URL of the CA; "": ACME is off
	Domain    string     // public name and XMPP domain, lower case
	PublicURL string     // of the start page, without a final slash; "": it follows from the domain and the listeners
	NodeURL   *url.URL   // this node's own address; nil: https://<node>.<domain>
	Media     Addr       // UDP for ICE, DTLS, SRTP
	Shards    int        // of Media; 0 for one per usable core
	Shedding  Switch     // video gives way under overload
	Gather    Switch     // a room uses as few nodes of a region as it needs
	GeoIP     string     // mmdb file; "": the embedded table
	Embed     []Origin   // web origins that may frame and command the page
	Origins   []Origin   // web origins that may open WebSockets; none: the domain and its nodes
	Proxies   []Prefix   // trusted proxies, in addition to loopback
	Offices   []Prefix   // networks with higher limits per address
	TURN      Addr       // TURN and STUN on UDP and TCP
	TURNPeers []Prefix   // allowed TURN peers, in addition to the media addresses of live nodes
	XMPP      Addr       // XMPP over TCP
	Mesh      Addr       // gossip; QUIC links on the next port
	DNS       []Addr     // authoritative DNS; none: off
	Records   string     // zone file of the organisation's own records; "": none
	Admin     Addr       // metrics, health, profiles, admin API
	Metrics   Addr       // metrics and health alone
	Advertise []Endpoint // public addresses; none: discovered
	Machine   string     // selects an entry of the file's section machines; "": the host name
	Region    string     // "": derived from the address
	Location  *Location  // nil: derived from the address
	Join      []string   // addresses or names of nodes
	Secret    identity.Secret
	Handover  Handover
	Data      string // data folder
	Login     Login
	Regions   Regions
	Modules   module.Settings // of room modules
	Client    Client          // title, logo, colours and links of the page
	Web       string          // folder of another page; "": the built-in one
	Log       slog.Level
	File      string // the settings file; "": none

	MetricsByRegion Switch // those of links

	ACMEOptions ACMEOptions
	Webhook     Webhook
	Calls       Calls
	Recordings  Recordings
	FFmpeg      string   // the program; "": off
	StreamHosts []string // host or host:port of the allowed RTMP servers, lower case
	MaxViewers  int
	StoredRooms StoredRooms
	Audit       Audit
	Speech      Speech
	Telephone   Telephone
	SIP         SIP

	// Warnings are problems that do not prevent the start.
	Warnings []string
	// Notes list what Inspect could not check.
	Notes []string

	home                   string   // of the current user; "": none
	service                *service // the service user, who cannot read all that root can; nil: the current user runs the node
	secretFile, secretText string
	otherSecrets           []identity.Secret
	inputs                 *inputs
	inherits               bool              // the cluster may have the settings that others depend on
	given                  map[string]string // by setting: where it was given, "" for a default
}

// Endpoint is a public address of the node. Port 0 means the port of --media.
type Endpoint = netip.AddrPort

// Prefix is a range of addresses.
type Prefix = netip.Prefix

// Given reports whether a setting was set explicitly.
func (c *Config) Given(name string) bool { return c.given[name] != "" }

// Default returns the default configuration, without a data folder.
func Default() Config {
	c := Config{given: map[string]string{}, inputs: &inputs{pipes: map[string][]byte{}}}
	for _, s := range settings {
		if s.defaultValue != "" {
			if problems := s.set(&c, []string{s.defaultValue}); problems != nil {
				panic("config: default of " + s.name + ": " + problems[0].Error()) // the settings table is wrong
			}
		}
	}
	return c
}

// Load returns the configuration from the command line (without the command) and the environment ("NAME=value"). The
// error is [Problems].
func Load(args, environ []string) (Config, error) {
	return load(args, environ, os.Geteuid() == 0)
}

func load(args, environ []string, root bool) (Config, error) {
	return loader{root: root}.read(args, environ)
}

// Inspect is Load for a tool that examines a service's settings file. The secret may be missing, because the systemd
// unit passes it only to the service. If serviceUser exists, root is warned of files that this user cannot read.
func Inspect(args, environ []string, serviceUser string) (Config, error) {
	r := loader{root: os.Geteuid() == 0, inspecting: true}
	if r.root {
		r.service = installedService(serviceUser)
	}
	return r.read(args, environ)
}

// loader describes the process that loads a configuration.
type loader struct {
	root       bool
	inspecting bool // see Inspect
	service    *service
	earlier    *inputs // of the configuration that is being reloaded
	keepsFile  bool    // the settings file is taken from earlier
}

func (r loader) read(args, environ []string) (Config, error) {
	flags, problems := readArgs(args)
	variables := readEnviron(environ)
	var file assignments
	c := Default()
	c.home = lookup(environ, "HOME")
	c.service = r.service
	c.inputs.root = r.root
	c.inputs.args = args
	c.inputs.environ = environ
	if r.earlier != nil {
		maps.Copy(c.inputs.pipes, r.earlier.pipes)
	}
	c.Warnings = unknownVariables(environ)
	if a, ok := pick("config", flags, variables); ok {
		name, err := parsePath(textfile.Value(a.values[len(a.values)-1]), c.home)
		if err != nil {
			problems = append(problems, locate(err, a.where))
		} else {
			var more Problems
			c.File = name
			if r.keepsFile {
				c.inputs.file = r.earlier.file
			} else {
				c.inputs.file, more = c.readFile(name)
			}
			if more == nil {
				file, more = readYAML(filepath.Base(name), c.inputs.file)
			}
			problems = append(problems, more...)
			if unlisted := file.selectMachine(flags, variables); unlisted != "" {
				c.Warnings = append(c.Warnings, filepath.Base(name)+": machines has no settings for this machine, "+quote(unlisted))
			}
			for _, s := range settings {
				if secret, ok := file[s.name]; ok && s.isSecret {
					c.warnIfWorldReadable(secret.where, name)
				}
			}
		}
	}
	bad := map[string]bool{}
	for _, s := range settings {
		a, ok := pick(s.name, flags, variables, file)
		if !ok || s.isCleared(s.split(a.values)) {
			continue
		}
		c.given[s.name] = a.where
		for _, err := range s.set(&c, s.split(a.values)) {
			problems = append(problems, locate(err, a.where))
			bad[s.name] = true
		}
	}
	c.derive(r.root, environ)
	c.inherits = len(c.Join) > 0 || c.dataHas(StateFile) || c.dataHas(tableFile)
	c.warnIfLoginIsBlank(environ)
	problems = append(problems, c.check(bad, r.inspecting)...)
	if len(problems) == 0 {
		problems = c.readSource(flags, variables, file)
	}
	if len(problems) > 0 {
		return Config{}, problems
	}
	return c, nil
}

// tableFile is that of node/mesh/table. A restored data folder has its settings only there.
const tableFile = "table.log"

func (c *Config) dataHas(name string) bool {
	_, err := os.Stat(filepath.Join(c.Data, name))
	return err == nil
}

// pick returns a setting's assignment from the first source that has one.
func pick(name string, sources ...assignments) (assignment, bool) {
	for _, source := range sources {
		if a, ok := source[name]; ok {
			return a, true
		}
	}
	return assignment{}, false
}

// assignment is the value of a setting in one source.
type assignment struct {
	where  string
	values []string
}

// assignments are keyed by setting name.
type assignments map[string]assignment
