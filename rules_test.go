package atoll_test

// layers orders the folders of node, the lowest first. A package imports only from its own folder and from lower layers.
var layers = [][]string{
	{"meter", "prefetch", "readiness"},                 // metrics; the processor's cache; whether to serve
	{"data", "policy", "edge", "sfu"},                  // the disk, the operator's rules, and packets
	{"part"},                                           // what the parts of a conference have in common
	{"audit", "pressure"},                              // who did what; overload
	{"config"},                                         // settings
	{"address", "calls", "cert", "media"},              // how clients find and trust a node; past calls; the stage and the mix
	{"caption", "mesh", "turnserver", "web"},           // speech as text; the ports for nodes and clients
	{"whiteboard", "dns", "homing", "login", "record"}, // services of the whole cluster
	{"registry", "webhook"},                            // stored rooms; reports of meetings and recordings
	{"conference"},                                     // meetings
	{"doctor", "handover"},                             // what is wrong with all of the above; participants that move
	{"feature"},                                        // what a feature gets and gives
	{"admin", "gateway"},                               // the operator's API; other ways into a meeting
	{"*feature"},                                       // in any folder: adds the folder's subject to a node
	{"."},                                              // package node wires everything
	{"cmd", "systest"},
}

// engines decide and touch nothing: no sockets, files, goroutines or clocks. A name with "/..." covers what is below.
// A name that ends in ".go" is one file of a driver package; other engines cannot import that package.
var engines = map[string]string{
	"cascade/directory":            "leases run out in virtual time",
	"cascade/identity":             "what the secret becomes depends on the secret alone",
	"cascade/link/liveness":        "when a peer is dead is tested to the millisecond",
	"cascade/lww":                  "maps that merge entries in any order become equal",
	"cascade/room":                 "everyone may import the nouns of a room, so they pull nothing in",
	"cascade/route":                "which way a source takes is tested over links that come and go in virtual time",
	"cascade/standby":              "who is asked for a lost session, and when it is forgotten, is tested in virtual time",
	"cascade/wire":                 "a frame is bytes",
	"geo/dns/zone":                 "what the zone says is tested without a message",
	"geo/place":                    "the same nodes and the same client give the same order everywhere",
	"geo/ratelimit":                "buckets refill by the time that is passed in",
	"node/cert/acme/issuance":      "who orders a certificate when is tested over years of virtual time",
	"node/audit":                   "an entry is a value",
	"node/doctor":                  "what is wrong follows from what is known",
	"node/edge/ice":                "when to check, answer and nominate is tested in virtual time",
	"node/edge/codel.go":           "whether a queue stands is tested with the time as an argument",
	"node/edge/counter":            "a counter that repeats gives keys away; every case is tested without sockets",
	"cascade/session":              "what is handed over is a value",
	"node/handover/plan":           "who waits for what how long is tested in virtual time",
	"node/address":                 "which addresses and names a node tells is tested over a table of machines",
	"node/policy/binding":          "which node may carry a room depends on the rules and the members alone",
	"node/login/ledger":            "accounts that nodes merge in any order become equal",
	"node/mesh/checkpoint/courier": "a model of 200 nodes counts its frames",
	"node/mesh/table/replica":      "tables that merge records in any order become equal",
	"node/login/throttle":          "login rate limits are tested in virtual time",
	"node/policy/rights":           "authorization depends only on the user and the rules",
	"node/policy/naming":           "whom a name means follows from the text and from who is known",
	"node/login/token":             "a token is bytes, a key and a time",
	"node/gateway/c2s/translate":   "which nick a client sees follows from the stanzas alone",
	"node/gateway/phone/menu":      "ten minutes of waiting are tested with the time as an argument",
	"node/gateway/phone/transcode": "the mix runs by the call's clock",
	"node/gateway/phone/pin":       "every node derives the same PIN",
	"node/gateway/sip/codec":       "a payload is bytes",
	"node/gateway/sip/dtmf":        "which packets are one key follows from the packets and the time",
	"node/gateway/sip/lifetime":    "when a call is over is tested with the time as an argument",
	"node/gateway/sip/receiver":    "how long a packet is waited for is tested with the time as an argument",
	"node/gateway/sip/sdp":         "an answer follows from the offers",
	"node/mesh/exchange/replay.go": "what a backup path replays follows from the send times alone",
	"node/sfu/shed":                "what a congested link sheds follows from budget and demand alone",
	"node/gateway/phone/caller":    "it runs on the loop of its conference",
	"node/conference/ticket":       "a ticket is bytes, a key and a time",
	"node/mesh/replication":        "its parts run on the loop of their conference",
	"node/part":                    "parts run on the loop of their conference",
	"node/prefetch":                "a hint changes no result",
	"node/sfu/...":                 "who gets what is decided by arguments alone, so that every decision can be replayed",
	"signaling/domain":             "answers depend on the question alone",
	"signaling/drawing":            "stores that merge strokes in any order become equal",
	"signaling/errcode":            "a code is a value",
	"signaling/focus":              "a Jingle session is tested with the time as an argument",
	"signaling/lobby":              "who waits and who is shown to whom is tested with the time as an argument",
	"signaling/mapper":             "which room an address means depends on the address alone",
	"signaling/module/...":         "a module is a set of pure functions, so its state is the room's and survives any node",
	"signaling/muc":                "the conference's loop orders what a room does; a room that had its own would order it again",
	"signaling/stanza":             "parsing depends on the bytes alone",
	"turn/credential":              "a credential depends on key and time alone",
	"turn/frame":                   "a frame is bytes",
	"turn/offer":                   "which servers a client is told of is a table of tests",
	"turn/peer":                    "what is relayed to is tested against every spelling of every range",
	"turn/quota":                   "bounds are tested in virtual time",

	"node/config/portable":           "cluster settings are values",
	"node/config/settings/census.go": "who founds a cluster's settings is a table of tests",
	"node/config/settings/revision":  "edits that nodes merge in any order give one version",
	"node/config/settings/override":  "what is an edit follows from what was read before",

	"node/login/people/profile":             "records of a person that nodes merge in any order become equal",
	"node/login/logout/revocation":          "logouts that nodes merge in any order end the same sessions",
	"node/data/expiry/trusted":              "years of wrong clocks are tested with the time as an argument",
	"node/registry/recordings/ownership.go": "which link opens a recording follows from its record and its room",
	"node/registry/stored/...":              "rooms that nodes merge in any order become equal",
	"node/registry/permit":                  "a right follows from the caller, the rules and the record",
	"node/registry/custody":                 "it runs on the loop of its conference",
	"node/registry/hosting":                 "it runs on the loop of its conference",

	"node/record/assign":   "who is replaced when is tested with the time as an argument",
	"node/record/omission": "what a recording leaves out follows from the occupants",
	"node/media/stage":     "what a recording shows follows from the occupants and the speaker",

	"node/caption/segment": "where speech is cut follows from the samples alone",
	"node/caption/queue":   "what is posted when is tested with the time as an argument",
	"node/caption":         "a caption is a value, and its feed runs on the loop of its conference",

	"node/whiteboard":        "it runs on the loop of its conference",
	"node/audit/auditor":     "it runs on the loop of its conference",
	"node/media/interpreter": "it runs on the loop of its conference",

	"node/calls/verdict": "a recorded summary gives the same verdict again",
	"node/calls/summary": "hours of a call are summed up with the time as an argument",

	"node/webhook/lifecycle": "who reports a departure after a node's death is tested in virtual time",
	"node/webhook/observer":  "who comes and goes follows from the room",
	"node/webhook/event":     "every node gives one event the same id",
	"node/webhook/outbox":    "what is retried when is tested in virtual time",

	"node/record/compose":       "an hour of a meeting is recorded in virtual time",
	"node/media/jitter":         "order and time of capture follow from the packets alone",
	"node/media/mix":            "the mix runs by its caller's clock",
	"node/media/opus":           "a packet is bytes",
	"node/media/resample":       "a filter is arithmetic",
	"node/record/compose/video": "how long a packet is waited for is tested in virtual time",
	"node/record/coverage":      "which of two copies heard more follows from their notes",
	"node/record/vp8":           "a frame is bytes",
	"node/record/bitstream":     "a frame is bytes",
	"node/record/tracks":        "tracks are joined without a disk",
	"node/record/timeline":      "a timeline is bytes",
	"node/caption/typed":        "where a line ends is tested with the time as an argument",
	"node/record/tx3g":          "a track of text is bytes",
	"node/record/webm":          "a file is repaired after a cut at any byte, without a disk",

	"node/record/archive/catalog":   "which recordings exceed a limit follows from their records and the time",
	"node/record/archive/sharelink": "a link is bytes, a key and a time",
	"node/record/archive/reconcile": "that no part is lost is tested over random orders of steps and crashes",

	"signaling/stream/internal/bosh": "which response carries what is tested with the time as an argument",

	"cascade/link/internal/congestion": "the estimate follows from feedback alone",
	"cascade/link/internal/repair":     "what is retransmitted when is tested packet by packet",
	"cascade/link/internal/stripe":     "which connection carries what follows from the bitrate and the time",
}

// engineImports are the packages that an engine may import besides the standard library's pure ones and other engines.
var engineImports = map[string]string{
	"github.com/google/uuid":  "a value",
	"github.com/go-jose/...":  "signature codec",
	"github.com/pion/rtp":     "header codec",
	"github.com/pion/rtcp":    "packet codec",
	"github.com/pion/stun/v4": "packet codec",
	"golang.org/x/text/...":   "string preparation",
	"mellium.im/xmpp/jid":     "address codec",

	"github.com/at-wat/ebml-go/...":                       "container codec",
	"github.com/thesyncim/gopus":                          "audio codec",
	"github.com/gotranspile/g722":                         "audio codec",
	"github.com/pion/rtp/codecs":                          "payload codec",
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/...": "parameter codec",
	"golang.org/x/image/vp8":                              "video codec",
}

// engineNever are the packages of the standard library that touch the world.
var engineNever = map[string]string{
	"net":      "sockets belong to drivers; net/netip and net/url are values",
	"net/http": "sockets belong to drivers",
	"os":       "files belong to drivers",
	"os/...":   "processes and signals belong to drivers",
	"syscall":  "the system belongs to drivers",
	"runtime":  "what an engine does must not depend on the scheduler",
	"log":      "the log is passed in as a *slog.Logger",
	"sync":     "one loop owns an engine; see engineMay",
}

// engineMay are exceptions from engineNever: the keyring, a caller's status, the locks and shared hints of receivers, the one cache of client features that all sessions of a
// node share, and the token buckets that all connections of a user or a network share.
var engineMay = map[string][]string{
	"sync": {"cascade/identity", "geo/ratelimit", "node/gateway/phone/caller", "node/prefetch", "node/sfu/...", "signaling/focus", "turn/quota"},
}

// clocks are the functions of package time that read the clock or wait for it.
var clocks = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick"}

// libraries belong to the drivers that own what they touch. Tests and tools may use any.
var libraries = map[string]struct {
	owners []string
	why    string
}{
	"github.com/alecthomas/kong":              {[]string{"node/cmd/atoll"}, "only the command reads the command line"},
	"github.com/arran4/golang-ical":           {[]string{"node/registry/calendar"}, "invitations are written in one place"},
	"github.com/at-wat/ebml-go":               {[]string{"node/record/webm"}, "the file format is known in one place"},
	"github.com/bluenviron/gortmplib":         {[]string{"node/record/rtmp"}, "one driver speaks RTMP"},
	"github.com/bluenviron/mediacommon/v2":    {[]string{"node/record/bitstream"}, "the parameters of H.264 and AV1 are read in one place"},
	"github.com/thesyncim/gopus":              {[]string{"node/media/opus"}, "one package recovers from its panics"},
	"golang.org/x/image":                      {[]string{"node/record/vp8", "node/config"}, "keyframes and the headers of background images are decoded only to check them"},
	"github.com/compose-spec/compose-go/v2":   {[]string{"node/config/jitsienv"}, "a .env file means what Docker Compose reads in it"},
	"github.com/sirupsen/logrus":              {[]string{"node/config/jitsienv"}, "only to silence compose-go; logs are log/slog"},
	"github.com/coder/websocket":              {[]string{"signaling/stream", "signaling/bridge"}, "sockets of clients: XMPP and the bridge channel"},
	"github.com/go-jose/go-jose/v4":           {[]string{"node/login/token", "node/login/keys"}, "JWTs are verified in one place, and their keys are loaded in another"},
	"github.com/xdg-go/scram":                 {[]string{"node/login/account"}, "SCRAM is implemented in one place"},
	"github.com/coreos/go-oidc/v3":            {[]string{"node/login/openid"}, "one driver talks to providers of OpenID Connect"},
	"github.com/go-ldap/ldap/v3":              {[]string{"node/login/ldapauth", "node/config"}, "one driver speaks LDAP; the configuration validates filters and DNs"},
	"github.com/smallstep/pkcs7":              {[]string{"node/config/cafile"}, "Windows exports CAs as .p7b"},
	"github.com/jimlambrt/gldap":              {nil, "a directory for tests"},
	"golang.org/x/oauth2":                     {[]string{"node/login/openid"}, "one driver talks to providers of OpenID Connect"},
	"github.com/goccy/go-yaml":                {[]string{"node/config"}, "only the configuration is YAML"},
	"github.com/hashicorp/memberlist":         {[]string{"cascade/member"}, "gossip has one driver"},
	"github.com/mholt/acmez/v3":               {[]string{"node/cert/acme"}, "one driver asks authorities for certificates"},
	"github.com/letsencrypt/pebble/v2":        {nil, "an authority for tests"},
	"github.com/minio/minio-go/v7":            {[]string{"node/record/archive/storage"}, "one driver speaks S3"},
	"github.com/miekg/dns":                    {[]string{"geo/dns"}, "DNS has one driver"},
	"github.com/pion/datachannel":             {[]string{"node/edge/..."}, "data channels run on the edge's DTLS associations"},
	"github.com/pion/sctp":                    {[]string{"node/edge/..."}, "SCTP runs on the edge's DTLS associations"},
	"github.com/pion/dtls/v3":                 {[]string{"node/edge/..."}, "the edge owns keys"},
	"github.com/pion/ice/v4":                  {[]string{"node/edge/...", "node/gateway/rtc"}, "the edge owns paths, and shares its port with one UDP mux"},
	"github.com/pion/srtp/v3":                 {[]string{"node/edge/...", "node/gateway/sip/media"}, "the edge owns counters; a telephone call has keys of its own"},
	"github.com/emiago/sipgo":                 {[]string{"node/gateway/sip", "node/gateway/sip/transport"}, "these packages recover from its panics"},
	"github.com/icholy/digest":                {[]string{"node/gateway/sip"}, "only registrars ask for a digest"},
	"github.com/gotranspile/g722":             {[]string{"node/gateway/sip/codec"}, "only telephones speak G.722"},
	"github.com/pion/turn/v5":                 {[]string{"turn/..."}, "TURN has one driver"},
	"github.com/pion/webrtc/v4":               {[]string{"node/gateway/rtc", "node/gateway/whip/...", "node/gateway/whep/..."}, "only WHIP and WHEP speak SDP"},
	"github.com/pires/go-proxyproto":          {[]string{"node/web/forwarded"}, "whoever takes connections of clients takes what proxies say of them"},
	"github.com/prometheus":                   {metricOwners, "metrics are read from the parts; no part knows how they are shown"},
	"github.com/quic-go/quic-go":              {[]string{"cascade/link"}, "QUIC has one driver"},
	"github.com/stretchr/testify":             {nil, "tests use the standard library and go-cmp"},
	"google.golang.org/protobuf":              {nil, "frames between nodes are our own (cascade/wire)"},
	"github.com/oschwald/maxminddb-golang/v2": {[]string{"geo/country"}, "the table of countries has one reader"},
}

// metricOwners define metrics that package meter cannot, or collect them.
var metricOwners = []string{
	"node/admin/...", "node/caption/captionfeature", "node/feature", "node/gateway/phone", "node/meter",
}

// domains know nothing of each other's drivers; what one needs of another is an interface that node satisfies.
var domains = []string{"cascade", "signaling", "turn", "geo", "node/sfu"}

// shared are the packages of a domain that every domain may import although they are no engines.
var shared = map[string]string{}

// nameless are folder names that say nothing of what is inside.
var nameless = []string{"util", "utils", "common", "helper", "helpers", "types", "misc", "base", "shared", "lib", "pkg"}

// top are the folders of the top level; each has a README.md.
var top = []string{"cascade", "deploy", "geo", "node", "signaling", "tools", "turn"}

// conferenceImports are all that node/conference may import of the module. A feature reaches it through node/part.
var conferenceImports = []string{
	"cascade/...", "node/conference/...", "node/mesh/...", "node/policy/...", "node/sfu/...",
	"geo/ratelimit", "node/login/throttle", "node/media/colibri", "node/part", "node/prefetch",
	"signaling/bridge", "signaling/errcode", "signaling/focus", "signaling/lobby", "signaling/mapper", "signaling/muc", "signaling/stanza",
	"signaling/module", "signaling/module/builtin",
	"signaling/module/outputs", // which room state a ticket must not bring back
}

// fatalPanics are the drivers below node/conference and its parts in which a panic ends the process, and not only a room.
var fatalPanics = map[string]string{
	"cascade/link":            "all rooms share the links",
	"cascade/member":          "all rooms share the members",
	"node/conference/preview": "all rooms share the previews",
	"node/mesh/rpc":           "all rooms share the connections to peers",
	"node/record":             "all rooms share the recording service",
	"node/record/ffmpeg":      "the recording service runs it",
	"node/record/render":      "the recording service runs it",
	"node/record/rtmp":        "the recording service runs it",
	"node/mesh":               "all rooms share the mesh",
	"node/mesh/checkpoint":    "all rooms share the checkpoints",
}
