// Package atoll_test holds the architecture of the module as tests: who may import what and why, what an engine may do,
// and what every package and folder has.
package atoll_test

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const module = "github.com/atoll-mesh/atoll/"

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
	"node/mesh/table/replica":      "tables that merge records in any order become equal",
	"node/login/throttle":          "login rate limits are tested in virtual time",
	"node/policy/rights":           "authorization depends only on the user and the rules",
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

	"node/web/streamproxy/spread.go": "who takes a dead node's clients follows from the order in which they come",

	"node/login/logout/revocation":          "logouts that nodes merge in any order end the same sessions",
	"node/data/expiry/trusted":              "years of wrong clocks are tested with the time as an argument",
	"node/registry/recordings/ownership.go": "which link opens a recording follows from its record and its room",
	"node/registry/stored/...":              "rooms that nodes merge in any order become equal",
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
	"node/login/throttle", "node/media/colibri", "node/part", "node/prefetch",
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

const longest = 800 // lines of a source file

func TestArchitecture(t *testing.T) {
	code := readModule(t)
	if len(code.packages) < 10 {
		t.Fatalf("only %d packages found", len(code.packages))
	}
	for _, violation := range code.violations() {
		t.Error(violation)
	}
	for name := range engines {
		if !code.has(strings.TrimSuffix(name, "/...")) {
			t.Errorf("%s is listed as an engine and is not there", name)
		}
	}
	for dir, sources := range code.packages {
		isDriver := is(dir, engines) == "" && !under(dir, "tools/...")
		if isDriver && !slices.ContainsFunc(sources, func(s source) bool { return s.test }) {
			t.Errorf("%s is a driver without tests beside it", dir)
		}
	}
	for _, dir := range top {
		if _, err := os.Stat(path.Join(dir, "README.md")); err != nil {
			t.Errorf("a folder of the top level without a picture of itself: %v", err)
		}
	}
}

func TestPanicListsCoverTheImports(t *testing.T) {
	const conference = "node/conference"
	c := readModule(t)
	listed := slices.Concat(c.literals(conference, "roomPackages"), c.literals(conference, "enginePackages"))
	covers := func(prefix, dir string) bool { return strings.HasPrefix(dir+".", prefix) }
	imported := c.dependencies(conference)
	for dir := range c.packages {
		if below := c.dependencies(dir); c.hasParts(dir) && !slices.Contains(below, conference) {
			imported = append(imported, below...)
		}
	}
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(imported))) {
		contained := c.hasParts(dir) || slices.ContainsFunc(listed, func(prefix string) bool { return covers(prefix, dir) })
		if contained == (fatalPanics[dir] != "") {
			t.Errorf("%s must be either in a list of %s/abort.go or in fatalPanics", dir, conference)
		}
	}
	for _, prefix := range listed {
		if !slices.ContainsFunc(slices.Collect(maps.Keys(c.packages)), func(dir string) bool { return covers(prefix, dir) }) {
			t.Errorf("%s/abort.go lists %q, which is no package", conference, prefix)
		}
	}
	for dir := range fatalPanics {
		if !slices.Contains(imported, dir) || is(dir, engines) != "" {
			t.Errorf("fatalPanics lists %s, which is no driver below %s", dir, conference)
		}
	}
}

// TestRulesBite shows every rule a violation.
func TestRulesBite(t *testing.T) {
	const doc = "// Package p is a package.\n"
	const engineFile = "node/edge/pure.go"
	engines[engineFile] = "a test says so"
	t.Cleanup(func() { delete(engines, engineFile) })
	cases := map[string]struct{ path, text, want string }{
		"a socket":             {"signaling/muc/x.go", doc + `package p; import _ "net"`, "engine imports net"},
		"HTTP":                 {"signaling/muc/x.go", doc + `package p; import _ "net/http"`, "engine imports net/http"},
		"a file":               {"node/sfu/cache/x.go", doc + `package p; import _ "os/signal"`, "engine imports os/signal"},
		"a lock":               {"signaling/muc/x.go", doc + `package p; import _ "sync/atomic"`, "engine imports sync/atomic"},
		"a clock":              {"signaling/focus/x.go", doc + `package p; import "time"; var _ = time.Now()`, "reads the clock: time.Now"},
		"a renamed clock":      {"signaling/focus/x.go", doc + `package p; import tm "time"; var _ = tm.AfterFunc`, "reads the clock: time.AfterFunc"},
		"a dot clock":          {"signaling/focus/x.go", doc + `package p; import . "time"; var _ = Now()`, "dot import"},
		"a goroutine":          {"cascade/room/x.go", doc + `package p; func f() { go f() }`, "starts a goroutine"},
		"a file's socket":      {engineFile, doc + `package p; import _ "net"`, "engine imports net"},
		"a file's clock":       {engineFile, doc + `package p; import "time"; var _ = time.Now()`, "reads the clock"},
		"a file's package":     {"node/sfu/x.go", doc + `package p; import _ "` + module + `node/edge"`, "no engine"},
		"a driver":             {"signaling/muc/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/signaling/stream"`, "engine imports signaling/stream"},
		"a library":            {"node/sfu/x.go", doc + `package p; import _ "github.com/pion/ice/v4"`, "engine imports github.com/pion/ice/v4"},
		"another's library":    {"signaling/bridge/x.go", doc + `package p; import _ "github.com/pion/srtp/v3"`, "belongs to node/edge/..."},
		"nobody's library":     {"node/edge/x.go", doc + `package p; import _ "github.com/stretchr/testify/assert"`, "belongs to nobody"},
		"another's driver":     {"signaling/bridge/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/cascade/link"`, "imports cascade/link, a driver of cascade"},
		"the house":            {"turn/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node/edge"`, "imports node/edge, a driver of node"},
		"an engine above":      {"signaling/muc/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node/edge/ice"`, "imports node/edge/ice, which stands above it"},
		"the node":             {"node/conference/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node"`, "imports node, which is in no lower layer"},
		"a feature":            {"node/conference/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node/caption"`, "not of the core"},
		"a feature's module":   {"node/conference/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/signaling/module/polls"`, "not of the core"},
		"an arrow back":        {"node/mesh/store/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node/login/token"`, "in no lower layer"},
		"an arrow sideways":    {"node/mesh/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node/web"`, "in no lower layer"},
		"a folder in no layer": {"node/internal/x.go", doc + `package p`, "in no layer"},
		"a tool":               {"node/edge/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/tools/simnet"`, "imports tools/simnet"},
		"no comment":           {"node/edge/x.go", `package p`, "says nothing of itself"},
		"a comment aside":      {"node/edge/x.go", "// Package p.\n\npackage p", "says nothing of itself"},
		"a nameless folder":    {"node/util/x.go", doc + `package p`, "says nothing of what is inside"},
		"an unknown folder":    {"pkg/x.go", doc + `package p`, "the top level is fixed"},
		"a long file":          {"node/edge/x.go", doc + "package p\n" + strings.Repeat("\n", longest), "lines"},
		"a long page file":     {"node/web/client/src/x.tsx", strings.Repeat("\n", longest+1), "lines"},
		"a file not parsed":    {"node/edge/x.go", `pack p`, "expected 'package'"},
		"= in an if":           {"turn/x.go", doc + `package p; func f() { if a.b = g(); a.b {} }`, "in a header"},
		"++ in an if":          {"turn/x.go", doc + `package p; func f() { if n++; n > 1 {} }`, "in a header"},
		"+= in a switch":       {"turn/x.go", doc + `package p; func f() { switch n += 2; n {} }`, "in a header"},
		"= in a type switch":   {"turn/x.go", doc + `package p; func f() { switch v = g(); v.(type) {} }`, "in a header"},
		"fine: := in an if":    {"turn/x.go", doc + `package p; func f() { if n := g(); n > 1 {} }`, ""},
		"fine: err and ok":     {"turn/x.go", doc + `package p; func f() { if err = g(); a {} else if v, ok = m[0]; ok {} }`, ""},
		"fine: values":         {"signaling/muc/x.go", doc + `package p; import ("net/netip"; "time"; _ "github.com/atoll-mesh/atoll/cascade/room"); var _ netip.Addr; var _ = time.Second`, ""},
		"fine: sfu locks":      {"node/sfu/cache/x.go", doc + `package p; import _ "sync"`, ""},
		"fine: the next file":  {"node/edge/x.go", doc + `package p; import _ "net"; func f() { go f() }`, ""},
		"fine: a test":         {"signaling/muc/x_test.go", doc + `package p; import ("os"; "time"; _ "github.com/atoll-mesh/atoll/tools/simnet"); var _, _ = time.Now(), os.Args`, ""},
		"fine: a tool":         {"tools/load/x.go", doc + `package p; import (_ "github.com/pion/webrtc/v4"; _ "github.com/atoll-mesh/atoll/node")`, ""},
		"fine: the command":    {"node/cmd/atoll/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/node"`, ""},
		"fine: own engine":     {"cascade/link/x.go", doc + `package p; import _ "github.com/atoll-mesh/atoll/signaling/stanza"`, ""},
		"fine: own driver":     {"signaling/stream/x.go", doc + `package p; import _ "github.com/coder/websocket"`, ""},
		"fine: a time field":   {"signaling/muc/x.go", doc + `package p; type s struct{ Now int }; func f(time s) int { return time.Now }`, ""},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			got := read(t, fstest.MapFS{c.path: {Data: []byte(c.text)}}).violations()
			if c.want == "" && len(got) > 0 {
				t.Errorf("violations %q", got)
			}
			if c.want != "" && !slices.ContainsFunc(got, func(v string) bool {
				return strings.Contains(v, c.want) && strings.Contains(v, path.Dir(c.path)) || strings.Contains(v, c.want) && strings.Contains(v, "top level")
			}) {
				t.Errorf("violations %q, want one with %q", got, c.want)
			}
		})
	}
}

func TestNameRuleBites(t *testing.T) {
	file := func(name string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte("// A comment.\npackage " + name)}
	}
	got := read(t, fstest.MapFS{
		"geo/plan/x.go":        file("plan"),
		"geo/plan/x_test.go":   file("plan_test"),
		"tools/plan/x_test.go": file("plan_test"),
		"tools/one/x.go":       file("main"),
		"tools/two/x.go":       file("main"),
	}).violations()
	if want := []string{"tools/plan: the package name plan is taken by geo/plan"}; !slices.Equal(got, want) {
		t.Errorf("violations %q, want %q", got, want)
	}
}

// code is the source of the module.
type code struct {
	packages map[string][]source // by folder
	folders  []string
	broken   []string
}

// source is one Go file.
type source struct {
	path string
	test bool
	tree *ast.File
	set  *token.FileSet
}

var parsedModule code

func readModule(t *testing.T) code {
	t.Helper()
	if parsedModule.packages == nil {
		parsedModule = read(t, os.DirFS("."))
	}
	return parsedModule
}

func read(t *testing.T, tree fs.FS) code {
	t.Helper()
	c := code{packages: map[string][]source{}}
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			if base := path.Base(name); name != "." && base[0] == '.' || base == "node_modules" || base == "testdata" || name == "bin" || name == "data" || name == "node/web/client/dist" {
				return fs.SkipDir
			}
			c.folders = append(c.folders, name)
			return nil
		}
		switch path.Ext(name) {
		case ".go", ".ts", ".tsx", ".mjs":
		default:
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		if lines := strings.Count(string(text), "\n"); lines > longest {
			c.broken = append(c.broken, fmt.Sprintf("%s has %d lines, at most %d: is it one concept?", name, lines, longest))
		}
		if path.Ext(name) != ".go" {
			return nil
		}
		s := source{path: name, test: strings.HasSuffix(name, "_test.go"), set: token.NewFileSet()}
		if s.tree, err = parser.ParseFile(s.set, name, text, parser.ParseComments); err != nil {
			c.broken = append(c.broken, err.Error())
			return nil
		}
		c.packages[path.Dir(name)] = append(c.packages[path.Dir(name)], s)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// has reports whether name is a package or a Go file.
func (c code) has(name string) bool {
	isFile := slices.ContainsFunc(c.packages[path.Dir(name)], func(s source) bool { return s.path == name })
	return isFile || len(c.packages[name]) > 0
}

func (c code) violations() []string {
	all := slices.Concat(c.broken, c.nameClashes())
	for _, dir := range c.folders {
		if slices.Contains(nameless, path.Base(dir)) {
			all = append(all, dir+": the name says nothing of what is inside")
		}
		if subject(dir) != "" && layer(dir) < 0 {
			all = append(all, dir+": the folder is in no layer")
		}
		if !strings.Contains(dir, "/") && dir != "." && !slices.Contains(top, dir) {
			all = append(all, dir+": the top level is fixed")
		}
	}
	for dir, sources := range c.packages {
		if !slices.ContainsFunc(sources, func(s source) bool { return s.tree.Doc != nil }) {
			all = append(all, dir+": the package says nothing of itself; its comment is its specification")
		}
		for _, s := range sources {
			if !s.test && !under(dir, "tools/...") {
				all = append(all, imports(dir, s)...)
				all = append(all, hiddenAssignments(s)...)
			}
			if !s.test && whyEngine(s.path) != "" {
				all = append(all, purity(s)...)
			}
		}
	}
	slices.Sort(all)
	return all
}

// nameClashes lists the packages whose name an earlier one has. Commands are all named main.
func (c code) nameClashes() (all []string) {
	owners := map[string]string{}
	for _, dir := range slices.Sorted(maps.Keys(c.packages)) {
		name := c.packageName(dir)
		if owner, taken := owners[name]; taken && name != "main" {
			all = append(all, fmt.Sprintf("%s: the package name %s is taken by %s", dir, name, owner))
		}
		owners[name] = dir
	}
	return all
}

// packageName returns the name of a folder's package. It overlooks a generator in package main beside it.
func (c code) packageName(dir string) string {
	for _, s := range c.packages[dir] {
		if name := strings.TrimSuffix(s.tree.Name.Name, "_test"); name != "main" {
			return name
		}
	}
	return "main"
}

// imports checks what a file of the product imports.
func imports(dir string, s source) []string {
	var all []string
	for _, spec := range s.tree.Imports {
		imported := strings.Trim(spec.Path.Value, `"`)
		if why := engineMustNot(s.path, imported); why != "" {
			all = append(all, fmt.Sprintf("%s: engine imports %s: %s", s.path, strings.TrimPrefix(imported, module), why))
		}
		own, inside := strings.CutPrefix(imported, module)
		if !inside {
			all = append(all, foreign(dir, s, imported)...)
			continue
		}
		switch {
		case subject(own) != "" && subject(dir) != "" && subject(own) != subject(dir) && layer(own) >= layer(dir):
			all = append(all, fmt.Sprintf("%s: imports %s, which is in no lower layer", s.path, own))
		case dir == "node/conference" && !slices.ContainsFunc(conferenceImports, func(core string) bool { return under(own, core) }):
			all = append(all, fmt.Sprintf("%s: imports %s, which is not of the core: give the feature a part", s.path, own))
		case under(own, "tools/..."):
			all = append(all, fmt.Sprintf("%s: imports %s: tools are for tests and tools", s.path, own))
		case domain(dir) != "" && domain(own) != domain(dir) && is(own, engines) == "" && shared[own] == "":
			all = append(all, fmt.Sprintf("%s: imports %s, a driver of %s: declare an interface, node satisfies it", s.path, own, strings.Split(own, "/")[0]))
		case !under(dir, "node/...") && domain(dir) != "" && under(own, "node/..."):
			all = append(all, fmt.Sprintf("%s: imports %s, which stands above it", s.path, own))
		}
	}
	return all
}

func foreign(dir string, s source, imported string) []string {
	var all []string
	for library, l := range libraries {
		if imported != library && !strings.HasPrefix(imported, library+"/") {
			continue
		}
		if !slices.ContainsFunc(l.owners, func(owner string) bool { return under(dir, owner) }) {
			owners := "nobody"
			if len(l.owners) > 0 {
				owners = strings.Join(l.owners, ", ")
			}
			all = append(all, fmt.Sprintf("%s: %s belongs to %s: %s", s.path, imported, owners, l.why))
		}
	}
	return all
}

// whyEngine returns why a file is an engine, by itself or with its package, or "".
func whyEngine(file string) string {
	return cmp.Or(engines[file], is(path.Dir(file), engines))
}

// engineMustNot returns why a file must not import a package because it is an engine, or "".
func engineMustNot(file, imported string) string {
	why := whyEngine(file)
	if why == "" {
		return ""
	}
	if own, ok := strings.CutPrefix(imported, module); ok {
		if is(own, engines) != "" {
			return ""
		}
		return "it is no engine, and " + why
	}
	if strings.Contains(strings.Split(imported, "/")[0], ".") {
		if is(imported, engineImports) != "" {
			return ""
		}
		return "its libraries are listed, for " + why
	}
	for never, because := range engineNever {
		if imported != never && !(never == "sync" && strings.HasPrefix(imported, "sync/")) && !under(imported, never) {
			continue
		}
		if !slices.ContainsFunc(engineMay[never], func(may string) bool { return may == file || under(path.Dir(file), may) }) {
			return because
		}
	}
	return ""
}

// hiddenAssignments lists the headers of if and switch statements that change a variable.
func hiddenAssignments(s source) (all []string) {
	for n := range ast.Preorder(s.tree) {
		var header ast.Stmt
		switch n := n.(type) {
		case *ast.IfStmt:
			header = n.Init
		case *ast.SwitchStmt:
			header = n.Init
		case *ast.TypeSwitchStmt:
			header = n.Init
		}
		if isPlainAssignment(header) {
			all = append(all, s.set.Position(header.Pos()).String()+": assignment in a header: give it its own line")
		}
	}
	return all
}

// isPlainAssignment reports whether a statement assigns without declaring, and sets neither err nor ok.
func isPlainAssignment(statement ast.Stmt) bool {
	isOutcome := func(e ast.Expr) bool {
		name, ok := e.(*ast.Ident)
		return ok && (name.Name == "err" || name.Name == "ok")
	}
	switch statement := statement.(type) {
	case *ast.IncDecStmt:
		return true
	case *ast.AssignStmt:
		return statement.Tok != token.DEFINE && !slices.ContainsFunc(statement.Lhs, isOutcome)
	}
	return false
}

// purity checks that an engine reads no clock and starts nothing.
func purity(s source) []string {
	var all []string
	at := func(n ast.Node) string { return s.set.Position(n.Pos()).String() }
	clock := "time"
	for _, spec := range s.tree.Imports {
		if spec.Path.Value == `"time"` && spec.Name != nil {
			clock = spec.Name.Name
			if clock == "." {
				all = append(all, at(spec)+": dot import of time hides the clock")
			}
		}
	}
	ast.Inspect(s.tree, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			all = append(all, at(n)+": engine starts a goroutine: its owner's loop runs it")
		case *ast.SelectorExpr:
			// An identifier without an object of this file is the package.
			if x, ok := n.X.(*ast.Ident); ok && x.Name == clock && x.Obj == nil && slices.Contains(clocks, n.Sel.Name) {
				all = append(all, fmt.Sprintf("%s: engine reads the clock: time.%s; time is an argument", at(n), n.Sel.Name))
			}
		}
		return true
	})
	return all
}

// dependencies returns a package and those of the module that it imports, directly or not.
func (c code) dependencies(dir string) []string {
	all := []string{dir}
	for i := 0; i < len(all); i++ {
		for _, s := range c.packages[all[i]] {
			for _, spec := range s.tree.Imports {
				if imported, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module); ours && !s.test && !slices.Contains(all, imported) {
					all = append(all, imported)
				}
			}
		}
	}
	return all
}

// hasParts reports whether a package declares a factory of parts.
func (c code) hasParts(dir string) bool {
	isFactory := func(d ast.Decl) bool {
		f, ok := d.(*ast.FuncDecl)
		return ok && f.Name.Name == "Parts"
	}
	return slices.ContainsFunc(c.packages[dir], func(s source) bool { return slices.ContainsFunc(s.tree.Decls, isFactory) })
}

// literals returns the strings in the declaration of a package's variable.
func (c code) literals(dir, variable string) (all []string) {
	for _, s := range c.packages[dir] {
		for node := range ast.Preorder(s.tree) {
			if spec, ok := node.(*ast.ValueSpec); !ok || spec.Names[0].Name != variable {
				continue
			}
			for inner := range ast.Preorder(node) {
				if literal, ok := inner.(*ast.BasicLit); ok {
					all = append(all, strings.Trim(literal.Value, `"`))
				}
			}
		}
	}
	return all
}

// under reports whether dir is pattern, or is below it when pattern ends in "/...".
func under(dir, pattern string) bool {
	parent, deep := strings.CutSuffix(pattern, "/...")
	return dir == parent || deep && strings.HasPrefix(dir, parent+"/")
}

// is returns the reason of the entry that covers dir, or "".
func is(dir string, list map[string]string) string {
	for pattern, why := range list {
		if under(dir, pattern) {
			return why
		}
	}
	return ""
}

// domain returns the domain that a package belongs to, or "".
func domain(dir string) string {
	for _, d := range domains {
		if under(dir, d+"/...") {
			return d
		}
	}
	return ""
}

// subject returns the folder of node that holds a package, "." for node itself, "*feature", or "".
func subject(dir string) string {
	if !under(dir, "node/...") {
		return ""
	}
	if isWiring, _ := path.Match("node/*/*feature", dir); isWiring {
		return "*feature"
	}
	return strings.Split(dir+"/.", "/")[1]
}

// layer returns the index of a package in layers, or -1.
func layer(dir string) int {
	return slices.IndexFunc(layers, func(folders []string) bool { return slices.Contains(folders, subject(dir)) })
}
