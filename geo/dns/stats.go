package dns

import "sync/atomic"

// Stats holds cumulative counters.
type Stats struct {
	Answers     [16]uint64 // by RCODE (RFC 1035 4.1.1); extended codes count as 15
	Limited     uint64     // rate-limited queries
	Malformed   uint64     // messages that are not queries
	Truncated   uint64
	Connections uint64 // TCP
	Evicted     uint64 // TCP connections closed in favour of newer ones
}

type counters struct {
	answers                                             [16]atomic.Uint64
	limited, malformed, truncated, connections, evicted atomic.Uint64
}

func (c *counters) count(code int) { c.answers[min(code, len(c.answers)-1)].Add(1) }

// Stats returns the current counters.
func (s *Server) Stats() Stats {
	out := Stats{
		Limited: s.stats.limited.Load(), Malformed: s.stats.malformed.Load(), Truncated: s.stats.truncated.Load(),
		Connections: s.stats.connections.Load(), Evicted: s.stats.evicted.Load(),
	}
	for i := range out.Answers {
		out.Answers[i] = s.stats.answers[i].Load()
	}
	return out
}
