package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/overload"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// This file sets a downlink's [pacer] from the estimator, and sends what the pacer releases.

const (
	maxQueueDelay = time.Second // older video is dropped and resyncs on a keyframe
	// maxScreenQueueDelay lets a single large frame through a slow downlink.
	maxScreenQueueDelay = 5 * time.Second
	maxSwitchDelay      = 400 * time.Millisecond // by which the previous layer may hold up a keyframe
	// keepAliveInterval spaces the packets that ask a silent receiver for feedback.
	keepAliveInterval = 250 * time.Millisecond
)

// pacingFloor is the bitrate of audio plus the lowest layer of the most important video, which continue while a queue
// drains.
type pacingFloor struct {
	wanted bwe.Bitrate // at the full frame rate
	needed bwe.Bitrate // at half of it
}

// updatePacer applies the estimator's latest decisions.
func (d *downlink) updatePacer(now time.Time) {
	state := d.estimator.State(now)
	if halted := state >= bwe.Flooded; halted != d.videoHalted() { // nothing from before or during a halt is worth sending afterwards
		if halted {
			d.haltedAt = instantOf(now)
		}
		d.resyncVideo(d.haltedAt.age(now) < longRepairTime, now)
	}
	d.state = state
	pacing, burst, padding := d.estimator.PacingRate(now), openBurst, bwe.Bitrate(0)
	floor := d.estimator.Floor(d.floor.wanted, d.floor.needed)
	switch estimate := d.estimator.Estimate(); {
	case state != bwe.Open:
		pacing, burst = max(floor, bwe.MinBitrate), limitedBurst
	case estimate > 0:
		pacing, burst = max(pacing, floor), limitedBurst
		if d.availableBitrate() == estimate && d.paddingSlot() != nil && d.p.settings.level() < overload.NoRepair {
			padding = d.estimator.ProbeBitrate(now)
		}
	}
	if limit := d.catchUpRate(now); limit > 0 && (pacing == 0 || pacing > limit) {
		pacing, burst = limit, limitedBurst
	}
	d.pacer.setRates(pacing, padding, burst, now)
}

// videoHalted reports whether video is dropped, and no keyframes are requested, until feedback arrives.
func (d *downlink) videoHalted() bool { return d.state >= bwe.Flooded }

// keepAliveDue reports whether a downlink that waits for feedback may send a packet now. Without one, neither
// the loss of the last packets nor the end of a congestion would ever be reported.
func (d *downlink) keepAliveDue(now time.Time) bool {
	if d.keptAliveAt.age(now) < keepAliveInterval {
		return false
	}
	d.keptAliveAt = instantOf(now)
	return true
}

func (s *slot) paced(b []byte, h *packet.Header, now time.Time) pacedPacket {
	maxDelay := maxQueueDelay
	if s.source != nil && s.source.layerSet.Load().desktop {
		maxDelay = maxScreenQueueDelay
	} else if s.hasRareKeyframes() {
		maxDelay = longRepairTime
	}
	return pacedPacket{b, h.TransportSeq, h.SendTime, instantOf(now.Add(maxDelay)), s}
}

// mustWait reports whether a packet of s with the header h goes into the pacer's queue.
func (d *downlink) mustWait(s *slot, h *packet.Header) bool {
	return s.kind == room.Video && !d.pacer.admits() && d.isPaced(h.TransportSeq)
}

// isPaced reports whether a packet with the given offset of the TWCC extension counts for the pacer. Feedback never
// covers a packet without one, so the pacing rate of a downlink without a limit would not grow with it.
func (d *downlink) isPaced(twccOffset int) bool { return twccOffset != 0 || d.limited }

// enqueue hands b, a packet of the video slot s, to the pacer.
func (d *downlink) enqueue(s *slot, b []byte, h *packet.Header, now time.Time) {
	d.pacer.push(s.paced(b, h, now), false)
	if len(d.pacer.queue) == 1 {
		d.schedulePacer(now)
	}
}

// drainPacer sends the packets and the padding that are due.
func (d *downlink) drainPacer(now time.Time) {
	d.pacer.refill(now)
	for s := d.pacer.overdue(now); s != nil; s = d.pacer.overdue(now) {
		d.restartAtKeyframe(s, now)
	}
	for q, ok := d.pacer.pop(); ok; q, ok = d.pacer.pop() {
		d.stampExtensions(q.b, q.twccOffset, q.sendTimeOffset, packet.SendTime(now), now)
		d.sendOne(q.b)
	}
	needsFeedback := d.state != bwe.Open || d.estimator.Idle(now)
	if d.pacer.paddingDue() || needsFeedback && len(d.pacer.queue) == 0 && d.paddingSlot() != nil && d.keepAliveDue(now) {
		d.sendPadding(now)
	}
	d.schedulePacer(now)
}

// flushPacer empties the queue before a hand-over. Its packets have their numbers and no other node could send them,
// so they leave at once, unless that would flood the downlink.
func (d *downlink) flushPacer() {
	now := d.pacer.refilledAt.time()
	for d.pacer.backlog() > maxSwitchDelay {
		d.restartAtKeyframe(d.pacer.queue[0].slot, now)
	}
	d.pacer.setRates(0, 0, 0, now)
	d.drainPacer(now)
}

func (d *downlink) schedulePacer(now time.Time) {
	if wait, ok := d.pacer.nextSend(); ok {
		d.p.out.WakeAt(now.Add(wait))
	}
}

// sendPadding sends one padding packet, and as many more as are due.
func (d *downlink) sendPadding(now time.Time) {
	s, set := d.paddingSlot(), d.p.settings
	for due := s != nil; due; due = d.pacer.paddingDue() {
		ts, _ := s.stream.LastTimestamp()
		b, twccOffset, sendTimeOffset := packet.AppendPadding(d.p.out.Buffer(), set.extensions, set.padding, s.nextRTXSeq(0), ts, s.rtx)
		d.stampExtensions(b, twccOffset, sendTimeOffset, packet.SendTime(now), now)
		d.sendOne(b)
	}
}

// paddingSlot returns a slot whose RTX stream can carry padding, preferably one that forwards video, or nil.
func (d *downlink) paddingSlot() (found *slot) {
	if d.p.settings.padding == 0 {
		return nil
	}
	for _, s := range d.slots {
		if s.kind == room.Video && s.open && !s.rtxBlocked {
			if _, running := s.stream.LastTimestamp(); running {
				return s
			}
			found = s
		}
	}
	return found
}

// discardBefore refuses NACKs for the packets of s before its keyframe at sequence number first. Those that are still
// queued are dropped if they would hold the keyframe up for long, or if loss has probably made them undecodable.
func (d *downlink) discardBefore(s *slot, first uint16, now time.Time) {
	if s.hasRareKeyframes() && d.pacer.backlog() < maxKeptBacklog {
		return
	}
	s.stream.ExpireBefore(first)
	if d.pacer.backlog() > maxSwitchDelay || d.nackedAt.age(now) < maxSwitchDelay {
		d.pacer.drop(s)
	}
}

// restartAtKeyframe drops what is queued for s, which then waits for a keyframe.
func (d *downlink) restartAtKeyframe(s *slot, now time.Time) {
	d.pacer.drop(s)
	s.resync()
	s.waitingSince = instantOf(now)
	d.p.downlinkIdle.wake()
}
