package metrics

import (
	"crypto/tls"
	"crypto/x509"
	"reflect"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/handover/failover"
	"github.com/atoll-mesh/atoll/node/handover/resume"
	"github.com/atoll-mesh/atoll/node/meter"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/pressure"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
	"github.com/atoll-mesh/atoll/node/web/listeners"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/stream"
	"github.com/atoll-mesh/atoll/turn"
)

// AnyValue stands for label values that depend on the deployment. The reference does not list them.
const AnyValue = "any"

// idleNode is a node with every listener and one peer, at which nothing has happened.
type idleNode struct{}

func (idleNode) Counts() (c conference.Counts)             { return c }
func (idleNode) WithoutMedia() int                         { return 0 }
func (idleNode) Packets() (p conference.Packets)           { return p }
func (idleNode) Failures() (f conference.Failures)         { return f }
func (idleNode) Refused() uint64                           { return 0 }
func (idleNode) Panics() uint64                            { return 0 }
func (idleNode) Rejected() uint64                          { return 0 }
func (idleNode) ConnsWithoutRequest(listeners.Name) uint64 { return 0 }
func (idleNode) Stats() (s turn.Stats)                     { return s }
func (idleNode) FailedHandshakes() uint64                  { return 0 }
func (idleNode) Links() []link.Report                      { return []link.Report{{Name: AnyValue}} }
func (idleNode) Shed(identity.Name) (r shed.Report)        { return r }
func (idleNode) CheckpointFrames() uint64                  { return 0 }
func (idleNode) RoomEvents() uint64                        { return 0 }

func (idleNode) PortStats() (s link.PortStats)           { return s }
func (idleNode) Subscriptions() (subscribed, served int) { return 0, 0 }

func (idleNode) Names() []listeners.Name {
	return []listeners.Name{listeners.HTTP, listeners.HTTPS, listeners.Admin, listeners.Metrics}
}

func (idleNode) Members() []member.Member {
	return []member.Member{{Name: AnyValue, Meta: member.Meta{Region: AnyValue}}}
}

func zero[T any]() (value T) { return value }

// AllSources returns sources that enable every metric.
func AllSources(t *testing.T) Sources {
	t.Helper()
	s := Sources{
		Node: AnyValue, Region: AnyValue, Version: AnyValue,
		Rooms: idleNode{}, Listeners: idleNode{}, Mesh: idleNode{}, Relay: idleNode{}, Latencies: NewLatencies(),
		Edge: zero[edge.Stats], Streams: zero[stream.Stats], Channels: zero[bridge.Stats], Resume: zero[resume.Stats], DNS: zero[dns.Stats], Draining: zero[bool],
		Failover: zero[failover.Stats],
		Shards:   1, Load: zero[pressure.Status],
		Settings:      func() *settings.Status { return &settings.Status{Report: settings.Report{Access: []string{AnyValue}}} },
		LinksByRegion: zero[bool],
		LoginRefusals: func(rights.Reason) uint64 { return 0 },
		Certificate:   func() *tls.Certificate { return &tls.Certificate{Leaf: &x509.Certificate{}} },
	}
	fields := reflect.ValueOf(s)
	for i := range fields.NumField() {
		if fields.Field(i).IsZero() {
			t.Fatalf("Sources.%s is not set, so its metrics would be missing from the reference", fields.Type().Field(i).Name)
		}
	}
	return s
}

// Groups returns the metrics of the core.
func Groups(s Sources) (all []meter.Group) {
	for _, g := range groups {
		r := meter.NewGroup(g.title, g.note)
		g.register(r, s)
		all = append(all, r)
	}
	return all
}
