package metrics

import (
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	dto "github.com/prometheus/client_model/go"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/node/caption/speech"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/data/seglog"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/gateway/phone"
	"github.com/atoll-mesh/atoll/node/gateway/sip"
	"github.com/atoll-mesh/atoll/node/handover/failover"
	"github.com/atoll-mesh/atoll/node/handover/resume"
	"github.com/atoll-mesh/atoll/node/media/audience"
	"github.com/atoll-mesh/atoll/node/meter"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/pressure"
	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
	"github.com/atoll-mesh/atoll/node/web/listeners"
	"github.com/atoll-mesh/atoll/node/webhook"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/stream"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/turn"
)

var update = flag.Bool("update", false, "rewrite deploy/docs/reference/metrics.md")

const (
	referencePath = "../../../deploy/docs/reference/metrics.md"
	regenerate    = "go test ./node/admin/metrics -run TestReference -update"
	// anyValue stands for label values that depend on the deployment. The reference does not list them.
	anyValue = "*"

	referenceHeader = "<!-- Generated from node/admin/metrics. Do not edit; run: " + regenerate + ` -->

# Metrics reference

A node serves these Prometheus metrics at ` + "`/metrics`" + ` on its admin port, together with the standard ` + "`go_*` and `process_*`" + ` metrics.
Counters start at 0 when the node starts. [Monitoring](../operate/monitoring.md) covers scraping, alerts and the dashboard.
`
)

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
func (idleNode) Links() []link.Report                      { return []link.Report{{Name: anyValue}} }
func (idleNode) Shed(identity.Name) (r shed.Report)        { return r }
func (idleNode) PortStats() (s link.PortStats)             { return s }
func (idleNode) Subscriptions() (subscribed, served int)   { return 0, 0 }

func (idleNode) Names() []listeners.Name {
	return []listeners.Name{listeners.HTTP, listeners.HTTPS, listeners.Admin, listeners.Metrics}
}

func (idleNode) Members() []member.Member {
	return []member.Member{{Name: anyValue, Meta: member.Meta{Region: anyValue}}}
}

func zero[T any]() (value T) { return value }

// allSources returns sources that enable every metric.
func allSources(t *testing.T) Sources {
	t.Helper()
	s := Sources{
		Node: anyValue, Region: anyValue, Version: anyValue,
		Rooms: idleNode{}, Listeners: idleNode{}, Mesh: idleNode{}, Relay: idleNode{}, Latencies: NewLatencies(),
		Edge: zero[edge.Stats], Streams: zero[stream.Stats], Channels: zero[bridge.Stats], Resume: zero[resume.Stats], DNS: zero[dns.Stats], Draining: zero[bool],
		Failover: zero[failover.Stats],
		Shards:   1, Load: zero[pressure.Status],
		Webhooks: zero[webhook.Stats], Recordings: zero[archive.Stats], CanRecord: zero[bool], LiveStreams: zero[int], TCPSessions: zero[int],
		Speech: namedSpeechServer(),
		PINs:   func(string) phone.PINCounts { return phone.PINCounts{} },
		SIP: func() *sip.Status {
			return &sip.Status{Trunks: []sip.TrunkStatus{{Name: anyValue, Registration: sip.Standby}}}
		},
		HasWebhooks: func() bool { return true }, HasRecordings: func() bool { return true },
		Viewers: zero[int], StoredRooms: zero[int], Audiences: new(audience.Counters),
		Settings:      func() *settings.Status { return &settings.Status{Report: settings.Report{Access: []string{anyValue}}} },
		Histories:     map[string]func() seglog.Stats{"calls": zero[seglog.Stats], "audit": zero[seglog.Stats]},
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

func TestReferenceIsCurrent(t *testing.T) {
	var page strings.Builder
	page.WriteString(referenceHeader)
	for _, g := range groups {
		r := meter.Group{Registry: prometheus.NewRegistry()}
		g.register(r, allSources(t))
		families, err := r.Gather()
		if err != nil || len(families) == 0 {
			t.Fatalf("%s: %d metrics, %v", g.title, len(families), err)
		}
		fmt.Fprintf(&page, "\n## %s\n\n", g.title)
		if g.note != "" {
			fmt.Fprintf(&page, "%s\n\n", g.note)
		}
		page.WriteString("| metric | type | labels | meaning |\n|---|---|---|---|\n")
		for _, f := range families {
			fmt.Fprintf(&page, "| `%s` | %s | %s | %s |\n", f.GetName(), strings.ToLower(f.GetType().String()), describeLabels(f), f.GetHelp())
		}
	}
	if *update {
		if err := os.WriteFile(referencePath, []byte(page.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	current := testfile.Read(t, referencePath)
	if diff := cmp.Diff(page.String(), string(current)); diff != "" {
		t.Errorf("deploy/docs/reference/metrics.md is outdated (-want +got):\n%s\nregenerate it with: %s", diff, regenerate)
	}
}

// describeLabels lists the labels of a metric, each with its values if they are fixed.
func describeLabels(f *dto.MetricFamily) string {
	values := map[string][]string{}
	for _, m := range f.GetMetric() {
		for _, l := range m.GetLabel() {
			values[l.GetName()] = append(values[l.GetName()], l.GetValue())
		}
	}
	var labels []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		label := "`" + name + "`"
		if fixed := slices.Compact(slices.Sorted(slices.Values(values[name]))); fixed[0] != anyValue {
			label += " (" + strings.Join(fixed, ", ") + ")"
		}
		labels = append(labels, label)
	}
	return strings.Join(labels, ", ")
}

func TestAllMetricsFollowPrometheusConventions(t *testing.T) {
	families, err := NewRegistry(allSources(t)).Gather()
	if err != nil {
		t.Fatal(err)
	}
	if problems, err := promlint.NewWithMetricFamilies(families).Lint(); err != nil || len(problems) > 0 {
		t.Errorf("promlint: %v, %v", problems, err)
	}
}

func namedSpeechServer() *speech.Service {
	s := speech.New(speech.Config{})
	s.Set(speech.Server{URL: "http://127.0.0.1/"})
	return s
}
