package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/bwe"
)

const (
	allocationInterval = 200 * time.Millisecond
	upgradeInterval    = time.Second     // minimum time from a layer change to the next upgrade
	upgradeProbation   = 5 * time.Second // an upgrade that lasts this long has succeeded
	upgradeHeadroom    = 0.05            // share of the limit that an upgrade must leave free; doubles with each failed one
	maxFailedUpgrades  = 3

	// primaryOvershoot is the share by which the estimate lies below the downlink's capacity. The most important video
	// uses it rather than fall below half its frame rate.
	primaryOvershoot = 0.15
)

// allocate divides the available bitrate among the receiver's videos. In order of importance, each video gets its
// lowest layer if that fits, with fewer temporal layers if necessary. A video that does not fit is suspended and does
// not block the others. The remainder upgrades the most important videos. The caller holds d.mu.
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
	videos, audio := buf[:0], d.fitAudio(limit)
	for _, s := range d.slots {
		if s.open && s.kind == room.Video {
			videos = append(videos, s)
		}
	}
	d.redundancy.fit(audio, limit)
	audio *= 1 + bwe.Bitrate(d.redundancy.copies)
	videos = videos[:min(len(videos), maxSlots)]
	slices.SortStableFunc(videos, func(a, b *slot) int { return int(a.rank.Load() - b.rank.Load()) })
	demand, remaining, headroom := audio, limit-audio, bwe.Bitrate(upgradeHeadroom*float64(limit))<<d.failedUpgrades
	for _, s := range videos {
		demand += s.layerBitrate(s.layerUnderCap(maxEncodings))
	}
	d.estimator.SetDemand(demand, now)
	var caps [maxSlots]int
	for i, s := range videos {
		caps[i], s.droppedTemporal = maxEncodings, 0
		if limited {
			var margin, overshoot bwe.Bitrate
			switch {
			case i == 0 && limit != d.assumedBitrate:
				overshoot = bwe.Bitrate(primaryOvershoot * float64(limit))
			case s.maxLayer.Load() == none:
				margin = headroom
			}
			var cost bwe.Bitrate
			caps[i], s.droppedTemporal, cost = s.fitLowestLayer(remaining - margin)
			if overshoot > 0 && (caps[i] == none || s.droppedTemporal > 1) {
				caps[i], s.droppedTemporal, cost = s.fitLowestLayer(remaining + overshoot)
			}
			if s.source.layerSet.Load().isStaticScreen() { // it costs nothing, and a cap would block its keyframe request
				caps[i] = int(s.maxLayer.Load())
			}
			remaining -= cost
			if i == 0 {
				d.minPacingRate = min(audio+s.layerBitrate(s.lowestLayer()), limit)
			}
		}
	}
	if limited {
		for i, s := range videos {
			for targetLayer := s.layerUnderCap(maxEncodings); caps[i] != none && s.droppedTemporal == 0 && caps[i] < targetLayer; caps[i]++ {
				extra, margin := s.upgradeCost(caps[i]), bwe.Bitrate(0)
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

// uncap lifts the layer caps of all slots, including closed ones, because allocation stops until there is a new limit.
func (d *downlink) uncap() {
	for _, s := range d.slots {
		s.maxLayer.Store(maxEncodings)
		s.droppedTemporal = 0
	}
	d.p.allocationChanged.Store(true)
}

// applyCaps sets each video's highest layer. Downgrades apply at once, upgrades only upgradeInterval after the last
// change.
func (d *downlink) applyCaps(videos []*slot, caps []int, now time.Time) {
	upgrade := false
	for i, s := range videos {
		if old := int(s.maxLayer.Load()); caps[i] < old && min(caps[i], s.layerUnderCap(maxEncodings)) < min(old, s.layerUnderCap(maxEncodings)) {
			s.maxLayer.Store(int32(caps[i]))
			d.downgrade(s, caps[i], now)
			d.layersChangedAt = instantOf(now)
			if d.upgradedAt.age(now) < upgradeProbation {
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

// downgrade moves s to its lowered cap. While the downlink is overusing, no frame of the current layer would arrive
// complete, and its queued packets would only delay the new layer's keyframe. They are dropped, and the keyframe is
// forwarded as soon as it arrives.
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

// fitLowestLayer returns the lowest layer of s, the fewest temporal layers to drop so that it fits the budget, and the
// resulting bitrate. The layer is none if nothing fits.
func (s *slot) fitLowestLayer(budget bwe.Bitrate) (layer int, droppedTemporal uint8, cost bwe.Bitrate) {
	layer = s.lowestLayer()
	full, temporal := s.layerBitrate(layer), s.source.layerSet.Load().maxTemporal
	for ; droppedTemporal <= temporal && int(droppedTemporal) < len(temporalShare); droppedTemporal++ {
		cost = bwe.Bitrate(temporalShare[droppedTemporal] * float64(full))
		if cost <= budget {
			return layer, droppedTemporal, cost
		}
	}
	return none, 0, 0
}

// temporalShare is the share of an encoding's bitrate that remains after dropping 0, 1 or 2 temporal layers, as
// browsers divide it.
var temporalShare = [...]float64{1, 0.6, 0.4}

// upgradeCost returns the extra bitrate of the next higher layer. It is at least half the current bitrate, because a
// measurement may date from a moment when the encoder was switching.
func (s *slot) upgradeCost(layer int) bwe.Bitrate {
	cost := s.layerBitrate(layer)
	return max(s.layerBitrate(layer+1)-cost, cost/2)
}
