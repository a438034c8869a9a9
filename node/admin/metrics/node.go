package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/meter"
	"github.com/atoll-mesh/atoll/node/policy/rights"
	"github.com/atoll-mesh/atoll/node/web/listeners"
)

// Latencies are the histograms in which conferences record their measurements.
type Latencies struct{ RoundTrips, ConnectTimes prometheus.Histogram }

// NewLatencies returns histograms with buckets around what users notice: a conversation suffers from an RTT of 200 ms, and users do not wait ten
// seconds for media.
func NewLatencies() Latencies {
	return Latencies{
		RoundTrips: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "atoll_client_round_trip_seconds", Help: "Round-trip time to clients with media, sampled for each client every 2 s.",
			Buckets: []float64{0.01, 0.025, 0.05, 0.1, 0.2, 0.4, 0.8, 1.6},
		}),
		ConnectTimes: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "atoll_client_connect_seconds", Help: "Time from the offer of a media session until media can flow.",
			Buckets: []float64{0.1, 0.25, 0.5, 1, 2, 4, 8, 16},
		}),
	}
}

func registerNode(r meter.Group, s Sources) {
	info := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "atoll_node_info", Help: "Always 1. The labels identify the node.",
		ConstLabels: prometheus.Labels{"node": s.Node, "region": s.Region, "version": s.Version},
	})
	info.Set(1)
	r.MustRegister(info)
	r.Gauge("atoll_draining", "1 while the node tells its peers that it is draining.", func() int { return meter.Bool(s.Draining()) })
	r.Counter("atoll_panics_total", "Rooms and XMPP streams that were ended by a bug in the node. Their clients rejoin.", s.Rooms.Panics)
	r.Counter("atoll_connections_full_total", "TCP connections rejected because a listener was at its connection limit.", s.Listeners.Rejected)
	withoutRequest := meter.Series{}
	for _, name := range s.Listeners.Names() {
		withoutRequest[string(name)] = func() uint64 {
			count := s.Listeners.ConnsWithoutRequest(name)
			if name == listeners.HTTPS && s.Relay != nil {
				count += s.Relay.FailedHandshakes()
			}
			return count
		}
	}
	r.CounterVec("atoll_connections_silent_total", "TCP connections that ended without a valid request.", "listener", withoutRequest)
}

func registerRooms(r meter.Group, s Sources) {
	r.Gauge("atoll_rooms", "Rooms with a participant at this node.", func() int { return s.Rooms.Counts().Rooms })
	r.Gauge("atoll_participants", "Participants served by this node.", func() int { return s.Rooms.Counts().Participants })
	r.Gauge("atoll_participants_without_media", "Participants of this node who should have a media connection and have had none for 10 s.", s.Rooms.WithoutMedia)
	r.Counter("atoll_rooms_refused_total", "Rooms that were not opened because the node, or one client address, was at its room limit.", s.Rooms.Refused)
	failures := meter.Series{}
	for f := range s.Rooms.Failures() {
		failures[conference.Failure(f).String()] = func() uint64 { return s.Rooms.Failures()[f] }
	}
	r.CounterVec("atoll_sessions_failed_total", "Media sessions that ended although the participant stayed in the room.", "reason", failures)
}

func registerMedia(r meter.Group, s Sources) {
	r.MustRegister(s.Latencies.RoundTrips, s.Latencies.ConnectTimes)
	r.Counter("atoll_media_received_packets_total", "Datagrams accepted from clients on the media port.", func() uint64 { return s.Edge().Received })
	r.Counter("atoll_media_received_bytes_total", "Bytes accepted from clients on the media port.", func() uint64 { return s.Edge().ReceivedBytes })
	r.Counter("atoll_media_sent_packets_total", "Datagrams sent to clients.", func() uint64 { return s.Edge().Sent })
	r.Counter("atoll_media_sent_bytes_total", "Bytes sent to clients.", func() uint64 { return s.Edge().SentBytes })
	r.Counter("atoll_media_send_failed_total", "Datagrams that the kernel refused or that had no route to the client.", func() uint64 { return s.Edge().SendFailed })
	r.CounterVec("atoll_media_dropped_total", "Datagrams dropped on the media port, by protocol; garbage is oversized or of no known protocol.", "reason", meter.Series{
		"garbage": func() uint64 {
			e := s.Edge()
			return e.Garbage + e.Oversized
		},
		"stun": func() uint64 {
			e := s.Edge()
			return e.STUNUnknown + e.STUNMalformed + e.STUNForged + e.STUNLimited + e.STUNIgnored
		},
		"dtls": func() uint64 {
			e := s.Edge()
			return e.DTLSRefused + e.DTLSDropped
		},
		"srtp": func() uint64 {
			e := s.Edge()
			return e.MediaRefused + e.MediaForged + e.MediaReplayed + e.MediaEarly
		},
	})
	r.CounterVec("atoll_client_packets_total", "Media packets between this node and its clients.", "direction", meter.Series{
		"sent":     func() uint64 { return s.Rooms.Packets().Sent },
		"received": func() uint64 { return s.Rooms.Packets().Received },
	})
	r.CounterVec("atoll_client_lost_packets_total", "Media packets that the network between this node and its clients lost, repaired or not.", "direction", meter.Series{
		"sent":     func() uint64 { return s.Rooms.Packets().SentLost },
		"received": func() uint64 { return s.Rooms.Packets().ReceivedLost },
	})
}

func registerSignalling(r meter.Group, s Sources) {
	r.Gauge("atoll_sockets", "Open XMPP WebSockets.", func() int { return s.Streams().Sockets })
	r.Gauge("atoll_sockets_idle", "Idle WebSockets of web clients whose standby is this node.", func() int { return s.Streams().Idle })
	r.Gauge("atoll_streams", "XMPP sessions, including suspended ones.", func() int { return s.Streams().Sessions })
	r.Gauge("atoll_streams_suspended", "XMPP sessions that have lost their WebSocket and can be resumed.", func() int { return s.Streams().Suspended })
	r.Counter("atoll_stream_messages_received_total", "WebSocket messages received from XMPP clients.", func() uint64 { return s.Streams().MessagesIn })
	r.Counter("atoll_stream_messages_sent_total", "WebSocket messages sent to XMPP clients.", func() uint64 { return s.Streams().MessagesOut })
	r.Counter("atoll_stream_bound_total", "XMPP sessions that began at this node.", func() uint64 { return s.Streams().Bound })
	r.Counter("atoll_stream_resumed_total", "XMPP sessions that were resumed.", func() uint64 { return s.Streams().Resumed })
	r.Counter("atoll_stream_resume_failed_total", "Failed attempts to resume an XMPP session.", func() uint64 { return s.Streams().ResumeFailed })
	r.Counter("atoll_stream_expired_total", "Suspended XMPP sessions that expired without being resumed.", func() uint64 { return s.Streams().Expired })
	r.Counter("atoll_stream_errors_total", "XMPP streams closed for a protocol violation.", func() uint64 { return s.Streams().StreamErrors })
	r.Counter("atoll_stream_refused_total", "XMPP connections and resource binds refused by a limit or a rule.", func() uint64 { return s.Streams().Refused })
	r.Counter("atoll_stream_overflowed_total", "XMPP sessions whose send queue overflowed because the client read too slowly.", func() uint64 { return s.Streams().Overflowed })
	r.Counter("atoll_channels_refused_total", "Bridge channels refused for an unknown endpoint or a wrong password.", func() uint64 { return s.Channels().Refused })
	r.Counter("atoll_channels_broken_total", "Bridge channels closed because the client violated the protocol or read too slowly.", func() uint64 { return s.Channels().Broken })
}

func registerLogin(r meter.Group, s Sources) {
	byReason := meter.Series{}
	for _, reason := range rights.Reasons() {
		byReason[string(reason)] = func() uint64 { return s.LoginRefusals(reason) }
	}
	r.CounterVec("atoll_login_failures_total", "Refused logins, and users whom a rule or their token kept out of a room.", "reason", byReason)
	// Refusals at a room are left out: pupils who wait for their teacher have logged in successfully.
	r.Counter("atoll_logins_refused_total", "Refused logins, not counting refusals at a room.", func() (total uint64) {
		for _, reason := range rights.Reasons() {
			if !reason.AfterLogin() {
				total += s.LoginRefusals(reason)
			}
		}
		return total
	})
}

func registerCertificate(r meter.Group, s Sources) {
	if s.Certificate() == nil {
		return
	}
	r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "atoll_certificate_expiry_timestamp_seconds", Help: "When the certificate of the HTTPS listener expires, in Unix time.",
	}, func() float64 { return float64(s.Certificate().Leaf.NotAfter.Unix()) }))
	r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "atoll_certificate_start_timestamp_seconds", Help: "When the certificate of the HTTPS listener became valid, in Unix time.",
	}, func() float64 { return float64(s.Certificate().Leaf.NotBefore.Unix()) }))
}
