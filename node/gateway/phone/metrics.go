package phone

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/atoll-mesh/atoll/node/gateway/sip"
	"github.com/atoll-mesh/atoll/node/meter"
)

func (g *Gateway) metrics() meter.Group {
	r := meter.NewGroup("Telephone",
		"Only while the node has a [trunk](../configure/telephone.md). `trunk` is its name.")
	r.MustRegister(trunkCollector{g})
	return r
}

// trunkCollector collects series that come and go with the trunks, so it describes none beforehand.
type trunkCollector struct{ gateway *Gateway }

func (trunkCollector) Describe(chan<- *prometheus.Desc) {}

func (c trunkCollector) Collect(metrics chan<- prometheus.Metric) {
	status := c.gateway.sip.Status()
	if status == nil {
		return
	}
	gauge := func(name, help string, value int, labels prometheus.Labels) {
		metrics <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, labels), prometheus.GaugeValue, float64(value))
	}
	counter := func(name, help string, value uint64, labels prometheus.Labels) {
		metrics <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, labels), prometheus.CounterValue, float64(value))
	}
	gauge("atoll_sip_max_calls", "Calls for which --sip-media has ports; 0 if the SIP port cannot be opened.", status.MediaPorts.Calls()*meter.Bool(status.Error == ""), nil)
	for reason, n := range map[string]uint64{"unlisted": status.Unlisted, "malformed": status.Malformed, "overload": status.Overload} {
		counter("atoll_sip_dropped_total", "SIP messages and connections that were dropped.", n, prometheus.Labels{"reason": reason})
	}
	for _, t := range status.Trunks {
		trunk := prometheus.Labels{"trunk": t.Name}
		gauge("atoll_sip_active_calls", "Calls in progress, in a meeting or not.", t.Calls, trunk)
		for outcome, n := range map[string]uint64{"answered": t.Answered, "busy": t.Busy, "incompatible": t.Incompatible} {
			counter("atoll_sip_calls_total", "Calls that the trunk has offered.", n, prometheus.Labels{"trunk": t.Name, "outcome": outcome})
		}
		counter("atoll_sip_calls_without_audio_total", "Ended calls of at least 3 s that received no RTP or no ACK.", t.WithoutAudio, trunk)
		for kind, n := range map[string]uint64{"received": t.PacketsReceived, "lost": t.PacketsLost, "sent": t.PacketsSent} {
			counter("atoll_sip_rtp_packets_total", "RTP packets of ended calls.", n, prometheus.Labels{"trunk": t.Name, "kind": kind})
		}
		pins := c.gateway.Calls.PINs(t.Name)
		for outcome, n := range map[string]uint64{"right": pins.Right, "wrong": pins.Wrong, "postponed": pins.Postponed} {
			counter("atoll_sip_pins_total", "PINs that callers have entered, and lookups that the limit on guesses has postponed.", n,
				prometheus.Labels{"trunk": t.Name, "outcome": outcome})
		}
		if t.Registration != "" {
			gauge("atoll_sip_registered", "1 at the node that has registered the trunk's account.", meter.Bool(t.Registration == sip.Registered), trunk)
		}
	}
}
