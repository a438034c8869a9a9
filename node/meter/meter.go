// Package meter defines Prometheus metrics whose values are read at each scrape. The parts of a node keep their own
// counters, so nothing is counted twice.
package meter

import "github.com/prometheus/client_golang/prometheus"

// Group is a [prometheus.Collector] of related metrics, and a section of the metrics reference.
type Group struct {
	*prometheus.Registry

	Title string // groups with the same title share a section
	Note  string // when the metrics exist, and what their labels mean
}

// NewGroup returns an empty group.
func NewGroup(title, note string) Group { return Group{prometheus.NewRegistry(), title, note} }

// While returns a part of the group that a scrape includes only if on is true.
func (g Group) While(on func() bool) Group {
	part := NewGroup(g.Title, g.Note)
	g.MustRegister(optional{part, on})
	return part
}

type optional struct {
	prometheus.Collector

	on func() bool
}

func (o optional) Collect(metrics chan<- prometheus.Metric) {
	if o.on() {
		o.Collector.Collect(metrics)
	}
}

// Gauge adds a gauge.
func (g Group) Gauge(name, help string, read func() int) {
	opts := prometheus.GaugeOpts{Name: name, Help: help}
	g.MustRegister(prometheus.NewGaugeFunc(opts, func() float64 { return float64(read()) }))
}

// GaugeVec adds a gauge with one label. read calls set for each of the label's values.
func (g Group) GaugeVec(name, help, label string, read func(set func(value string, n int))) {
	g.MustRegister(gaugeVec{prometheus.NewDesc(name, help, []string{label}, nil), read})
}

type gaugeVec struct {
	desc *prometheus.Desc
	read func(set func(string, int))
}

func (v gaugeVec) Describe(all chan<- *prometheus.Desc) { all <- v.desc }

func (v gaugeVec) Collect(all chan<- prometheus.Metric) {
	v.read(func(value string, n int) {
		if m, err := prometheus.NewConstMetric(v.desc, prometheus.GaugeValue, float64(n), value); err == nil {
			all <- m
		}
	})
}

// Counter adds a counter.
func (g Group) Counter(name, help string, read func() uint64) {
	opts := prometheus.CounterOpts{Name: name, Help: help}
	g.MustRegister(prometheus.NewCounterFunc(opts, func() float64 { return float64(read()) }))
}

// Series maps the values of a label to the functions that read their counters.
type Series map[string]func() uint64

// CounterVec adds a counter with one label.
func (g Group) CounterVec(name, help, label string, all Series) {
	for value, read := range all {
		opts := prometheus.CounterOpts{Name: name, Help: help, ConstLabels: prometheus.Labels{label: value}}
		g.MustRegister(prometheus.NewCounterFunc(opts, func() float64 { return float64(read()) }))
	}
}

// Bool returns the value of a gauge that is 1 or 0.
func Bool(b bool) int {
	if b {
		return 1
	}
	return 0
}
