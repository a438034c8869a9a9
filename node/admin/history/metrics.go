package history

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/atoll-mesh/atoll/node/data/seglog"
	"github.com/atoll-mesh/atoll/node/meter"
)

// Metrics returns the metrics of a log.
func Metrics(name string, stats func() seglog.Stats) meter.Group {
	r := meter.NewGroup("Kept calls and audit trail",
		"`log` says which of the two. The values stay at 0 while it is off.")
	labels := prometheus.Labels{"log": name}
	gauge := func(name, help string, read func(seglog.Stats) float64) {
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: labels}, func() float64 { return read(stats()) }))
	}
	counter := func(name, help string, read func(seglog.Stats) uint64) {
		opts := prometheus.CounterOpts{Name: name, Help: help, ConstLabels: labels}
		r.MustRegister(prometheus.NewCounterFunc(opts, func() float64 { return float64(read(stats())) }))
	}
	gauge("atoll_history_records", "Records that this node keeps.", func(s seglog.Stats) float64 { return float64(s.Records) })
	gauge("atoll_history_bytes", "Their size in the data folder.", func(s seglog.Stats) float64 { return float64(s.Bytes) })
	gauge("atoll_history_limit_bytes", "The size that they may take.",
		func(s seglog.Stats) float64 { return float64(s.Capacity) })
	gauge("atoll_history_unsaved_records", "Records that wait in memory because the disk is full or broken.",
		func(s seglog.Stats) float64 { return float64(s.Waiting) })
	gauge("atoll_history_damaged_records", "Records that are known to be unreadable.", func(s seglog.Stats) float64 { return float64(s.Damaged) })
	counter("atoll_history_written_total", "Records written to disk.", func(s seglog.Stats) uint64 { return s.Written })
	counter("atoll_history_dropped_total", "Records lost because the disk was full, slow or broken.", func(s seglog.Stats) uint64 { return s.Dropped })
	counter("atoll_history_evicted_total", "Records deleted for the size limit before their retention period ended.", func(s seglog.Stats) uint64 { return s.Evicted })
	return r
}
