package node

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/atoll-mesh/atoll/node/conference"
)

// counter is a counter as it is shown.
type counter struct {
	name, help string
	labels     prometheus.Labels
	read       func() uint64
}

// metrics returns the registry behind /metrics. Values are read when they are asked for; nothing is counted twice.
func (n *Node) metrics(listeners []listener) prometheus.Gatherer {
	r := prometheus.NewRegistry()
	r.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	for _, g := range []struct {
		name, help string
		read       func() float64
	}{
		{"atoll_rooms", "Rooms with somebody at this node.", func() float64 { return float64(n.rooms.Counts().Rooms) }},
		{"atoll_participants", "Occupants served by this node.", func() float64 { return float64(n.rooms.Counts().Participants) }},
		{"atoll_participants_without_media", "Participants of this node who should have sound and pictures and have had none for 10 s.", func() float64 { return float64(n.rooms.WithoutMedia()) }},
		{"atoll_draining", "1 while the node takes nobody new.", func() float64 { return truth(n.cluster.Draining()) }},
		{"atoll_sockets", "WebSockets of XMPP clients.", func() float64 { return float64(n.streams.Stats().Sockets) }},
		{"atoll_streams", "XMPP streams, suspended ones included.", func() float64 { return float64(n.streams.Stats().Sessions) }},
		{"atoll_streams_suspended", "XMPP streams whose socket is lost and that can be resumed.", func() float64 { return float64(n.streams.Stats().Suspended) }},
	} {
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: g.name, Help: g.help}, g.read))
	}
	info := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "atoll_node_info", Help: "Always 1: which node this is.",
		ConstLabels: prometheus.Labels{"node": string(n.name), "region": n.cfg.Region, "version": Version},
	})
	info.Set(1)
	r.MustRegister(info)
	r.MustRegister(n.roundTrips, n.connects)
	if n.certs.Current() != nil {
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "atoll_certificate_expiry_timestamp_seconds", Help: "When the certificate of the HTTPS listener ends, in Unix time.",
		}, func() float64 { return float64(n.certs.Current().Leaf.NotAfter.Unix()) }))
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "atoll_certificate_start_timestamp_seconds", Help: "When the certificate of the HTTPS listener became valid, in Unix time.",
		}, func() float64 { return float64(n.certs.Current().Leaf.NotBefore.Unix()) }))
	}
	if n.mesh != nil {
		r.MustRegister(meshMetrics{n})
	}
	counters := append(n.turnCounters(r), []counter{
		{"atoll_media_received_packets_total", "Datagrams from clients that passed.", nil, func() uint64 { return n.edge.Stats().Received }},
		{"atoll_media_received_bytes_total", "Bytes of datagrams from clients that passed.", nil, func() uint64 { return n.edge.Stats().ReceivedBytes }},
		{"atoll_media_sent_packets_total", "Datagrams sent to clients.", nil, func() uint64 { return n.edge.Stats().Sent }},
		{"atoll_media_sent_bytes_total", "Bytes sent to clients.", nil, func() uint64 { return n.edge.Stats().SentBytes }},
		{"atoll_client_packets_total", clientPackets, direction("sent"), func() uint64 { return n.rooms.Packets().Sent }},
		{"atoll_client_packets_total", clientPackets, direction("received"), func() uint64 { return n.rooms.Packets().Received }},
		{"atoll_client_lost_packets_total", clientLost, direction("sent"), func() uint64 { return n.rooms.Packets().Retransmitted }},
		{"atoll_client_lost_packets_total", clientLost, direction("received"), func() uint64 { return n.rooms.Packets().Missing }},
		{"atoll_media_send_failed_total", "Datagrams that the system did not take or that had no way to the client.", nil, func() uint64 { return n.edge.Stats().SendFailed }},
		{"atoll_media_dropped_total", dropped, reason("garbage"), func() uint64 { return n.edge.Stats().Garbage + n.edge.Stats().Oversized }},
		{"atoll_media_dropped_total", dropped, reason("stun"), func() uint64 {
			s := n.edge.Stats()
			return s.STUNUnknown + s.STUNMalformed + s.STUNForged + s.STUNLimited + s.STUNIgnored
		}},
		{"atoll_media_dropped_total", dropped, reason("dtls"), func() uint64 { return n.edge.Stats().DTLSRefused + n.edge.Stats().DTLSDropped }},
		{"atoll_media_dropped_total", dropped, reason("srtp"), func() uint64 {
			s := n.edge.Stats()
			return s.MediaRefused + s.MediaForged + s.MediaReplayed + s.MediaEarly
		}},
		{"atoll_stream_messages_received_total", "WebSocket messages from XMPP clients.", nil, func() uint64 { return n.streams.Stats().MessagesIn }},
		{"atoll_stream_messages_sent_total", "WebSocket messages to XMPP clients.", nil, func() uint64 { return n.streams.Stats().MessagesOut }},
		{"atoll_stream_bound_total", "XMPP sessions that began here.", nil, func() uint64 { return n.streams.Stats().Bound }},
		{"atoll_stream_resumed_total", "XMPP sessions that were resumed.", nil, func() uint64 { return n.streams.Stats().Resumed }},
		{"atoll_stream_resume_failed_total", "XMPP sessions that were asked for in vain.", nil, func() uint64 { return n.streams.Stats().ResumeFailed }},
		{"atoll_stream_expired_total", "XMPP sessions that nobody resumed.", nil, func() uint64 { return n.streams.Stats().Expired }},
		{"atoll_logins_refused_total", "Attempts to log in that were refused.", nil, n.loginsRefused},
		{"atoll_stream_errors_total", "XMPP streams that broke a rule.", nil, func() uint64 { return n.streams.Stats().StreamErrors }},
		{"atoll_stream_refused_total", "XMPP connects and binds over a limit or against a rule.", nil, func() uint64 { return n.streams.Stats().Refused }},
		{"atoll_stream_overflowed_total", "XMPP sessions whose client took too little.", nil, func() uint64 { return n.streams.Stats().Overflowed }},
		{"atoll_rooms_refused_total", "Rooms that were not opened because the node, or one address, had as many as it may.", nil, n.rooms.Refused},
		{"atoll_panics_total", "Rooms and streams that a bug in the node has ended. Their clients join again.", nil, n.rooms.Panics},
		{"atoll_channels_refused_total", "Bridge channels that nobody waits for or with a wrong password.", nil, func() uint64 { return n.channels.Stats().Refused }},
		{"atoll_channels_broken_total", "Bridge channels that were closed because their client broke a rule or took too little.", nil, func() uint64 { return n.channels.Stats().Broken }},
		{"atoll_connections_full_total", "TCP connections that were one too many.", nil, n.full.Load},
	}...)
	counters = append(append(counters, n.dnsCounters()...), n.resumeCounters(r)...)
	counters = append(counters, n.loginCounters()...)
	for f := range n.rooms.Failures() {
		counters = append(counters, counter{
			"atoll_sessions_failed_total", "Media sessions that ended though the participant stayed.", reason(conference.Failure(f).String()), func() uint64 { return n.rooms.Failures()[f] },
		})
	}
	for i, l := range listeners {
		counters = append(counters, counter{
			"atoll_connections_silent_total", "TCP connections that ended without a request that could be understood.",
			prometheus.Labels{"listener": l.name},
			func() uint64 { return n.servers[i].ConnsWithoutRequest() + n.silentHandshakes(l.name) },
		})
	}
	for _, c := range counters {
		r.MustRegister(prometheus.NewCounterFunc(
			prometheus.CounterOpts{Name: c.name, Help: c.help, ConstLabels: c.labels},
			func() float64 { return float64(c.read()) }))
	}
	return r
}

const (
	clientPackets = "Media packets between this node and its clients."
	clientLost    = "Media packets between this node and its clients that were asked for again."
)

func direction(name string) prometheus.Labels { return prometheus.Labels{"direction": name} }

// clientHistograms are made for what people notice: a conversation suffers from 200 ms, and nobody waits for ten seconds.
func clientHistograms() (roundTrips, connects prometheus.Histogram) {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "atoll_client_round_trip_seconds", Help: "Round trips to clients with media, one of each every other second.",
			Buckets: []float64{0.01, 0.025, 0.05, 0.1, 0.2, 0.4, 0.8, 1.6},
		}), prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "atoll_client_connect_seconds", Help: "From the offer of a media session until media could flow.",
			Buckets: []float64{0.1, 0.25, 0.5, 1, 2, 4, 8, 16},
		})
}

const dropped = "Datagrams on the media port that were dropped."

func reason(name string) prometheus.Labels { return prometheus.Labels{"reason": name} }
