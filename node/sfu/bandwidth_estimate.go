package sfu

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
)

// handleTWCC takes transport-wide feedback.
func (d *downlink) handleTWCC(body []byte, now time.Time) {
	rtt := d.p.rttOrDefault()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.counters.Feedback++
	before := int(d.estimator.Estimate())
	if len(body) < 8 || !d.estimator.OnFeedback(body[8:], rtt, now) {
		d.counters.MalformedRTCP++
	}
	if d.estimator.OutageEnded() {
		d.resyncVideo(now)
	}
	d.reallocateOnDecrease(before, now)
	d.redundancy.update(d.estimator.Loss())
}

// handleREMB takes a REMB. Browsers estimate what is left for pictures, and name no SSRC of sound.
func (d *downlink) handleREMB(remb int, ssrcs []byte, now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.counters.Feedback++
	before, audio := int(d.estimator.Estimate()), d.audioBitrate()
	for ssrc := range slices.Chunk(ssrcs, 4) {
		if s := d.bySSRC[binary.BigEndian.Uint32(ssrc)]; s != nil && s.kind == room.Audio {
			audio = 0
		}
	}
	d.estimator.OnREMB(bwe.Bitrate(remb), bwe.Bitrate(audio), now)
	d.reallocateOnDecrease(before, now)
}

// reallocateOnDecrease plans at once when the line carries less than before.
func (d *downlink) reallocateOnDecrease(before int, now time.Time) {
	if estimate := int(d.estimator.Estimate()); estimate > 0 && (before == 0 || estimate < before) {
		d.allocatedAt = time.Time{}
		d.allocate(now)
		d.p.downlinkIdle.wake()
	}
}
