package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/atoll-mesh/atoll/node/meter"
)

func registerSettings(r meter.Group, s Sources) {
	r.Gauge("atoll_settings_version", "Number of the cluster's settings in force; 0 while the node waits for them and serves nobody.",
		func() int { return s.Settings().Number })
	r.Gauge("atoll_settings_problem", "1 while the node's settings file or the cluster's version is not in effect as a whole.",
		func() int { return meter.Bool(s.Settings().Problem != "") })
	differs := prometheus.NewDesc("atoll_settings_own_access_rule", "1 for each access rule of this node that differs from the cluster's.",
		[]string{"node", "key"}, nil)
	r.MustRegister(prometheus.CollectorFunc(func(metrics chan<- prometheus.Metric) {
		for _, key := range s.Settings().Access {
			metrics <- prometheus.MustNewConstMetric(differs, prometheus.GaugeValue, 1, s.Node, key)
		}
	}))
}
