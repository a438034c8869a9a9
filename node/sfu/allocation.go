package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
)

const (
	allocationInterval = 200 * time.Millisecond
	upgradeInterval    = time.Second     // between two that give a receiver more
	upgradeProbation   = 5 * time.Second // after which it is known to fit
	upgradeHeadroom    = 0.05            // of what a line carries must be left over by what is added, twice as much after each that did not fit
	maxFailedUpgrades  = 3
	primaryOvershoot   = 0.15 // of the limit is left below what a line carries: the first picture takes it rather than fall below half its frame rate
)

// setAssumedBitrate sets how many bits a second the receiver takes at most, 0 for no limit.
func (d *downlink) setAssumedBitrate(bitrate int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.assumedBitrate = bitrate
}

// availableBitrate returns how many bits a second there are to share, 0 when there is no limit. An assumed bandwidth only ever lowers it: more
// than the line carries would break the sound.
func (d *downlink) availableBitrate() int {
	if estimate := int(d.estimator.Estimate()); d.assumedBitrate == 0 || estimate > 0 && estimate < d.assumedBitrate {
		return estimate
	}
	return d.assumedBitrate
}

// allocate shares what a thin line carries among the pictures: each gets its lowest rung as long as there is room, the most important first, with
// fewer pictures a second if it must be; one that does not fit stands in nobody's way; what is left goes to the most important ones. It is called under d.mu.
func (d *downlink) allocate(now time.Time) {
	if now.Sub(d.allocatedAt) < allocationInterval {
		return
	}
	d.allocatedAt = now
	limit := d.availableBitrate()
	limited := limit > 0
	if !limited && !d.limited {
		return
	}
	var buf [maxSlots]*slot
	videos, audio := buf[:0], d.audioBitrate()
	for _, s := range d.slots {
		if s.open && s.kind == room.Video {
			videos = append(videos, s)
		}
	}
	d.redundancy.fit(audio, limit)
	audio *= 1 + int(d.redundancy.copies)
	videos = videos[:min(len(videos), maxSlots)]
	slices.SortStableFunc(videos, func(a, b *slot) int { return int(a.rank.Load() - b.rank.Load()) })
	demand, remaining, headroom := audio, limit-audio, int(upgradeHeadroom*float64(limit))<<d.failedUpgrades
	for _, s := range videos {
		demand += s.layerBitrate(s.layerUnderCap(maxEncodings))
	}
	d.estimator.SetDemand(bwe.Bitrate(demand), now)
	var caps [maxSlots]int
	for i, s := range videos {
		caps[i], s.droppedTemporal = maxEncodings, 0
		if limited {
			margin, overshoot := 0, 0
			switch {
			case i == 0 && limit != d.assumedBitrate:
				overshoot = int(primaryOvershoot * float64(limit))
			case s.maxLayer.Load() == none:
				margin = headroom
			}
			var cost int
			if caps[i], s.droppedTemporal, cost = s.fitLowestLayer(remaining - margin); overshoot > 0 && (caps[i] == none || s.droppedTemporal > 1) {
				caps[i], s.droppedTemporal, cost = s.fitLowestLayer(remaining + overshoot)
			}
			if s.source.layerSet.Load().isStaticScreen() { // it costs nothing, and a cap would keep its keyframe from being requested
				caps[i] = int(s.maxLayer.Load())
			}
			if remaining -= cost; i == 0 {
				d.minPacingRate = min(audio+s.layerBitrate(s.lowestLayer()), limit)
			}
		}
	}
	if limited {
		for i, s := range videos {
			for targetLayer := s.layerUnderCap(maxEncodings); caps[i] != none && s.droppedTemporal == 0 && caps[i] < targetLayer; caps[i]++ {
				extra, margin := s.upgradeCost(caps[i]), 0
				if caps[i] >= int(s.maxLayer.Load()) {
					margin = headroom
				}
				if extra+margin > remaining {
					break
				}
				remaining -= extra
			}
		}
	}
	d.applyCaps(videos, caps[:len(videos)], now)
	d.limited = limited
	if !limited {
		d.uncap()
	}
}

// uncap lifts the caps of all slots, closed ones included: plan does not run again until there is another limit.
func (d *downlink) uncap() {
	for _, s := range d.slots {
		s.maxLayer.Store(maxEncodings)
		s.droppedTemporal = 0
	}
	d.p.allocationChanged.Store(true)
}

// audioBitrate returns how many bits a second all sound takes when it goes once.
func (d *downlink) audioBitrate() (total int) {
	for _, s := range d.slots {
		if s.open && s.kind == room.Audio {
			total += int(s.source.bitrates[0].Load())
		}
	}
	return total
}

// applyCaps gives pictures their highest rungs: less at once, more only when the last change was some time ago.
func (d *downlink) applyCaps(videos []*slot, caps []int, now time.Time) {
	upgrade := false
	for i, s := range videos {
		if old := int(s.maxLayer.Load()); caps[i] < old && min(caps[i], s.layerUnderCap(maxEncodings)) < min(old, s.layerUnderCap(maxEncodings)) {
			s.maxLayer.Store(int32(caps[i]))
			d.downgrade(s, caps[i], now)
			if d.layersChangedAt = instantOf(now); d.upgradedAt.age(now) < upgradeProbation {
				d.failedUpgrades, d.upgradedAt = min(d.failedUpgrades+1, maxFailedUpgrades), 0
			}
			d.p.allocationChanged.Store(true)
		} else if caps[i] > old {
			upgrade = true
		}
	}
	if !upgrade || d.layersChangedAt.age(now) < upgradeInterval {
		return
	}
	if d.upgradedAt != 0 && d.upgradedAt.age(now) >= upgradeProbation {
		d.failedUpgrades = 0
	}
	d.layersChangedAt, d.upgradedAt = instantOf(now), instantOf(now)
	for i, s := range videos {
		s.maxLayer.Store(int32(caps[i]))
	}
	d.p.allocationChanged.Store(true)
}

// downgrade makes s, which has got a lower highest rung, go there. While packets stand before the line, none of the pictures that it shows comes
// whole: what waits of them would only keep back the key frame that it begins anew with, which is let through at once.
func (d *downlink) downgrade(s *slot, maxLayer int, now time.Time) {
	if maxLayer == none {
		s.resync()
		return
	}
	s.source.forwardLayerNow(s, s.targetLayer())
	if d.estimator.Overusing() {
		d.dropQueued(s)
		s.resync()
		s.waitingSince = instantOf(now)
	}
	d.p.downlinkIdle.wake()
}

// layerUnderCap returns the rung that s would have with the highest one given.
func (s *slot) layerUnderCap(maxLayer int) int {
	return min(s.source.layerSet.Load().selectLayer(int(s.height.Load())), maxLayer)
}

// lowestLayer returns the lowest layer that can be had, none when nothing arrives.
func (s *slot) lowestLayer() int {
	l := s.source.availableLayers()
	return l.selectLayer(1)
}

// fitLowestLayer returns the lowest rung of s, with as few temporal layers less as fit into so much room, and what they cost; none when not even the
// lowest fits.
func (s *slot) fitLowestLayer(budget int) (layer int, droppedTemporal uint8, cost int) {
	layer = s.lowestLayer()
	for full, temporal := s.layerBitrate(layer), s.source.layerSet.Load().maxTemporal; droppedTemporal <= temporal && int(droppedTemporal) < len(temporalShare); droppedTemporal++ {
		if cost = int(temporalShare[droppedTemporal] * float64(full)); cost <= budget {
			return layer, droppedTemporal, cost
		}
	}
	return none, 0, 0
}

// temporalShare is what is left of the rate of an encoding without some of its temporal layers, as browsers share it among them.
var temporalShare = [...]float64{1, 0.6, 0.4}

// upgradeCost returns what the rung above another one costs beside it: half as much again at least, since what was measured may be of a moment in which
// an encoder changed over.
func (s *slot) upgradeCost(layer int) int {
	cost := s.layerBitrate(layer)
	return max(s.layerBitrate(layer+1)-cost, cost/2)
}

// layerBitrate returns how many bits a second a rung takes: as measured, or what its size usually takes.
func (s *slot) layerBitrate(layer int) int {
	if layer == none {
		return 0
	}
	return s.source.bitrate(layer)
}
