package metrics_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	dto "github.com/prometheus/client_model/go"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/admin/metrics"
	"github.com/atoll-mesh/atoll/node/meter"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

var update = flag.Bool("update", false, "rewrite deploy/docs/reference/metrics.md")

const (
	referencePath = "../../../deploy/docs/reference/metrics.md"
	regenerate    = "go test ./node/admin/metrics -run TestReference -update"

	referenceHeader = "<!-- Generated from node/admin/metrics. Do not edit; run: " + regenerate + ` -->

# Metrics reference

A node serves these Prometheus metrics at ` + "`/metrics`" + ` on its admin port, together with the standard ` + "`go_*` and `process_*`" + ` metrics.
Counters start at 0 when the node starts. [Monitoring](../operate/monitoring.md) covers scraping, alerts and the dashboard.
`
)

// order is that of the sections. Any others follow them.
var order = []string{
	"Node", "Settings", "Rooms and participants", "Stored rooms", "Media", "Load", "Broadcasts", "Signalling", "Login",
	"Certificate", "Cluster", "Links", "Failover", "TURN", "DNS", "Kept calls and audit trail", "Captions", "Telephone",
	"Webhooks", "Recordings",
}

// withFeatures runs a test with the collectors of a node whose features are all on.
func withFeatures(t *testing.T, test func(*testing.T, []prometheus.Collector)) {
	t.Helper()
	telephone := fmt.Sprintf(`{"trunks": [{"name": %q, "account": "1@127.0.9.1", "password-file": %q}]}`,
		metrics.AnyValue, testfile.Temp(t, "password", "password"))
	testcluster.Run(t, 0, node.StartOn, func(t *testing.T, c *testcluster.Cluster[*node.Node]) {
		m := c.Add(
			"--recordings", t.TempDir(), "--ffmpeg", "/usr/bin/true",
			"--speech-url", "http://127.0.9.1/speech",
			"--webhook-url", "http://127.0.9.1/events", "--webhook-secret", "whsec_"+strings.Repeat("k", 44),
			"--telephone", telephone,
		)
		m.Start("--sip", m.Addr()+":5060")
		if m.Running() {
			test(t, m.Node.Features().Metrics())
		}
	})
}

func TestReferenceIsCurrent(t *testing.T) { withFeatures(t, checkReference) }

func checkReference(t *testing.T, features []prometheus.Collector) {
	groups := metrics.Groups(metrics.AllSources(t))
	for _, collector := range features {
		g, ok := collector.(meter.Group)
		if !ok {
			t.Fatalf("%T has no title for the reference; want a meter.Group", collector)
		}
		groups = append(groups, g)
	}
	titles := slices.Clone(order)
	sections := map[string]prometheus.Gatherers{}
	notes := map[string]string{}
	for _, g := range groups {
		if !slices.Contains(titles, g.Title) {
			titles = append(titles, g.Title)
		}
		sections[g.Title] = append(sections[g.Title], g)
		if g.Note != "" {
			notes[g.Title] = g.Note + "\n\n"
		}
	}
	var page strings.Builder
	page.WriteString(referenceHeader)
	for _, title := range titles {
		families, err := sections[title].Gather()
		if err != nil || len(families) == 0 {
			t.Fatalf("%s: %d metrics, %v", title, len(families), err)
		}
		fmt.Fprintf(&page, "\n## %s\n\n%s", title, notes[title])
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
		if fixed := slices.Compact(slices.Sorted(slices.Values(values[name]))); fixed[0] != metrics.AnyValue {
			label += " (" + strings.Join(fixed, ", ") + ")"
		}
		labels = append(labels, label)
	}
	return strings.Join(labels, ", ")
}

func TestAllMetricsFollowPrometheusConventions(t *testing.T) { withFeatures(t, lint) }

func lint(t *testing.T, features []prometheus.Collector) {
	families, err := metrics.NewRegistry(metrics.AllSources(t), features...).Gather()
	if err != nil {
		t.Fatal(err)
	}
	if problems, err := promlint.NewWithMetricFamilies(families).Lint(); err != nil || len(problems) > 0 {
		t.Errorf("promlint: %v, %v", problems, err)
	}
}
