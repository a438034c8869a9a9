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
