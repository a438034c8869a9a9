package config

import (
	"strings"

	"github.com/atoll-mesh/atoll/node/config/plain"
)

// setting is one row of the settings table, from which the flags, environment variables, YAML keys, help and reference
// are derived.
type setting struct {
	name         string
	placeholder  string // placeholder for the value in the help
	defaultValue string // default, as text; "" for none
	defaultHelp  string // describes the default, if the value alone does not
	help         string
	isList       bool
	// section: the setting has nested keys in the file, and is JSON elsewhere.
	isSection bool
	accessor
}

// accessor parses a setting into a Config, and formats it again.
type accessor struct {
	set func(c *Config, values []string) []error
	get func(c *Config) []string
}

// single returns the accessor of a setting with one value.
func single[T any](field func(*Config) *T, parse func(string) (T, error)) accessor {
	set := func(c *Config, values []string) []error {
		v, err := parse(values[len(values)-1])
		if err != nil {
			return []error{err}
		}
		*field(c) = v
		return nil
	}
	return accessor{set: set, get: func(c *Config) []string { return []string{formatValue(*field(c))} }}
}

// list returns the accessor of a setting with a list of values.
func list[T any](field func(*Config) *[]T, parse func(string) (T, error)) accessor {
	set := func(c *Config, values []string) []error {
		var parsed []T
		var errs []error
		for _, text := range values {
			v, err := parse(text)
			if err != nil {
				errs = append(errs, err)
				continue
			}
			parsed = append(parsed, v)
		}
		*field(c) = parsed
		return errs
	}
	get := func(c *Config) []string {
		var all []string
		for _, v := range *field(c) {
			all = append(all, formatValue(v))
		}
		return all
	}
	return accessor{set: set, get: get}
}

// split splits a list at commas, and trims spaces and quotes from each value.
func (s setting) split(values []string) []string {
	var all []string
	for _, v := range values {
		v = plain.Value(v)
		if !s.isList {
			all = append(all, v)
			continue
		}
		for part := range strings.SplitSeq(v, ",") {
			all = append(all, plain.Value(part))
		}
	}
	return all
}

// flag returns the setting's command-line flag.
func (s setting) flag() string { return "--" + s.name }

// variable returns a setting's environment variable.
func variable(name string) string {
	return "ATOLL_" + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
}

const (
	formAddr = "ADDR"
	formFile = "FILE"
)

// settings are in the order of the help. Load reads --config itself.
var settings = []setting{
	{
		name: "http", placeholder: formAddr, defaultValue: ":8080",
		help:     "page and sockets in clear, for a reverse proxy or localhost",
		accessor: single(func(c *Config) *Addr { return &c.HTTP }, ParseAddr),
	}, {
		name: "https", placeholder: formAddr, defaultValue: "off", defaultHelp: "off, :443 with --domain",
		help:     "page and sockets with TLS, and TURN over TLS",
		accessor: single(func(c *Config) *Addr { return &c.HTTPS }, ParseAddr),
	}, {
		name: "tls-cert", placeholder: formFile, defaultHelp: "self-signed",
		help:     "own certificate, PEM with its chain; read again when it changes",
		accessor: pathValue(func(c *Config) *string { return &c.TLSCert }),
	}, {
		name: "tls-key", placeholder: formFile,
		help:     "private key of --tls-cert, PEM",
		accessor: pathValue(func(c *Config) *string { return &c.TLSKey }),
	}, {
		name: "acme", placeholder: "off|letsencrypt|URL", defaultHelp: "off",
		help:     "who certifies --domain for all nodes, by ACME; agrees to the authority's terms",
		accessor: single(func(c *Config) *string { return &c.ACME }, parseACMEDirectory),
	}, {
		name: "acme-email", placeholder: "ADDRESS",
		help:     "contact address of the account at the authority",
		accessor: single(func(c *Config) *string { return &c.ACMEOptions.Email }, parseEmail),
	}, {
		name: "acme-profile", placeholder: "NAME", defaultHelp: "the authority's choice",
		help:     "kind of certificate, among those that the authority offers",
		accessor: single(func(c *Config) *string { return &c.ACMEOptions.Profile }, parseIdentifier),
	}, {
		name: "acme-eab-id", placeholder: "ID",
		help:     "key identifier for External Account Binding, from the authority's site",
		accessor: single(func(c *Config) *string { return &c.ACMEOptions.EABID }, parseIdentifier),
	}, {
		name: "acme-eab-key-file", placeholder: formFile,
		help:     "file with the HMAC key of --acme-eab-id",
		accessor: pathValue(func(c *Config) *string { return &c.ACMEOptions.eabKeyFile }),
	}, {
		name: "acme-ca-file", placeholder: formFile, defaultHelp: "the system's roots",
		help:     "root certificate that vouches for the URL of a private authority",
		accessor: pathValue(func(c *Config) *string { return &c.ACMEOptions.caFile }),
	}, {
		name: "domain", placeholder: "NAME", defaultValue: localhost,
		help:     "public name, also the XMPP domain",
		accessor: single(func(c *Config) *string { return &c.Domain }, ParseDomain),
	}, {
		name: "node-url", placeholder: "URL", defaultHelp: "https://<node>.<domain>",
		help:     "this node's own address, for pages that measure and re-home",
		accessor: single(nodeURL, parseNodeURL),
	}, {
		name: "media", placeholder: formAddr, defaultValue: ":10000",
		help:     "UDP for ICE, DTLS and SRTP",
		accessor: single(func(c *Config) *Addr { return &c.Media }, ParseAddr),
	}, {
		name: "geoip", placeholder: formFile, defaultHelp: "embedded table",
		help:     "mmdb file; read again when it changes",
		accessor: pathValue(func(c *Config) *string { return &c.GeoIP }),
	}, {
		name: "origins", placeholder: "URL", defaultHelp: "the domain and its nodes", isList: true,
		help:     "web origins that may open sockets",
		accessor: list(func(c *Config) *[]Origin { return &c.Origins }, ParseOrigin),
	}, {
		name: "proxies", placeholder: "IP|CIDR", defaultHelp: "loopback, always", isList: true,
		help:     "whose word counts of how clients came (X-Forwarded-*, PROXY protocol)",
		accessor: list(func(c *Config) *[]Prefix { return &c.Proxies }, parseProxy),
	}, {
		name: "turn", placeholder: formAddr, defaultValue: ":3478",
		help:     "TURN and STUN on UDP and TCP",
		accessor: single(func(c *Config) *Addr { return &c.TURN }, ParseAddr),
	}, {
		name: "turn-peers", placeholder: "CIDR", isList: true,
		help:     "what TURN may relay to beside the media of live nodes",
		accessor: list(func(c *Config) *[]Prefix { return &c.TURNPeers }, parsePrefix),
	}, {
		name: "xmpp", placeholder: formAddr, defaultValue: "off", defaultHelp: "off; not built yet",
		help:     "XMPP over TCP with STARTTLS",
		accessor: single(func(c *Config) *Addr { return &c.XMPP }, ParseAddr),
	}, {
		name: "mesh", placeholder: formAddr, defaultValue: ":7946",
		help:     "gossip on TCP and UDP; links on the next port, UDP",
		accessor: single(func(c *Config) *Addr { return &c.Mesh }, ParseAddr),
	}, {
		name: "dns", placeholder: formAddr, defaultValue: "off", isList: true,
		help:     "authoritative geo-DNS for --domain, e.g. :53",
		accessor: addrList(func(c *Config) *[]Addr { return &c.DNS }),
	}, {
		name: "records", placeholder: formFile,
		help:     "own TXT, MX, CAA, CNAME and SRV records for --dns, a zone file; any node may have it",
		accessor: pathValue(func(c *Config) *string { return &c.Records }),
	}, {
		name: "admin", placeholder: formAddr, defaultValue: DefaultAdmin,
		help:     "metrics, health, profiles and admin API; never public",
		accessor: single(func(c *Config) *Addr { return &c.Admin }, ParseAddr),
	}, {
		name: "advertise", placeholder: "IP[:PORT]", defaultHelp: "found out", isList: true,
		help:     "public address told to clients and nodes",
		accessor: list(func(c *Config) *[]Endpoint { return &c.Advertise }, parseEndpoint),
	}, {
		name: "region", placeholder: "NAME", defaultHelp: "from the address",
		help:     "name for nodes close to each other",
		accessor: single(func(c *Config) *string { return &c.Region }, parseRegion),
	}, {
		name: "location", placeholder: "LAT,LON", defaultHelp: "from the address",
		help:     "where the node stands",
		accessor: single(func(c *Config) **Location { return &c.Location }, parseLocation),
	}, {
		name: "join", placeholder: "HOST[:PORT]", isList: true, defaultHelp: "none",
		help:     "address or name of any node of the cluster",
		accessor: list(func(c *Config) *[]string { return &c.Join }, parsePeer),
	}, {
		name: "secret-file", placeholder: formFile, defaultHelp: "made at first start, kept in the data folder",
		help:     "file with the cluster secret",
		accessor: pathValue(func(c *Config) *string { return &c.secretFile }),
	}, {
		name: "secret", placeholder: "SECRET",
		help:     "the cluster secret itself; shows in the list of processes",
		accessor: single(func(c *Config) *string { return &c.secretText }, parseText),
	}, {
		name: "handover", placeholder: "off|drain|standby", defaultValue: string(HandoverStandby),
		help:     "how participants move to other nodes",
		accessor: single(func(c *Config) *Handover { return &c.Handover }, parseHandover),
	}, {
		name: "data", placeholder: "FOLDER", defaultHelp: "/var/lib/atoll as root, else the XDG state folder",
		help:     "node key, certificates, last members",
		accessor: pathValue(func(c *Config) *string { return &c.Data }),
	}, {
		name: "login", placeholder: "JSON", defaultHelp: "nobody logs in", isSection: true,
		help:     "how people log in, and who may open rooms, moderate and enter them",
		accessor: loginSetting,
	}, {
		name: "regions", placeholder: "JSON", defaultHelp: "rooms may use every node", isSection: true,
		help:     "rooms and tenants that stay on the nodes of some regions",
		accessor: regionsSetting,
	}, {
		name: "client", placeholder: "JSON", defaultHelp: "as it is built", isSection: true,
		help:     "title, logo, colours and links of the page, more for config.js",
		accessor: clientSetting,
	}, {
		name: "log", placeholder: "debug|info|warn|error", defaultValue: "info",
		help:     "level; JSON when stderr is no terminal",
		accessor: single(level, parseLevel),
	},
}

// find returns the row with a name.
func find(name string) (setting, bool) {
	for _, s := range settings {
		if s.name == name {
			return s, true
		}
	}
	return setting{}, false
}
