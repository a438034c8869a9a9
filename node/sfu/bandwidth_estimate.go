package sfu

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
)

// Bandwidth estimation (BWE) itself is in package bwe. This file and twcc.go feed it the receiver's feedback, and
// bitrate_allocation.go and pacing.go act on its estimate.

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
	d.applyEstimate(before, now)
}

// handleReceiverReport feeds the circuit breaker with the mean fraction lost of so many outgoing streams.
func (d *downlink) handleReceiverReport(loss float64, streams int, now time.Time) {
	rtt := d.p.rttOrDefault()
	d.mu.Lock()
	defer d.mu.Unlock()
	before := d.estimator.Estimate()
	d.estimator.OnReceiverReport(loss, streams, rtt, now)
	d.applyEstimate(before, now)
}

// applyEstimate acts on feedback. The allocation runs at once if the bandwidth estimate is new or has dropped.
func (d *downlink) applyEstimate(before bwe.Bitrate, now time.Time) {
	if d.frozen {
		return
	}
	if estimate := d.estimator.Estimate(); estimate > 0 && (before == 0 || estimate < before) {
		d.allocatedAt = 0
		d.allocate(now)
		d.p.downlinkIdle.wake()
	}
	d.updatePacer(now)
	d.drainPacer(now)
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
