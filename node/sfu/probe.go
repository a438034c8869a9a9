package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const maxProbeBitrate bwe.Bitrate = 5_000_000 // regardless of what the receiver reports

// probe sends padding to find out whether the downlink has more bandwidth, while the receiver gets less than it wants.
func (d *downlink) probe(now time.Time, elapsed time.Duration) {
	if !d.limited || d.availableBitrate() == d.assumedBitrate || d.p.settings.padding == 0 {
		return
	}
	if d.layersChangedAt.age(now) < upgradeInterval { // a recent layer change is a probe in itself
		return
	}
	if len(d.pacerQueue) > 0 && now.Sub(d.pacerQueue[0].queuedAt) > maxPacerDebt { // padding would delay the queued video further
		return
	}
	var carrier *slot
	constrained := false
	for _, s := range d.slots {
		if s.kind == room.Audio || !s.open {
			continue
		}
		constrained = constrained || s.droppedTemporal > 0 || s.layerUnderCap(int(s.maxLayer.Load())) != s.layerUnderCap(maxEncodings)
		if _, running := s.stream.LastTimestamp(); running || carrier == nil {
			carrier = s
		}
	}
	if !constrained || carrier == nil {
		return
	}
	for range d.paddingDue(now, elapsed) {
		ts, _ := carrier.stream.LastTimestamp()
		b, twccOffset, sendTimeOffset := packet.AppendPadding(d.p.out.Buffer(), d.p.settings.extensions, d.p.settings.padding, carrier.rtxSeq, ts, carrier.rtx)
		carrier.rtxSeq++
		d.stampExtensions(b, twccOffset, sendTimeOffset, packet.SendTime(now))
		d.sendOne(b)
	}
}

// paddingDue returns the number of padding packets to send, given the time since the last call.
func (d *downlink) paddingDue(now time.Time, elapsed time.Duration) int {
	bytes := func(rate bwe.Bitrate, in time.Duration) int {
		return int(float64(min(rate, maxProbeBitrate)) * in.Seconds() / 8)
	}
	if limit := d.estimator.Estimate(); d.estimator.UsesREMB() {
		d.paddingBytesDue = max(d.paddingBytesDue+bytes(limit, elapsed)-d.bytesSinceProbe, -bytes(limit, maxQueueDelay/2))
	} else {
		d.paddingBytesDue += bytes(d.estimator.ProbeBitrate(now), elapsed)
	}
	n := max(d.paddingBytesDue+packet.PaddingSize-1, 0) / packet.PaddingSize
	d.paddingBytesDue -= n * packet.PaddingSize
	d.bytesSinceProbe = -n * packet.PaddingSize // cancels what chargePacer adds for these packets
	return n
}
