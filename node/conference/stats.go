package conference

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/sfu"
)

// statsInterval is how often round-trip times and packet counters are read.
const statsInterval = 2 * time.Second

// Histogram takes measurements in seconds. It must be safe for concurrent use.
type Histogram interface{ Observe(seconds float64) }

// Packets counts the packets between this node and its clients, and those that were lost in each direction.
type Packets struct{ Sent, SentLost, Received, ReceivedLost uint64 }

type packetCounters struct{ sent, sentLost, received, receivedLost atomic.Uint64 }

// Packets returns the counts since the node started.
func (r *Rooms) Packets() Packets {
	p := &r.media.packets
	return Packets{Sent: p.sent.Load(), SentLost: p.sentLost.Load(), Received: p.received.Load(), ReceivedLost: p.receivedLost.Load()}
}

func packetsOf(c sfu.Counters) Packets {
	return Packets{Sent: c.ForwardedPackets, SentLost: c.ReportedLost, Received: c.Packets, ReceivedLost: c.Lost}
}

// count adds what a media session has counted since the last call. r may be nil.
func (p *packetCounters) count(r *receiver) {
	if !r.hasConnected() {
		return
	}
	total := packetsOf(r.Counters())
	p.sent.Add(growth(&r.counted.Sent, total.Sent))
	p.sentLost.Add(growth(&r.counted.SentLost, total.SentLost))
	p.received.Add(growth(&r.counted.Received, total.Received))
	p.receivedLost.Add(growth(&r.counted.ReceivedLost, total.ReceivedLost))
}

// growth raises a count to a total, and returns by how much. A total of lost packets falls when one arrives late.
func growth(count *uint64, total uint64) uint64 {
	before := *count
	*count = max(before, total)
	return *count - before
}

// flushStats is called before p's media session ends or moves.
func (c *core) flushStats(now time.Time, p *participant) {
	c.rooms.media.packets.count(p.media)
	for o := range part.All[part.MediaObserver](&c.Room) {
		o.MediaEnding(now, p)
	}
}

// stats feeds the clients' packets and round-trip times to the metrics, and the links' round-trip times to the SFU.
type stats struct {
	*core
	part.Base
	remotes  *remotes
	exchange *exchange.Exchange

	collectAt time.Time
}

func (s *stats) Next(time.Time) time.Time {
	if !s.hasTransports {
		return time.Time{}
	}
	return s.collectAt
}

func (s *stats) Tick(now time.Time) {
	if now.Before(s.collectAt) {
		return
	}
	s.collectAt = part.InStep(now, statsInterval)
	for _, p := range s.roster.local {
		s.rooms.media.packets.count(p.media)
		if !p.isConnected() {
			continue
		}
		if rtt := p.media.RTT(); rtt > 0 && s.cfg.RoundTrips != nil {
			s.cfg.RoundTrips.Observe(rtt.Seconds())
		}
	}
	s.remotes.updateRTTs()
	s.exchange.UpdateRTTs()
}
