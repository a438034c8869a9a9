package sfu

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
)

// Bandwidth estimation (BWE) itself is in package bwe. This file and twcc.go feed it the receiver's feedback, and
// bitrate_allocation.go, pacer.go and probe.go act on its estimate.

// handleREMB feeds a REMB to the bandwidth estimator. Browsers estimate only what is left for video and list no audio
// SSRC, so the audio bitrate is added unless one is listed.
func (d *downlink) handleREMB(remb bwe.Bitrate, ssrcs []byte, now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.counters.Feedback++
	before, audio := d.estimator.Estimate(), d.audioBitrate()
	for ssrc := range slices.Chunk(ssrcs, 4) {
		if s := d.bySSRC[binary.BigEndian.Uint32(ssrc)]; s != nil && s.kind == room.Audio {
			audio = 0
		}
	}
	d.estimator.OnREMB(remb, audio, now)
	d.reallocateOnDecrease(before, now)
}

// reallocateOnDecrease runs the allocation at once if the bandwidth estimate is new or has dropped.
func (d *downlink) reallocateOnDecrease(before bwe.Bitrate, now time.Time) {
	if estimate := d.estimator.Estimate(); estimate > 0 && (before == 0 || estimate < before) {
		d.allocatedAt = time.Time{}
		d.allocate(now)
		d.p.downlinkIdle.wake()
	}
}

// setAssumedBitrate sets the receiver's own bitrate limit. 0 means no limit.
func (d *downlink) setAssumedBitrate(bitrate bwe.Bitrate) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.assumedBitrate = bitrate
}

// availableBitrate returns the bitrate to allocate, or 0 if there is no limit. The assumed bitrate can only lower it,
// because sending more than the bandwidth estimate would damage audio.
func (d *downlink) availableBitrate() bwe.Bitrate {
	if estimate := d.estimator.Estimate(); d.assumedBitrate == 0 || estimate > 0 && estimate < d.assumedBitrate {
		return estimate
	}
	return d.assumedBitrate
}
