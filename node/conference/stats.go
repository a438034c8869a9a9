package conference

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/part"
)

// statsInterval is how often round-trip times and packet counters are read.
const statsInterval = 2 * time.Second

// Histogram takes measurements in seconds. It must be safe for concurrent use.
type Histogram interface{ Observe(seconds float64) }

// Packets counts the packets between this node and its clients, and those that were lost in each direction.
type Packets struct{ Sent, Retransmitted, Received, Missing uint64 }

type packetCounters struct{ sent, retransmitted, received, missing atomic.Uint64 }

// Packets returns the counts since the node started.
func (r *Rooms) Packets() Packets {
	p := &r.media.packets
	return Packets{Sent: p.sent.Load(), Retransmitted: p.retransmitted.Load(), Received: p.received.Load(), Missing: p.missing.Load()}
}

// add adds what r has counted since the last call.
func (p *packetCounters) add(r *receiver) {
	current, previous := r.Counters(), r.counted
	r.counted = current
	p.sent.Add(current.ForwardedPackets - previous.ForwardedPackets)
	p.retransmitted.Add(current.Retransmitted - previous.Retransmitted)
	p.received.Add(current.Packets - previous.Packets)
	p.missing.Add(current.NACKsSent - previous.NACKsSent)
}

// stats feeds the clients' round-trip times and packet counts to the metrics, and the links' round-trip times to the SFU.
type stats struct {
	*core
	part.Base
	remotes  *remotes
	exchange *exchange.Exchange

	collectedAt time.Time
}

func (s *stats) Tick(now time.Time) {
	if now.Sub(s.collectedAt) < statsInterval {
		return
	}
	s.collectedAt = now
	for _, p := range s.roster.local {
		if !p.isConnected() {
			continue
		}
		if rtt := p.media.RTT(); rtt > 0 && s.cfg.RoundTrips != nil {
			s.cfg.RoundTrips.Observe(rtt.Seconds())
		}
		s.rooms.media.packets.add(p.media)
	}
	s.remotes.updateRTTs()
	s.exchange.UpdateRTTs()
}
