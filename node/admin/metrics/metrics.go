// Package metrics defines the Prometheus metrics of a node's core. Its parts keep their own counters and know nothing of Prometheus; each
// scrape reads them through [Sources], so nothing is counted twice.
//
// deploy/docs/reference/metrics.md is generated from these definitions and those of the features:
//
//	go test ./node/admin/metrics -run TestReference -update
package metrics

import (
	"crypto/tls"
	"regexp"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/handover/failover"
	"github.com/atoll-mesh/atoll/node/handover/resume"
	"github.com/atoll-mesh/atoll/node/meter"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/pressure"
	"github.com/atoll-mesh/atoll/node/web/listeners"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/stream"
	"github.com/atoll-mesh/atoll/turn"
)

// Rooms are the conferences of this node.
type Rooms interface {
	Counts() conference.Counts
	WithoutMedia() int
	Packets() conference.Packets
	Failures() conference.Failures
	Refused() uint64
	Panics() uint64
}

// Listeners are the node's HTTP listeners.
type Listeners interface {
	Names() []listeners.Name
	Rejected() uint64
	ConnsWithoutRequest(listeners.Name) uint64
}

// Relay is the node's TURN server, which also terminates TLS on the HTTPS port.
type Relay interface {
	Stats() turn.Stats
	FailedHandshakes() uint64
}

// Sources supply the values of the metrics.
type Sources struct {
	Node, Region, Version string

	Rooms         Rooms
	Latencies     Latencies
	Listeners     Listeners
	Edge          func() edge.Stats
	Streams       func() stream.Stats
	Channels      func() bridge.Stats
	LoginRefusals func(rights.Reason) uint64
	Draining      func() bool
	Shards        int
	Load          func() pressure.Status
	Settings      func() *settings.Status
	LinksByRegion func() bool
	// Certificate returns the certificate of the HTTPS listener, or nil without one.
	Certificate func() *tls.Certificate

	// Each of the following is nil when the node lacks that part.
	Mesh     Mesh
	Resume   func() resume.Stats
	Failover func() failover.Stats // set with Resume
	Relay    Relay
	DNS      func() dns.Stats
}

// group is a set of related metrics, and a section of the reference.
type group struct {
	title    string
	note     string // when the metrics exist, and what their labels mean
	register func(meter.Group, Sources)
}

var groups = []group{
	{"Node", "", registerNode},
	{"Settings", "See [Cluster settings](../configure/cluster-settings.md).", registerSettings},
	{"Rooms and participants", "", registerRooms},
	{"Media", "`direction` is seen from the node.", registerMedia},
	{"Load", "See [Cores and overload](../operate/overload.md).", registerLoad},
	{"Signalling", "", registerSignalling},
	{"Login", "The counters stay at 0 without a `login` section. [Login](../configure/login.md) explains the reasons.", registerLogin},
	{"Certificate", "Only with an HTTPS listener.", registerCertificate},
	{"Cluster", "Not with `--mesh off`.", registerCluster},
	{"Links", "One series per peer, from when it joins until it is no longer a member. `peer` and `region` are the peer's name and region." +
		" A large cluster can choose [sums by region](../operate/monitoring.md#large-clusters).", registerLinks},
	{"Failover", "Not with `--mesh off`.", registerFailover},
	{"TURN", "Not with `--turn off`.", registerTURN},
	{"DNS", "Only with `--dns`.", registerDNS},
}

// NewRegistry returns the registry behind /metrics. It includes the standard metrics of the Go runtime and the process.
func NewRegistry(s Sources, features ...prometheus.Collector) prometheus.Gatherer {
	r := meter.Group{Registry: prometheus.NewRegistry()}
	lockWaits := collectors.WithGoCollectorRuntimeMetrics(collectors.GoRuntimeMetricsRule{Matcher: regexp.MustCompile("^/sync/mutex/wait/")})
	r.MustRegister(collectors.NewGoCollector(lockWaits), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	for _, g := range groups {
		g.register(r, s)
	}
	r.MustRegister(features...)
	return r.Registry
}
