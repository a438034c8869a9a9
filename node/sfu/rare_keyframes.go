package sfu

import (
	"encoding/binary"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/cache"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/node/sfu/reception"
)

// This file holds the limits for a source with rare keyframes ([room.Source].RareKeyframes), whose video is repaired
// where another would resync.

const (
	// longRepairTime is how long a packet stays worth sending.
	longRepairTime = reception.LongTimeout
	// longRepairBytes is the burst of retransmissions that an outage may take, and all that the cache holds.
	longRepairBytes   = 2 << 20
	longRepairPackets = 2048

	// maxHeldBacklog is the pacer's backlog up to which the video is not suspended. An estimate that is too low recovers
	// sooner than a keyframe comes.
	maxHeldBacklog = 1500 * time.Millisecond
	// maxKeptBacklog is the backlog from which a keyframe is used to catch up.
	maxKeptBacklog = time.Second
	// maxQueuedRepair bounds how long a packet in the pacer counts as on its way.
	maxQueuedRepair = 1500 * time.Millisecond

	// srtpWindow is a little below the replay window of browsers. A packet that is later must be sent as RTX.
	srtpWindow = 1000

	// From bulkRepairs within bulkInterval on, a downlink catches up at catchUpFactor times the bitrate of its media.
	bulkRepairs               = 32
	bulkInterval              = 100 * time.Millisecond
	catchUpFactor             = 2
	minCatchUp    bwe.Bitrate = 2_000_000

	// maxKeyframeWait is a little more than x264's default of 250 frames, at 24 fps.
	maxKeyframeWait = 11 * time.Second
)

var longCache = cache.Limits{Packets: longRepairPackets, Bytes: longRepairBytes, Retention: longRepairTime}

func (s *slot) hasRareKeyframes() bool { return s.source != nil && s.source.rareKeyframes }

// holds reports whether s keeps its video although the estimate, which is limit, may not cover it.
func (d *downlink) holds(s *slot, limit bwe.Bitrate) bool {
	return s.hasRareKeyframes() && s.currentLayer.Load() != none && limit != d.assumedBitrate &&
		float64(d.pacer.queuedBytes) < limit.Bytes(maxHeldBacklog)
}

// longRTXLimit is [downlink.rtxLimit] for such a source. It follows the source's bitrate.
func (d *downlink) longRTXLimit(s *slot) (rate, burst int) {
	bitrate := s.source.bitrate(max(int(s.currentLayer.Load()), 0))
	rate = max(int(bitrate.Bytes(time.Second)), downlinkRTXRate)
	if estimate := d.estimator.Estimate(); estimate > 0 {
		rate = min(rate, int(estimate.Bytes(time.Second)))
	}
	return rate / 2, min(max(2*rate, minRTXBurst), longRepairBytes)
}

// dueAt returns about when the retransmission that was queued last leaves the pacer. NACKs for it are in vain until then, and
// after an outage there are hundreds.
func (d *downlink) dueAt(now time.Time) time.Time {
	if d.state != bwe.Open || len(d.pacer.queue) == 0 { // the pacing rate says nothing
		return now
	}
	wait := d.pacer.backlog() * time.Duration(d.pacer.retransmits) / time.Duration(len(d.pacer.queue))
	return now.Add(min(wait, maxQueuedRepair))
}

// catchUp is the state of a downlink's repair after an outage. Slow start, or no pacing at all, would send those
// megabytes so fast that many were lost again.
type catchUp struct {
	countedSince instant
	repairs      int
	busyAt       instant // when there last was something to catch up on
}

func (c *catchUp) active(now time.Time) bool { return c.busyAt.age(now) <= 2*bulkInterval }

// noteRepair is called before a late packet or a retransmission is queued.
func (d *downlink) noteRepair(now time.Time) {
	c := &d.catchUp
	if c.countedSince.age(now) >= bulkInterval {
		c.countedSince, c.repairs = instantOf(now), 0
	}
	c.repairs++
	if c.repairs == bulkRepairs {
		d.startCatchUp(now)
	}
}

func (d *downlink) startCatchUp(now time.Time) {
	d.catchUp.busyAt = instantOf(now)
	d.updatePacer(now)
	d.p.downlinkIdle.wake()
}

// catchUpRate returns the limit of the pacing rate, or 0 if the downlink is not catching up.
func (d *downlink) catchUpRate(now time.Time) bwe.Bitrate {
	c := &d.catchUp
	if !c.active(now) {
		return 0
	}
	if d.pacer.backlog() > bulkInterval {
		c.busyAt = instantOf(now)
	}
	total := d.audioBitrate()
	for _, s := range d.slots {
		if layer := int(s.currentLayer.Load()); s.open && s.kind == room.Video && layer != none {
			total += s.source.bitrate(layer)
		}
	}
	return max(catchUpFactor*total, minCatchUp)
}

// enqueueLate queues b, a packet of s that was repaired upstream, like the retransmission that its receiver asks for.
func (d *downlink) enqueueLate(s *slot, b []byte, h *packet.Header, now time.Time) {
	seq := binary.BigEndian.Uint16(b[2:])
	d.noteRepair(now)
	if rtx := d.p.settings.formats[h.PayloadType].rtx; rtx != 0 && s.stream.State().LastSeq-seq >= srtpWindow {
		d.enqueueRTX(s, packet.AppendRTX(d.p.out.Buffer(), b, h.Payload, rtx, seq), h, binary.BigEndian.Uint32(b[4:]), now)
	} else {
		d.pacer.push(s.paced(b, h, now), true)
	}
	s.recordRetransmit(seq, d.dueAt(now))
	d.drainPacer(now)
}

// awaitsKeyframes reports whether an active layer in set has had no keyframe since the subscription's switch began. The
// receivers behind the link need their old layers until then.
func (sub *subscription) awaitsKeyframes(l *layerSet, set layerMask, now time.Time) bool {
	if !sub.source.rareKeyframes || l.scalable || now.Sub(sub.switchStart) >= maxKeyframeWait {
		return false
	}
	sub.mu.Lock()
	defer sub.mu.Unlock()
	for i := range min(l.count, len(sub.streams)) {
		if set.has(i) && l.encodings[i].Active && sub.streams[i].keyframeAt.Before(sub.switchStart) {
			return true
		}
	}
	return false
}

// Outages returns how often the path to the participant has come back after it lost everything for a while.
func (p *Participant) Outages() uint32 { return p.down.outages.Load() }
