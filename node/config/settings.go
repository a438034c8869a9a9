package config

import (
	"net/url"
	"strings"

	"github.com/atoll-mesh/atoll/node/config/portable"
	"github.com/atoll-mesh/atoll/node/config/textfile"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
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
	// isSection marks a setting that has nested keys in the file, and is JSON elsewhere.
	isSection bool
	isSecret  bool // never printed
	scope     scope
	reload    reloadMode // of a node's setting
	// stricter returns the value that restricts what either of two values does.
	stricter func(a, b string) string
	accessor
}

// reloadMode says which changes of a setting a running node applies.
type reloadMode int

const (
	reloadNever    reloadMode = iota // a change needs a restart
	reloadValue                      // the value
	reloadContents                   // the contents of the file that it names, but not its path
)

// reloads returns which changes of the setting a running node applies.
func (s setting) reloads() reloadMode {
	if s.scope != scopeNode && s.name != portable.Domain {
		return reloadValue
	}
	return s.reload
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

// hostList returns the accessor of a list of hosts, in which words such as all and off would be valid names.
func hostList(field func(*Config) *[]string, parse func(string) (string, error)) accessor {
	hosts := list(field, func(text string) (string, error) {
		if module.MeansAll(text) {
			return "", invalid(quote(text)+" would be read as the name of a host", "each host by its name, or host:port if that is the name")
		}
		return parse(text)
	})
	return accessor{get: hosts.get, set: func(c *Config, values []string) []error {
		if len(values) == 1 && module.MeansOff(values[0]) {
			values = nil
		}
		return hosts.set(c, values)
	}}
}

// split splits a list at commas, and trims spaces and quotes from each value.
func (s setting) split(values []string) []string {
	var all []string
	for _, v := range values {
		v = textfile.Value(v)
		if !s.isList {
			all = append(all, v)
			continue
		}
		for part := range strings.SplitSeq(v, ",") {
			all = append(all, textfile.Value(part))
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
	addrPlaceholder = "ADDR"
	filePlaceholder = "FILE"
)

// settings are in the order of the help. Load reads --config itself.
var settings = append([]setting{
	{
		name: "http", placeholder: addrPlaceholder, defaultValue: ":8080",
		help:     "HTTP listener for the page and WebSockets, for a reverse proxy or localhost",
		accessor: single(func(c *Config) *Addr { return &c.HTTP }, ParseAddr),
	}, {
		name: "https", placeholder: addrPlaceholder, defaultValue: "off", defaultHelp: "off, :443 with --domain",
		help:     "HTTPS listener for the page, WebSockets and TURN over TLS",
		accessor: single(func(c *Config) *Addr { return &c.HTTPS }, ParseAddr),
	}, {
		name: "tls-cert", placeholder: filePlaceholder, defaultHelp: "self-signed", reload: reloadContents,
		help:     "TLS certificate with its chain, in PEM",
		accessor: pathValue(func(c *Config) *string { return &c.TLSCert }),
	}, {
		name: "tls-key", placeholder: filePlaceholder, reload: reloadContents,
		help:     "private key of --tls-cert, in PEM",
		accessor: pathValue(func(c *Config) *string { return &c.TLSKey }),
	}, {
		name: "acme", placeholder: "off|letsencrypt|URL", defaultHelp: "off", scope: scopeCluster,
		help:     "ACME CA that issues the certificate of --domain for all nodes; accepts the CA's terms",
		accessor: single(func(c *Config) *string { return &c.ACME }, parseACMEDirectory),
	}, {
		name: "acme-email", placeholder: "ADDRESS", scope: scopeCluster,
		help:     "contact email address of the ACME account",
		accessor: single(func(c *Config) *string { return &c.ACMEOptions.Email }, parseEmail),
	}, {
		name: "acme-profile", placeholder: "NAME", defaultHelp: "chosen by the CA", scope: scopeCluster,
		help:     "certificate profile, one of those that the CA offers",
		accessor: single(func(c *Config) *string { return &c.ACMEOptions.Profile }, parseIdentifier),
	}, {
		name: "acme-eab-id", placeholder: "ID", scope: scopeCluster,
		help:     "key identifier for External Account Binding (EAB), assigned by the CA",
		accessor: single(func(c *Config) *string { return &c.ACMEOptions.EABID }, parseIdentifier),
	}, {
		name: "acme-eab-key-file", placeholder: filePlaceholder, scope: scopeCluster,
		help:     "file with the HMAC key of --acme-eab-id",
		accessor: pathValue(func(c *Config) *string { return &c.ACMEOptions.eabKeyFile }),
	}, {
		name: "acme-ca-file", placeholder: filePlaceholder, defaultHelp: "the system's roots", scope: scopeCluster,
		help:     "root certificate for verifying the directory URL of a private CA",
		accessor: pathValue(func(c *Config) *string { return &c.ACMEOptions.caFile }),
	}, {
		name: "domain", placeholder: "NAME", defaultValue: localhost, scope: scopeCluster,
		help:     "public host name of the cluster, also its XMPP domain",
		accessor: single(func(c *Config) *string { return &c.Domain }, ParseDomain),
	}, {
		name: "public-url", placeholder: "URL", defaultHelp: "https://<domain>, with the port of --https", scope: scopeCluster,
		help:     "URL of the start page behind a proxy or a forwarded port, with which links begin",
		accessor: single(func(c *Config) *string { return &c.PublicURL }, parsePublicURL),
	}, {
		name: "node-url", placeholder: "URL", defaultHelp: "https://<node>.<domain>",
		help:     "URL of this particular node, which browsers use to measure latency and to switch nodes",
		accessor: single(nodeURL, parseNodeURL),
	}, {
		name: "media", placeholder: addrPlaceholder, defaultValue: ":10000",
		help:     "UDP listener for WebRTC media (ICE, DTLS and SRTP)",
		accessor: single(func(c *Config) *Addr { return &c.Media }, ParseAddr),
	}, {
		name: "shards", placeholder: "NUMBER", defaultValue: "0", defaultHelp: "0: one per usable core",
		help:     "number of shards that receive and send media in parallel",
		accessor: single(func(c *Config) *int { return &c.Shards }, parseShards),
	}, {
		name: "shedding", placeholder: "on|off", defaultValue: "on",
		help:     "whether an overloaded node sheds video and sends newcomers elsewhere",
		accessor: single(func(c *Config) *Switch { return &c.Shedding }, parseSwitch),
	}, {
		name: "geoip", placeholder: filePlaceholder, defaultHelp: "embedded table", reload: reloadContents,
		help:     "GeoIP database in MaxMind DB (mmdb) format",
		accessor: pathValue(func(c *Config) *string { return &c.GeoIP }),
	}, {
		name: "origins", placeholder: "URL", defaultHelp: "the domain and its nodes", isList: true, scope: scopeCluster,
		help:     "web origins that may open WebSockets and make cross-origin requests (CORS)",
		accessor: list(func(c *Config) *[]Origin { return &c.Origins }, ParseOrigin),
	}, {
		name: "embed", placeholder: "URL", defaultHelp: "none", isList: true, scope: scopeCluster,
		help:     "web origins that may embed meetings in a frame and control them",
		accessor: list(func(c *Config) *[]Origin { return &c.Embed }, ParseOrigin),
	}, {
		name: "proxies", placeholder: "IP|CIDR", defaultHelp: "loopback only", isList: true,
		help:     "trusted proxies for X-Forwarded-* and the PROXY protocol; loopback is always trusted",
		accessor: list(func(c *Config) *[]Prefix { return &c.Proxies }, parseProxy),
	}, {
		name: "offices", placeholder: "IP|CIDR", defaultHelp: "none", isList: true, scope: scopeCluster,
		help:     "addresses that many people share, for which all limits per address are higher",
		accessor: list(func(c *Config) *[]Prefix { return &c.Offices }, parseOffice),
	}, {
		name: "turn", placeholder: addrPlaceholder, defaultValue: ":3478",
		help:     "TURN and STUN listener, on UDP and TCP",
		accessor: single(func(c *Config) *Addr { return &c.TURN }, ParseAddr),
	}, {
		name: "turn-peers", placeholder: "CIDR", isList: true,
		help:     "networks that TURN may relay to, in addition to the media addresses of live nodes",
		accessor: list(func(c *Config) *[]Prefix { return &c.TURNPeers }, parsePrefix),
	}, {
		name: "xmpp", placeholder: addrPlaceholder, defaultValue: "off",
		help:     "listener for ordinary XMPP clients and bots, on TCP with STARTTLS, such as :5222",
		accessor: single(func(c *Config) *Addr { return &c.XMPP }, ParseAddr),
	}, {
		name: "mesh", placeholder: addrPlaceholder, defaultValue: ":7946",
		help:     "cluster gossip listener, on TCP and UDP; inter-node links (QUIC) use the next UDP port",
		accessor: single(func(c *Config) *Addr { return &c.Mesh }, ParseAddr),
	}, {
		name: "dns", placeholder: addrPlaceholder, defaultValue: "off", isList: true,
		help:     "listeners of the authoritative GeoDNS server for --domain, such as :53",
		accessor: addrList(func(c *Config) *[]Addr { return &c.DNS }),
	}, {
		name: "records", placeholder: filePlaceholder, reload: reloadContents,
		help:     "zone file with extra TXT, MX, CAA, CNAME and SRV records for --dns; one node is enough",
		accessor: pathValue(func(c *Config) *string { return &c.Records }),
	}, {
		name: "admin", placeholder: addrPlaceholder, defaultValue: DefaultAdmin,
		help:     "listener or unix:PATH for the admin API and pprof; unauthenticated, keep it private",
		accessor: adminValue(),
	}, {
		name: "metrics", placeholder: addrPlaceholder, defaultValue: "off",
		help:     "listener for metrics and health alone, for monitoring from other machines, such as :9464",
		accessor: single(func(c *Config) *Addr { return &c.Metrics }, ParseAddr),
	}, {
		name: "metrics-by-region", placeholder: "on|off", defaultValue: "off", scope: scopeCluster,
		help:     "whether the metrics of links are summed by region, for large clusters",
		accessor: single(func(c *Config) *Switch { return &c.MetricsByRegion }, parseSwitch),
	}, {
		name: "advertise", placeholder: "IP[:PORT]", defaultHelp: "discovered", isList: true,
		help:     "public addresses that are advertised to clients and to other nodes",
		accessor: list(func(c *Config) *[]Endpoint { return &c.Advertise }, parseEndpoint),
	}, {
		name: "machine", placeholder: "NAME", defaultHelp: "the host name",
		help:     "entry of the file's section machines that has this node's addresses and other own settings",
		accessor: single(func(c *Config) *string { return &c.Machine }, parseText),
	}, {
		name: "region", placeholder: "NAME", defaultHelp: "derived from the public address",
		help:     "name of the node's region, shared by nodes that are close to each other",
		accessor: single(func(c *Config) *string { return &c.Region }, parseRegion),
	}, {
		name: "location", placeholder: "LAT,LON", defaultHelp: "derived from the public address",
		help:     "geographic position of the node, in degrees",
		accessor: single(func(c *Config) **Location { return &c.Location }, parseLocation),
	}, {
		name: "join", placeholder: "HOST[:PORT]", isList: true, defaultHelp: "none",
		help:     "address or host name of any node of the cluster to join",
		accessor: hostList(func(c *Config) *[]string { return &c.Join }, parsePeer),
	}, {
		name: "secret-file", placeholder: filePlaceholder, defaultHelp: "generated at the first start, kept in the data folder",
		help:     "file with the cluster secret",
		accessor: pathValue(func(c *Config) *string { return &c.secretFile }),
	}, {
		name: "secret", placeholder: "SECRET", isSecret: true,
		help:     "the cluster secret itself; as a flag it is visible in the process list",
		accessor: single(func(c *Config) *string { return &c.secretText }, parseText),
	}, {
		name: "handover", placeholder: "off|drain|standby", defaultValue: string(HandoverStandby),
		help:     "when participants move to another node: never, on a drain, or also on a failure (standby)",
		accessor: single(func(c *Config) *Handover { return &c.Handover }, parseHandover),
	}, {
		name: "data", placeholder: "FOLDER", defaultHelp: "/var/lib/atoll as root, else the XDG state folder",
		help:     "data folder for the node's key, certificates and last known cluster members",
		accessor: pathValue(func(c *Config) *string { return &c.Data }),
	}, {
		name: "login", placeholder: "JSON", defaultHelp: "no login", isSection: true, scope: scopeAccess,
		help:     "login methods; who may open, moderate and enter rooms (see deploy/docs/configure/login.md)",
		accessor: loginSetting,
	}, {
		name: "regions", placeholder: "JSON", defaultHelp: "rooms may use every node", isSection: true, scope: scopeAccess,
		help:     "rules that keep rooms and tenants in certain regions (see deploy/docs/configure/regions.md)",
		accessor: regionsSetting,
	}, {
		name: "client", placeholder: "JSON", defaultHelp: "no branding", isSection: true, scope: scopeCluster,
		help:     "page title, logo, colours and links; config.js keys (see deploy/docs/configure/branding.md)",
		accessor: clientSetting,
	}, {
		name: "web", placeholder: "FOLDER", defaultHelp: "the built-in page", reload: reloadContents,
		help:     "folder with another page, such as a jitsi-meet build (see deploy/docs/install/jitsi.md)",
		accessor: pathValue(func(c *Config) *string { return &c.Web }),
	}, {
		name: "webhook-url", placeholder: "URL", defaultHelp: "off", scope: scopeCluster,
		help:     "receiver of signed room and participant events (see deploy/docs/configure/webhooks.md)",
		accessor: single(func(c *Config) **url.URL { return &c.Webhook.URL }, parseWebhookURL),
	}, {
		name: "webhook-secret-file", placeholder: filePlaceholder, scope: scopeCluster,
		help:     "file with the secret that signs webhooks",
		accessor: pathValue(func(c *Config) *string { return &c.Webhook.secretFile }),
	}, {
		name: "webhook-secret", placeholder: "SECRET", isSecret: true, scope: scopeCluster,
		help:     "the webhook secret itself; as a flag it is visible in the process list",
		accessor: single(func(c *Config) *string { return &c.Webhook.secretText }, parseText),
	}, {
		name: "recordings", placeholder: "FOLDER|URL", defaultHelp: "off", scope: scopeCluster,
		help:     "folder, or S3 URL (https://host/bucket/prefix) (see deploy/docs/configure/recordings.md)",
		accessor: storeSetting,
	}, {
		name: "recordings-s3-region", placeholder: "NAME", defaultHelp: "the service is asked", scope: scopeCluster,
		help:     "region of the S3 bucket",
		accessor: single(func(c *Config) *string { return &c.Recordings.S3.Region }, parseRegion),
	}, {
		name: "recordings-s3-role", placeholder: "SOURCE", defaultHelp: "off", scope: scopeCluster,
		help:     "temporary credentials for S3 in place of keys: instance, container or web-identity",
		accessor: single(func(c *Config) *string { return &c.Recordings.S3.Role }, parseS3Role),
	}, {
		name: "recordings-s3-access-key", placeholder: "ID", isSecret: true, scope: scopeCluster,
		help:     "access key ID for S3",
		accessor: single(func(c *Config) *string { return &c.Recordings.S3.accessText }, parseText),
	}, {
		name: "recordings-s3-secret-key-file", placeholder: filePlaceholder, scope: scopeCluster,
		help:     "file with the secret access key for S3",
		accessor: pathValue(func(c *Config) *string { return &c.Recordings.S3.secretFile }),
	}, {
		name: "recordings-s3-secret-key", placeholder: "SECRET", isSecret: true, scope: scopeCluster,
		help:     "the secret access key itself; as a flag it is visible in the process list",
		accessor: single(func(c *Config) *string { return &c.Recordings.S3.secretText }, parseText),
	}, {
		name: "recordings-s3-session-token-file", placeholder: filePlaceholder, scope: scopeCluster,
		help:     "file with the session token of temporary keys for S3",
		accessor: pathValue(func(c *Config) *string { return &c.Recordings.S3.tokenFile }),
	}, {
		name: "recordings-s3-session-token", placeholder: "TOKEN", isSecret: true, scope: scopeCluster,
		help:     "the session token itself; as a flag it is visible in the process list",
		accessor: single(func(c *Config) *string { return &c.Recordings.S3.tokenText }, parseText),
	}, {
		name: "recordings-adopt", placeholder: "ORIGIN", defaultHelp: "none", isList: true, scope: scopeCluster,
		help:     "other clusters whose recordings this one may delete, as atoll doctor names them",
		accessor: hostList(func(c *Config) *[]string { return &c.Recordings.Adopt }, parseRecordingOrigin),
	}, {
		name: "recordings-max-age", placeholder: "PERIOD", defaultValue: "off", scope: scopeCluster,
		help:     "age at which a recording is deleted, such as 30d",
		accessor: single(func(c *Config) *Period { return &c.Recordings.MaxAge }, ParsePeriod),
	}, {
		name: "recordings-max-size", placeholder: "SIZE", defaultValue: "off", scope: scopeCluster,
		help:     "size of the store above which the oldest recordings are deleted, such as 500GB",
		accessor: single(func(c *Config) *Size { return &c.Recordings.MaxSize }, parseSize),
	}, {
		name: "recordings-link-lifetime", placeholder: "PERIOD", defaultValue: "7d", scope: scopeCluster,
		help:     "how long a link to a recording is valid",
		accessor: single(func(c *Config) *Period { return &c.Recordings.LinkLifetime }, parseLinkLifetime),
	}, {
		name: "recordings-link-max-lifetime", placeholder: "PERIOD", defaultValue: "off", scope: scopeCluster,
		help:     "longest lifetime that an owner can choose for a link, if above the usual one",
		accessor: single(func(c *Config) *Period { return &c.Recordings.MaxLinkLifetime }, ParsePeriod),
	}, {
		name: "recordings-cameras", placeholder: "NUMBER", defaultValue: "9", scope: scopeCluster,
		help:     "cameras that are recorded beside the stage, for the presenter and the grid in an MP4",
		accessor: single(func(c *Config) *int { return &c.Recordings.Cameras }, parseCameras),
	}, {
		name: "ffmpeg", placeholder: "PATH", defaultHelp: "off",
		help:     "ffmpeg program with libx264, for MP4 downloads, live streams and recordings of encoders",
		accessor: ffmpegSetting,
	}, {
		name: "stream-hosts", placeholder: "HOST[:PORT]", defaultHelp: "none", isList: true, scope: scopeCluster,
		help:     "RTMP and RTMPS servers that meetings may be streamed to; needs --ffmpeg",
		accessor: hostList(func(c *Config) *[]string { return &c.StreamHosts }, parseStreamHost),
	}, {
		name: "calls-retention", placeholder: "PERIOD", defaultValue: "off", scope: scopeCluster,
		help:     "how long calls are kept, such as 14d; off deletes them (see deploy/docs/operate/calls.md)",
		accessor: single(func(c *Config) *Period { return &c.Calls.Retention }, parseCallsRetention),
	}, {
		name: "calls-max-size", placeholder: "SIZE", defaultValue: "512MiB", scope: scopeCluster,
		help:     "size of a node's kept calls above which the oldest are deleted",
		accessor: single(func(c *Config) *Size { return &c.Calls.MaxSize }, parseCallsSize),
	}, {
		name: "gather", placeholder: "on|off", defaultValue: "on", scope: scopeCluster,
		help:     "whether a meeting keeps to one node per region (see deploy/docs/operate/placement.md)",
		accessor: single(func(c *Config) *Switch { return &c.Gather }, parseSwitch),
	}, {
		name: "max-viewers", placeholder: "NUMBER", defaultValue: "2000", scope: scopeCluster,
		help:     "viewers of all broadcasts that this node serves at once (see deploy/docs/use/broadcasts.md)",
		accessor: single(func(c *Config) *int { return &c.MaxViewers }, parseViewers),
	}, {
		name: "store-rooms", placeholder: "WHO", defaultValue: "everybody", isList: true, scope: scopeAccess,
		help:     "who may store rooms that they may open and moderate (see deploy/docs/configure/rooms.md)",
		accessor: storeRoomsSetting,
	}, {
		name: "max-stored-rooms", placeholder: "NUMBER", defaultValue: "200000", scope: scopeCluster,
		help:     "stored rooms in the whole cluster",
		accessor: single(func(c *Config) *int { return &c.StoredRooms.Max }, parseRoomCount),
	}, {
		name: "max-rooms-per-owner", placeholder: "NUMBER", defaultValue: "100", scope: scopeCluster,
		help:     "rooms that one user may store",
		accessor: single(func(c *Config) *int { return &c.StoredRooms.MaxPerOwner }, parseRoomCount),
	}, {
		name: "api-keys-file", placeholder: filePlaceholder, scope: scopeCluster,
		help:     "file with keys, one on each line, that manage all stored rooms on the public port",
		accessor: pathValue(func(c *Config) *string { return &c.StoredRooms.keysFile }),
	}, {
		name: "api-keys", placeholder: "SECRET", isSecret: true, scope: scopeCluster,
		help:     "the API keys themselves, with commas; as a flag they are visible in the process list",
		accessor: single(func(c *Config) *string { return &c.StoredRooms.keysText }, parseText),
	}, {
		name: "speech-url", placeholder: "[REGION=]URL", defaultHelp: "off", isList: true, scope: scopeCluster,
		help:     "speech server for captions, also by region (see deploy/docs/configure/captions.md)",
		accessor: list(func(c *Config) *[]SpeechServer { return &c.Speech.Servers }, parseSpeechServer),
	}, {
		name: "speech-model", placeholder: "NAME", defaultValue: "whisper-1", scope: scopeCluster,
		help:     "model that the speech server is asked for",
		accessor: single(func(c *Config) *string { return &c.Speech.Model }, parseText),
	}, {
		name: "speech-key-file", placeholder: filePlaceholder, scope: scopeCluster,
		help:     "file with the API key of the speech server",
		accessor: pathValue(func(c *Config) *string { return &c.Speech.keyFile }),
	}, {
		name: "speech-key", placeholder: "SECRET", isSecret: true, scope: scopeCluster,
		help:     "the API key itself; as a flag it is visible in the process list",
		accessor: single(func(c *Config) *string { return &c.Speech.keyText }, parseText),
	}, {
		name: "speech-requests", placeholder: "NUMBER", defaultValue: "4", scope: scopeCluster,
		help:     "requests that one node sends to the speech server at once",
		accessor: single(func(c *Config) *int { return &c.Speech.Requests }, parseSpeechRequests),
	}, {
		name: "speech-interim", placeholder: "on|off", defaultValue: "on", scope: scopeCluster,
		help:     "whether an idle speech server is also sent unfinished sentences",
		accessor: single(func(c *Config) *Switch { return &c.Speech.Interim }, parseSwitch),
	}, {
		name: "telephone", placeholder: "JSON", defaultHelp: "no dial-in", isSection: true, scope: scopeCluster,
		help:     "SIP trunks and dial-in numbers (see deploy/docs/configure/telephone.md)",
		accessor: telephoneSetting,
	}, {
		name: "sip", placeholder: addrPlaceholder, defaultValue: ":5060",
		help:     "SIP listener on UDP and TCP, open only while --telephone has a trunk",
		accessor: single(func(c *Config) *Addr { return &c.SIP.Listen }, ParseAddr),
	}, {
		name: "sip-tls", placeholder: addrPlaceholder, defaultValue: "off",
		help:     "listener for SIP over TLS with the node's certificate, such as :5061",
		accessor: single(func(c *Config) *Addr { return &c.SIP.TLS }, ParseAddr),
	}, {
		name: "sip-media", placeholder: "PORT-PORT", defaultValue: "20000-20199",
		help:     "UDP ports for the audio of telephone calls; a call takes two, so they limit the calls",
		accessor: single(func(c *Config) *PortRange { return &c.SIP.Media }, parsePortRange),
	}, {
		name: "sip-prompts", placeholder: "FOLDER", defaultHelp: "the built-in prompts",
		help:     "folder with recordings that replace what callers are told (see deploy/docs/use/telephone.md)",
		accessor: pathValue(func(c *Config) *string { return &c.SIP.Prompts }),
	}, {
		name: "audit", placeholder: "on|off", defaultValue: "off", scope: scopeAccess, stricter: eitherOn,
		help:     "whether nodes record who did what, with names (see deploy/docs/operate/audit.md)",
		accessor: single(func(c *Config) *Switch { return &c.Audit.On }, parseSwitch),
	}, {
		name: "audit-retention", placeholder: "PERIOD", defaultValue: "90d", scope: scopeAccess, stricter: larger(ParsePeriod),
		help:     "age at which an entry of the audit trail is deleted; off leaves that to the size",
		accessor: single(func(c *Config) *Period { return &c.Audit.Retention }, ParsePeriod),
	}, {
		name: "audit-max-size", placeholder: "SIZE", defaultValue: "100MB", scope: scopeAccess, stricter: larger(parseSize),
		help:     "size of a node's audit trail above which its oldest entries are deleted",
		accessor: single(func(c *Config) *Size { return &c.Audit.MaxSize }, parseAuditSize),
	}, {
		name: "log", placeholder: "debug|info|warn|error", defaultValue: "info", reload: reloadValue,
		help:     "log level; logs are JSON unless standard error is a terminal",
		accessor: single(level, parseLevel),
	},
}, moduleSettings(builtin.Modules)...)

// find returns the row with a name.
func find(name string) (setting, bool) {
	for _, s := range settings {
		if s.name == name {
			return s, true
		}
	}
	return setting{}, false
}
