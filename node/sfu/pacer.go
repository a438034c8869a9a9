package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	pacingFactor        = 1.3         // of what a line carries may be sent in a moment
	maxQueueDelay       = time.Second // that pictures wait; then they begin anew with a key frame
	pacerBurstInterval  = 20 * time.Millisecond
	maxPacerDebt        = 100 * time.Millisecond // that pictures wait because more than the line carries was sent at once
	packetOverheadBytes = 44                     // bytes of IPv4, UDP and SRTP that a packet has on the line: of sound they are a third
)

// pacedPacket is a packet that waits until a thin line has room for it. Sound never does.
type pacedPacket struct {
	b              []byte
	twccOffset     int // offsets of what is written when it goes
	sendTimeOffset int
	queuedAt       time.Time
	slot           *slot
}

// enqueue keeps b, a packet for s, and reports whether it did: on a line without a limit nothing waits.
func (d *downlink) enqueue(s *slot, b []byte, h *packet.Header, now time.Time) bool {
	if !d.limited || s.kind == room.Audio {
		return false
	}
	d.pacerQueue = append(d.pacerQueue, pacedPacket{b, h.TransportSeq, h.SendTime, now, s})
	d.p.downlinkIdle.wake()
	return true
}

// chargePacer takes note that a packet of so many bytes is sent: pictures wait for its room.
func (d *downlink) chargePacer(size int) {
	if d.limited {
		d.pacerTokens -= float64(size + packetOverheadBytes)
		d.bytesSinceProbe += size + packetOverheadBytes
	}
}

// discardBefore drops what still waits of s, whose pictures begin anew with the number first: nobody needs it any more, nor asks for it in vain.
func (d *downlink) discardBefore(s *slot, first uint16) {
	s.stream.ExpireBefore(first)
	d.dropQueued(s)
}

// dropQueued drops what waits of s.
func (d *downlink) dropQueued(s *slot) {
	kept := d.pacerQueue[:0]
	for _, q := range d.pacerQueue {
		if q.slot != s {
			kept = append(kept, q)
		}
	}
	clear(d.pacerQueue[len(kept):])
	d.pacerQueue = kept
}

// rtxLimit returns how many bytes a second, and at once, may be sent again.
func (d *downlink) rtxLimit() (rate, burst int) {
	target, known := d.estimator.TargetBitrate()
	limit := int(target)
	if !known {
		return downlinkRTXRate, downlinkRTXBurst
	}
	return min(limit/8/4, downlinkRTXRate), min(limit/8/8, downlinkRTXBurst)
}

// drainPacer sends what the line has room for at now.
func (d *downlink) drainPacer(now time.Time) {
	target, known := d.estimator.TargetBitrate()
	limit := int(target)
	if !known && len(d.pacerQueue) == 0 {
		d.pacedAt = now
		return
	}
	rate := max(pacingFactor*float64(limit), float64(d.minPacingRate)) / 8
	d.pacerTokens = max(d.pacerTokens, -rate*maxPacerDebt.Seconds())
	d.pacerTokens = min(d.pacerTokens+rate*now.Sub(d.pacedAt).Seconds(), rate*pacerBurstInterval.Seconds()+1500)
	d.pacedAt = now
	sent := 0
	for ; sent < len(d.pacerQueue) && (!known || d.pacerTokens > 0); sent++ {
		q := &d.pacerQueue[sent]
		if b := q.b; b != nil {
			q.b = nil // after a panic in this loop the next tick must not send a buffer that the egress has reused
			d.stampExtensions(b, q.twccOffset, q.sendTimeOffset, packet.SendTime(now))
			d.sendOne(b)
		}
	}
	d.pacerQueue = append(d.pacerQueue[:0], d.pacerQueue[sent:]...)
	clear(d.pacerQueue[len(d.pacerQueue):cap(d.pacerQueue)])
	if len(d.pacerQueue) > 0 && now.Sub(d.pacerQueue[0].queuedAt) > maxQueueDelay {
		for i := range d.pacerQueue {
			d.pacerQueue[i].slot.resync()
			d.pacerQueue[i].slot.needsKeyframe = true
		}
		clear(d.pacerQueue)
		d.pacerQueue = d.pacerQueue[:0]
	}
}
