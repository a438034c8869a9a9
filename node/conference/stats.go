package conference

import (
	"sync/atomic"
	"time"
)

// Histogram takes measurements, in seconds. It is called by several goroutines at once.
type Histogram interface{ Observe(seconds float64) }

// Packets are what went between this node and its clients, to and from them, and what got lost on the way.
type Packets struct{ Sent, Retransmitted, Received, Missing uint64 }

type packetCounters struct{ sent, retransmitted, received, missing atomic.Uint64 }

// Packets returns what has been counted since the start.
func (r *Rooms) Packets() Packets {
	p := &r.media.packets
	return Packets{Sent: p.sent.Load(), Retransmitted: p.retransmitted.Load(), Received: p.received.Load(), Missing: p.missing.Load()}
}

// gauge takes how it goes for the clients: the round trip, and what they and the node had to ask for again.
func (c *Conference) gauge() {
	for _, p := range c.byEndpoint {
		if p.transport == nil || !p.transport.Connected() {
			continue
		}
		if trip := p.media.RTT(); trip > 0 && c.rooms.cfg.RoundTrips != nil {
			c.rooms.cfg.RoundTrips.Observe(trip.Seconds())
		}
		c.rooms.media.packets.add(p.media)
	}
}

// add counts what is new since the last time.
func (p *packetCounters) add(r *receiver) {
	now, was := r.Counters(), r.counted
	r.counted = now
	p.sent.Add(now.ForwardedPackets - was.ForwardedPackets)
	p.retransmitted.Add(now.Retransmitted - was.Retransmitted)
	p.received.Add(now.Packets - was.Packets)
	p.missing.Add(now.NACKsSent - was.NACKsSent)
}

// stands takes that the media of a participant is connected.
func (r *receiver) stands(now time.Time) {
	r.c.rooms.media.unreachableStreak.Store(0)
	if h := r.c.rooms.cfg.ConnectTimes; h != nil && !r.offeredAt.IsZero() {
		h.Observe(now.Sub(r.offeredAt).Seconds())
	}
}
