package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	ahead    = 1.3         // of what a line carries may be sent in a moment
	mostLag  = time.Second // that pictures wait; then they begin anew with a key frame
	burstOf  = 20 * time.Millisecond
	mostOwed = 100 * time.Millisecond // that pictures wait because more than the line carries was sent at once
	around   = 44                     // bytes of IPv4, UDP and SRTP that a packet has on the line: of sound they are a third
)

// paced is a packet that waits until a thin line has room for it. Sound never does.
type paced struct {
	b         []byte
	transport int // offsets of what is written when it goes
	sendTime  int
	since     time.Time
	slot      *slot
}

// pace keeps b, a packet for s, and reports whether it did: on a line without a limit nothing waits.
func (d *downlink) pace(s *slot, b []byte, h *packet.Header, now time.Time) bool {
	if !d.thin || s.kind == room.Audio {
		return false
	}
	d.queue = append(d.queue, paced{b, h.TransportSeq, h.SendTime, now, s})
	d.p.gets.stir()
	return true
}

// spend takes note that a packet of so many bytes is sent: pictures wait for its room.
func (d *downlink) spend(size int) {
	if d.thin {
		d.tokens -= float64(size + around)
		d.spent += size + around
	}
}

// outdate drops what still waits of s, whose pictures begin anew with the number first: nobody needs it any more, nor asks for it in vain.
func (d *downlink) outdate(s *slot, first uint16) {
	s.stream.ExpireBefore(first)
	d.drop(s)
}

// drop drops what waits of s.
func (d *downlink) drop(s *slot) {
	kept := d.queue[:0]
	for _, q := range d.queue {
		if q.slot != s {
			kept = append(kept, q)
		}
	}
	clear(d.queue[len(kept):])
	d.queue = kept
}

// repeatRate returns how many bytes a second, and at once, may be sent again.
func (d *downlink) repeatRate() (rate, burst int) {
	target, known := d.line.TargetBitrate()
	limit := int(target)
	if !known {
		return budgetRate, budgetBurst
	}
	return min(limit/8/4, budgetRate), min(limit/8/8, budgetBurst)
}

// release sends what the line has room for at now.
func (d *downlink) release(now time.Time) {
	target, known := d.line.TargetBitrate()
	limit := int(target)
	if !known && len(d.queue) == 0 {
		d.released = now
		return
	}
	rate := max(ahead*float64(limit), float64(d.least)) / 8
	d.tokens = max(d.tokens, -rate*mostOwed.Seconds())
	d.tokens = min(d.tokens+rate*now.Sub(d.released).Seconds(), rate*burstOf.Seconds()+1500)
	d.released = now
	sent := 0
	for ; sent < len(d.queue) && (!known || d.tokens > 0); sent++ {
		q := &d.queue[sent]
		if b := q.b; b != nil {
			q.b = nil // after a panic in this loop the next tick must not send a buffer that the egress has reused
			d.stamp(b, q.transport, q.sendTime, packet.SendTime(now))
			d.sendOne(b)
		}
	}
	d.queue = append(d.queue[:0], d.queue[sent:]...)
	clear(d.queue[len(d.queue):cap(d.queue)])
	if len(d.queue) > 0 && now.Sub(d.queue[0].since) > mostLag {
		for i := range d.queue {
			d.queue[i].slot.stop()
			d.queue[i].slot.waiting = true
		}
		clear(d.queue)
		d.queue = d.queue[:0]
	}
}
