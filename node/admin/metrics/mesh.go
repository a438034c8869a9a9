package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/meter"
	"github.com/atoll-mesh/atoll/node/sfu/shed"
)

// Mesh is the node's membership and links.
type Mesh interface {
	Members() []member.Member
	Links() []link.Report
	Shed(peer identity.Name) shed.Report
	PortStats() link.PortStats
	RoomEvents() uint64
	CheckpointFrames() uint64
	Subscriptions() (subscribed, served int)
}

var (
	membersDesc       = desc("atoll_cluster_members", "Members of the cluster as this node sees them, including itself.", "state")
	drainingDesc      = desc("atoll_cluster_members_draining", "Live members that are draining.")
	unknownSenderDesc = desc("atoll_mesh_strangers_total", "Datagrams on the link port from non-members: neither QUIC nor of this cluster (foreign), or heartbeats of this cluster (unknown).", "kind")
	handshakesDesc    = desc("atoll_mesh_handshakes_total", "QUIC handshakes begun on the link port, including those of members.")
	subscribedDesc    = desc("atoll_sources_pulled", "Subscriptions of this node to sources at peers, including backup subscriptions.")
	servedDesc        = desc("atoll_sources_served", "Subscriptions of peers to sources that this node originates or relays.")

	checkpointFramesDesc = desc("atoll_mesh_checkpoint_frames_total",
		"Control frames sent to tell peers that a meeting has ended, or that its recordings or keys have changed.")
	roomEventsDesc = desc("atoll_mesh_room_events_total",
		"Times that a room was told of a change of its holders, or of the path to a node.")

	linkUpDesc        = linkDesc("atoll_link_up", "1 while heartbeats flow in both directions.")
	linkOutagesDesc   = linkDesc("atoll_link_outages_total", "Times that heartbeats stopped, also for less than a second. If a third node is available, media takes a detour for 2 to 30 s after each.")
	linkConnectedDesc = linkDesc("atoll_link_connected", "1 while the control connection is open.")
	linkRTTDesc       = linkDesc("atoll_link_round_trip_seconds", "Smoothed round-trip time of heartbeats, 0 when unknown.")
	linkLossDesc      = linkDesc("atoll_link_loss_ratio", "Fraction of the heartbeats to the peer that were lost, 0 to 1.")

	linkSentDesc          = linkDesc("atoll_link_sent_packets_total", "Media and feedback packets sent to the peer.", "class")
	linkSentBytesDesc     = linkDesc("atoll_link_sent_bytes_total", "Bytes of media and feedback sent to the peer.", "class")
	linkDroppedDesc       = linkDesc("atoll_link_dropped_packets_total", "Media packets dropped because the link was congested.", "class")
	linkReceivedDesc      = linkDesc("atoll_link_received_packets_total", "Media and feedback packets received from the peer.")
	linkReceivedBytesDesc = linkDesc("atoll_link_received_bytes_total", "Bytes of media and feedback received from the peer.")

	linkRepairingDesc   = linkDesc("atoll_link_repairing", "1 while media to the peer has loss repair and rate control.")
	linkEstimateDesc    = linkDesc("atoll_link_estimate_bytes_per_second", "Bandwidth estimate of the path to the peer, 0 while it has shown no limit.")
	linkMediaLossDesc   = linkDesc("atoll_link_media_loss_ratio", "Fraction of the media packets to the peer that were lost in about the last 10 s, before and after repair.", "repair")
	linkRepairBytesDesc = linkDesc("atoll_link_repair_bytes_total", "Bytes of retransmissions and parity sent to the peer.")
	linkShedLayersDesc  = linkDesc("atoll_link_shed_layers", "Video layers that the peer subscribes to and the link has no capacity for.")
	linkShedSourcesDesc = linkDesc("atoll_link_shed_sources", "Sources that are not sent at all because the link lacks capacity.")
	linkShedRateDesc    = linkDesc("atoll_link_shed_bytes_per_second", "Rate of the layers and sources that are shed.")
	linkShedEventsDesc  = linkDesc("atoll_link_shed_events_total", "Times that a layer or a source was shed.")

	framesSentDesc     = linkDesc("atoll_link_sent_frames_total", "Control frames sent to the peer.")
	framesReceivedDesc = linkDesc("atoll_link_received_frames_total", "Control frames received from the peer.")
	framesUnknownDesc  = linkDesc("atoll_link_unknown_frames_total", "Control frames of a newer protocol version that were skipped.")
	framesRejectedDesc = linkDesc("atoll_link_rejected_frames_total", "Control frames rejected for a protocol violation.")
)

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, labels, nil)
}

func linkDesc(name, help string, labels ...string) *prometheus.Desc {
	return desc(name, help, append([]string{"peer", "region"}, labels...)...)
}

var classLabels = [link.Classes]string{link.Audio: "audio", link.Speaker: "speaker", link.Video: "video", link.Discardable: "discardable"}

// collector describes no metric in advance, because its series depend on the peers.
type collector func(sink)

func (collector) Describe(chan<- *prometheus.Desc) {}

func (c collector) Collect(out chan<- prometheus.Metric) { c(out) }

type sink chan<- prometheus.Metric

func (out sink) gauge(d *prometheus.Desc, value float64, labels ...string) {
	out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
}

func (out sink) counter(d *prometheus.Desc, value uint64, labels ...string) {
	out <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(value), labels...)
}

func registerCluster(r meter.Group, s Sources) {
	if s.Mesh != nil {
		r.MustRegister(collector(func(out sink) { collectCluster(out, s.Mesh) }))
	}
}

func collectCluster(out sink, mesh Mesh) {
	states, draining := map[member.State]int{}, 0
	for _, m := range mesh.Members() {
		states[m.State]++
		if m.State == member.Alive && m.Drain {
			draining++
		}
	}
	for _, state := range []member.State{member.Alive, member.Left, member.Dead, member.LoginMismatch} {
		out.gauge(membersDesc, float64(states[state]), state.String())
	}
	out.gauge(drainingDesc, float64(draining))

	unknown := mesh.PortStats()
	out.counter(unknownSenderDesc, unknown.Datagrams, "foreign")
	out.counter(unknownSenderDesc, unknown.Heartbeats, "unknown")
	out.counter(handshakesDesc, unknown.Handshakes)
	out.counter(roomEventsDesc, mesh.RoomEvents())
	out.counter(checkpointFramesDesc, mesh.CheckpointFrames())

	subscribed, served := mesh.Subscriptions()
	out.gauge(subscribedDesc, float64(subscribed))
	out.gauge(servedDesc, float64(served))
}

func registerFailover(r meter.Group, s Sources) {
	if s.Resume == nil {
		return
	}
	r.Gauge("atoll_resume_records", "Session records that this node keeps for peers.", func() int { return s.Resume().Records })
	r.Gauge("atoll_resume_records_bytes", "Size of the session records that this node keeps for peers.", func() int { return s.Resume().RecordBytes })
	r.Gauge("atoll_resume_channels", "Bridge channels proxied between this node and a peer.", func() int { return s.Resume().Channels })
	r.Counter("atoll_resume_searches_total", "Searches for a client's session at peers.", func() uint64 { return s.Resume().Searches })
	r.Counter("atoll_resume_found_total", "Searches at peers that found the session.", func() uint64 { return s.Resume().Found })
	r.Counter("atoll_resume_given_total", "Sessions handed over to the peer to which their client reconnected.", func() uint64 { return s.Resume().Given })
	r.Counter("atoll_resume_revived_total", "Participants of dead nodes that were restored at this node.", func() uint64 { return s.Resume().Revived })
	r.Counter("atoll_resume_refused_total", "Requests for a session that had a wrong token.", func() uint64 { return s.Resume().Refused })
	r.Counter("atoll_resume_full_total", "Session records rejected because this node was at its limit.", func() uint64 { return s.Resume().Full })
	r.Gauge("atoll_failover_armed", "Participants of this node whose standby could take their media over by itself.", func() int { return s.Failover().Armed })
	r.Gauge("atoll_failover_paths", "Warm ICE paths that this node keeps for the participants of peers.", func() int { return s.Failover().Paths })
	r.Counter("atoll_failover_fences_total", "Participants that this node kept when it lost their standby.", func() uint64 { return s.Failover().Fences })
	r.Counter("atoll_failover_claims_total", "Participants that this node claimed when their node fell silent.", func() uint64 { return s.Failover().Claims })
}
