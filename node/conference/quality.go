package conference

import (
	"sync/atomic"
	"time"
)

// Histogram takes measurements, in seconds. It is called by several goroutines at once.
type Histogram interface{ Observe(seconds float64) }

// Packets are what went between this node and its clients, to and from them, and what got lost on the way.
type Packets struct{ Sent, Retransmitted, Received, Missing uint64 }

type packetCounts struct{ sent, sentAgain, received, missing atomic.Uint64 }

// Packets returns what has been counted since the start.
func (r *Rooms) Packets() Packets {
	p := &r.media.packets
	return Packets{Sent: p.sent.Load(), Retransmitted: p.sentAgain.Load(), Received: p.received.Load(), Missing: p.missing.Load()}
}

// gauge takes how it goes for the clients: the round trip, and what they and the node had to ask for again.
func (c *Conference) gauge() {
	for _, p := range c.byEndpoint {
		if p.leg == nil || !p.leg.Connected() {
			continue
		}
		if trip := p.media.RTT(); trip > 0 && c.rooms.cfg.RoundTrips != nil {
			c.rooms.cfg.RoundTrips.Observe(trip.Seconds())
		}
		c.rooms.media.packets.add(p.media)
	}
}

// add counts what is new since the last time.
func (p *packetCounts) add(r *receiver) {
	now, was := r.Counters(), r.counted
	r.counted = now
	p.sent.Add(now.ForwardedPackets - was.ForwardedPackets)
	p.sentAgain.Add(now.Retransmitted - was.Retransmitted)
	p.received.Add(now.Packets - was.Packets)
	p.missing.Add(now.NACKsSent - was.NACKsSent)
}

// stands takes that the media of a participant is connected.
func (r *receiver) stands(now time.Time) {
	r.c.rooms.media.vain.Store(0)
	if h := r.c.rooms.cfg.ConnectTimes; h != nil && !r.offered.IsZero() {
		h.Observe(now.Sub(r.offered).Seconds())
	}
}
