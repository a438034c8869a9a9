package metrics

import "github.com/atoll-mesh/atoll/node/meter"

func registerTURN(r meter.Group, s Sources) {
	if s.Relay == nil {
		return
	}
	stats := s.Relay.Stats
	r.Gauge("atoll_turn_allocations", "Current TURN allocations.", func() int { return stats().Allocations })
	r.Gauge("atoll_turn_streams", "Open TCP and TLS connections of TURN clients.", func() int { return stats().Streams })
	r.Counter("atoll_turn_allocated_total", "TURN allocations created.", func() uint64 { return stats().Created })
	r.CounterVec("atoll_turn_relayed_packets_total", "Packets relayed to peers (up) and to clients (down).", "direction", meter.Series{
		"up":   func() uint64 { return stats().UpPackets },
		"down": func() uint64 { return stats().DownPackets },
	})
	r.CounterVec("atoll_turn_relayed_bytes_total", "Bytes relayed to peers (up) and to clients (down).", "direction", meter.Series{
		"up":   func() uint64 { return stats().UpBytes },
		"down": func() uint64 { return stats().DownBytes },
	})
	const refusedHelp = "TURN requests and connections refused for a bad credential (malformed, expired, forged, replayed), " +
		"by a limit (user, address, allocation), for a forbidden peer (peer), or for holding no allocation (idle)."
	r.CounterVec("atoll_turn_refused_total", refusedHelp, "reason", meter.Series{
		"malformed": func() uint64 { return stats().Malformed },
		"expired":   func() uint64 { return stats().Expired },
		"forged":    func() uint64 { return stats().Forged },
		"replayed":  func() uint64 { return stats().Replayed },
		"user":      func() uint64 { return stats().OverUser },
		"address": func() uint64 {
			t := stats()
			return t.OverAddress + t.OverStreams
		},
		"allocation": func() uint64 { return stats().OverPermissions },
		"idle":       func() uint64 { return stats().HalfOpen },
		"peer":       func() uint64 { return stats().Unpermitted },
	})
	const droppedHelp = "TURN packets dropped: to or from a forbidden peer (peer), over the rate limit for data (rate) or for requests (requests), " +
		"not TURN (garbage), or refused by the kernel (failed)."
	r.CounterVec("atoll_turn_dropped_total", droppedHelp, "reason", meter.Series{
		"peer": func() uint64 {
			t := stats()
			return t.Forbidden + t.ForbiddenInbound
		},
		"rate":     func() uint64 { return stats().OverRate },
		"requests": func() uint64 { return stats().Limited },
		"garbage":  func() uint64 { return stats().Invalid },
		"failed":   func() uint64 { return stats().Failed },
	})
}

// responseCodes names the RCODEs that an authoritative server returns (RFC 1035 4.1.1), indexed by their number.
var responseCodes = []string{"noerror", "formerr", "servfail", "nxdomain", "notimp", "refused"}

func registerDNS(r meter.Group, s Sources) {
	if s.DNS == nil {
		return
	}
	answers := meter.Series{"other": func() (total uint64) {
		byCode := s.DNS().Answers
		for _, count := range byCode[len(responseCodes):] {
			total += count
		}
		return total
	}}
	for code, name := range responseCodes {
		answers[name] = func() uint64 { return s.DNS().Answers[code] }
	}
	r.CounterVec("atoll_dns_answers_total", "DNS queries answered, by response code.", "code", answers)
	const droppedHelp = "DNS queries over the rate limit (rate), datagrams that are not queries (garbage), and TCP connections closed for newer ones (evicted)."
	r.CounterVec("atoll_dns_dropped_total", droppedHelp, "reason", meter.Series{
		"rate":    func() uint64 { return s.DNS().Limited },
		"garbage": func() uint64 { return s.DNS().Malformed },
		"evicted": func() uint64 { return s.DNS().Evicted },
	})
	r.Counter("atoll_dns_truncated_total", "DNS answers that were too long for UDP.", func() uint64 { return s.DNS().Truncated })
	r.Counter("atoll_dns_connections_total", "TCP connections to the DNS server.", func() uint64 { return s.DNS().Connections })
}

func registerWebhooks(r meter.Group, s Sources) {
	if s.Webhooks == nil {
		return
	}
	r = r.While(s.HasWebhooks)
	r.Gauge("atoll_webhooks_queued", "Events that wait for delivery or for a retry.", func() int { return s.Webhooks().Queued })
	r.Counter("atoll_webhooks_delivered_total", "Events that the receiver has accepted.", func() uint64 { return s.Webhooks().Delivered })
	r.Counter("atoll_webhooks_failures_total", "Attempts that failed or timed out.", func() uint64 { return s.Webhooks().Failures })
	const droppedHelp = "Events dropped because the queue was full (overflow), or after the last attempt or the status 410 (undeliverable)."
	r.CounterVec("atoll_webhooks_dropped_total", droppedHelp, "reason", meter.Series{
		"overflow":      func() uint64 { return s.Webhooks().Overflow },
		"undeliverable": func() uint64 { return s.Webhooks().GivenUp },
	})
}

func registerStoredRooms(r meter.Group, s Sources) {
	if s.StoredRooms != nil {
		r.Gauge("atoll_stored_rooms", "Stored rooms of the whole cluster, as this node has them. `--max-stored-rooms` limits them.", s.StoredRooms)
	}
}

func registerBroadcasts(r meter.Group, s Sources) {
	if s.Viewers == nil {
		return
	}
	r.Gauge("atoll_viewers", "Viewers at this node, including those that are connecting. `--max-viewers` limits them.", s.Viewers)
	r.Counter("atoll_viewer_packets_total", "RTP packets sent to viewers.", s.Audiences.Packets.Load)
	r.Counter("atoll_viewer_bytes_total", "Bytes of RTP sent to viewers.", s.Audiences.Bytes.Load)
	r.Counter("atoll_viewer_keyframe_requests_total", "Keyframes requested for viewers, after merging.", s.Audiences.KeyframeRequests.Load)
	r.Counter("atoll_viewer_dropped_packets_total", "Packets that a group of viewers missed because the node is overloaded.", s.Audiences.Dropped.Load)
}

func registerRecordings(r meter.Group, s Sources) {
	if s.LiveStreams != nil {
		r.Gauge("atoll_live_streams", "Live streams that this node sends.", s.LiveStreams)
	}
	stats := s.Recordings
	if stats == nil {
		return
	}
	r = r.While(s.HasRecordings)
	r.Gauge("atoll_recordings_active", "Recordings that this node writes. Two nodes may write the same.", func() int { return stats().Writing })
	r.Gauge("atoll_recordings_waiting", "Closed parts in the spool.", func() int { return stats().Waiting })
	const waitHelp = "How long the oldest closed part has waited for the store. The time in which its recording goes on elsewhere does not count."
	r.Gauge("atoll_recordings_oldest_waiting_seconds", waitHelp, func() int { return int(stats().OldestWaiting.Seconds()) })
	r.Gauge("atoll_recordings_spool_bytes", "Size of the parts in the spool.", func() int { return int(stats().SpoolBytes) })
	r.Gauge("atoll_recordings_ready", "1 if this node can begin a recording, 0 if its disk is full or stalled.", func() int { return meter.Bool(s.CanRecord()) })
	r.Gauge("atoll_recordings_unreadable", "Recordings in the store with a file that cannot be read, at this node's last listing.", func() int { return stats().Unreadable })
	r.Gauge("atoll_recordings_deletions_waiting", "Deletions that have failed, and that this node tries again.", func() int { return stats().Deleting })
	r.Counter("atoll_recordings_stored_total", "Recordings that this node has put into the store.", func() uint64 { return stats().Stored })
	r.Counter("atoll_recordings_stored_bytes_total", "Size of those recordings.", func() uint64 { return stats().StoredBytes })
	r.Counter("atoll_recordings_deleted_total", "Recordings deleted through this node, by the operator or by a limit.", func() uint64 { return stats().Deleted })
	r.Counter("atoll_recordings_failures_total", "Failed attempts to finish, join, store or delete a recording.", func() uint64 { return stats().Failures })
}
