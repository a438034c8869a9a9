package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/atoll-mesh/atoll/node/meter"
)

func registerLoad(r meter.Group, s Sources) {
	r.Gauge("atoll_media_shards", "Shards of the media port, one per usable core.", func() int { return s.Shards })
	r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "atoll_media_queue_delay_seconds", Help: "Minimum time that media waited in the last 100 ms, at the busiest shard. Above 5 ms, a queue is standing.",
	}, func() float64 { return s.Load().Delay.Seconds() }))
	r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "atoll_media_busy_ratio", Help: "Share of the last 2 s in which media was waiting or being handled at the busiest shard.",
	}, func() float64 { return s.Load().Busy }))
	r.Gauge("atoll_overload_state", "0 calm, 1 no probes or video retransmissions, 2 video is shed, 3 newcomers are refused.", func() int { return int(s.Load().State) })
	r.Gauge("atoll_overload_rooms", "Rooms whose video is reduced or paused because the node is overloaded.", func() int { return s.Load().Rooms })
	r.Counter("atoll_overload_dropped_total", "Video packets and frames that an overloaded shard dropped.", func() uint64 { return s.Edge().Shed })
	r.Counter("atoll_media_socket_drops_total", "Datagrams that the kernel dropped before the node read them from the media port.", func() uint64 { return s.Edge().SocketDrops })
}
