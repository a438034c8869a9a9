package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	pacingFactor        = 1.3         // pacing rate relative to the target bitrate
	maxQueueDelay       = time.Second // older video is dropped and resyncs on a keyframe
	pacerBurstInterval  = 20 * time.Millisecond
	maxPacerDebt        = 100 * time.Millisecond // longest that video waits to make up for unpaced packets
	packetOverheadBytes = 44                     // IPv4, UDP and SRTP; a third of an audio packet
)

// pacedPacket is a video packet in the pacer's queue. The pacer is a token bucket that is drained on each tick and only
// while a bandwidth limit applies. Audio is never queued.
type pacedPacket struct {
	b              []byte
	twccOffset     int // of the extensions that are written at send time
	sendTimeOffset int
	queuedAt       time.Time
	slot           *slot
}

// enqueue queues b, a packet for s, in the pacer and reports whether it did. Nothing is queued without a bandwidth
// limit.
func (d *downlink) enqueue(s *slot, b []byte, h *packet.Header, now time.Time) bool {
	if !d.limited || s.kind == room.Audio {
		return false
	}
	d.pacerQueue = append(d.pacerQueue, pacedPacket{b, h.TransportSeq, h.SendTime, now, s})
	d.p.downlinkIdle.wake()
	return true
}

// chargePacer deducts a sent packet from the pacer's tokens, which delays queued video.
func (d *downlink) chargePacer(size int) {
	if d.limited {
		d.pacerTokens -= float64(size + packetOverheadBytes)
		d.bytesSinceProbe += size + packetOverheadBytes
	}
}

// discardBefore drops the queued packets of s when it resyncs at sequence number first. The receiver no longer needs
// them, and NACKs for them are refused.
func (d *downlink) discardBefore(s *slot, first uint16) {
	s.stream.ExpireBefore(first)
	d.dropQueued(s)
}

// dropQueued removes the packets of s from the pacer's queue.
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

// drainPacer sends as many queued packets as the pacing rate allows.
func (d *downlink) drainPacer(now time.Time) {
	target, known := d.estimator.TargetBitrate()
	if !known && len(d.pacerQueue) == 0 {
		d.pacedAt = now
		return
	}
	rate := max(pacingFactor*float64(target), float64(d.minPacingRate)) / 8
	d.pacerTokens = max(d.pacerTokens, -rate*maxPacerDebt.Seconds())
	d.pacerTokens = min(d.pacerTokens+rate*now.Sub(d.pacedAt).Seconds(), rate*pacerBurstInterval.Seconds()+1500)
	d.pacedAt = now
	sent := 0
	for ; sent < len(d.pacerQueue) && (!known || d.pacerTokens > 0); sent++ {
		q := &d.pacerQueue[sent]
		if b := q.b; b != nil {
			q.b = nil // after a panic in this loop, the next tick must not send a buffer that the egress has reused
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
