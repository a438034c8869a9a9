package sfu

import (
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
)

// Layer selection chooses the encoding or spatial layer that each slot forwards. The rule is [allocate.SelectLayer]; this
// file applies it under the downlink's bandwidth cap and switches at keyframes. Package rewrite defines a segment.

// selectLayer returns the layer for a receiver that wants the given height, or none if no layer is active.
func (l *layerSet) selectLayer(height int) int {
	all := l.encodings[:l.count]
	return allocate.SelectLayer(all, l.maxLayerFor(height))
}

func (l *layerSet) maxLayerFor(height int) int {
	if l.thumbnail && height <= maxThumbnailHeight {
		return thumbnailLayer
	}
	if l.desktop {
		height = allocate.Unlimited
	}
	return allocate.MaxLayer(l.encodings[:l.count], height)
}

// targetLayer returns the layer that s should get.
func (s *slot) targetLayer() int { return s.layerUnderCap(int(s.maxLayer.Load())) }

// layerUnderCap returns the layer that s would get with the given cap.
func (s *slot) layerUnderCap(maxLayer int) int {
	return min(s.source.layerSet.Load().selectLayer(int(s.height.Load())), maxLayer)
}

// lowestLayer returns the lowest available layer, or none if no layer is active.
func (s *slot) lowestLayer() int {
	l := s.source.availableLayers()
	if l.desktop { // a congested downlink lowers the frame rate of a screen, not its legibility
		return l.selectLayer(int(s.height.Load()))
	}
	return l.selectLayer(1)
}

// classify returns the stream that in belongs to for this slot, whether it may start a segment, and whether the slot
// needs it. Any audio packet that is not late starts a segment. For video it takes a keyframe of the target or current
// layer.
func (s *slot) classify(in *inbound) (from origin, startsSegment, needed bool) {
	from = in.origin
	if s.kind == room.Audio {
		return from, !in.late, s.admitAudio(in)
	}
	current := s.currentLayer.Load()
	if in.layers&svcPacket == 0 {
		return from, in.keyframe && (from.layer == current || int(from.layer) == s.targetLayer()), true
	}
	from.layer = current
	if in.keyframe {
		from.layer = int32(s.targetLayer())
		return from, from.layer != none, true
	}
	return from, false, in.layers.has(int(current))
}

// fullFrameRate is the frame rate assumed for a camera. Each temporal layer doubles the rate of the layers below it.
const fullFrameRate = 30

// allTemporalLayers is a limit that lets every temporal layer pass.
const allTemporalLayers = 7

// dropsTemporalLayer reports whether in belongs to a temporal layer above the wanted frame rate or the allocated
// bandwidth. The limit changes only at a base-layer frame, because higher layers reference the frames since then.
func (s *slot) dropsTemporalLayer(in *inbound) bool {
	if s.kind != room.Video || in.header.PaddingOnly() {
		return false
	}
	tid := in.video.TID
	if tid == 0 && in.video.Start {
		s.maxTemporal = allTemporalLayers
		if rate := s.maxFrameRate.Load(); rate > 0 || s.droppedTemporal > 0 {
			highest := s.source.layerSet.Load().maxTemporal
			s.maxTemporal = highest
			for full := fullFrameRate; rate > 0 && full > int(rate) && s.maxTemporal > 0; full /= 2 {
				s.maxTemporal--
			}
			s.maxTemporal = min(s.maxTemporal, highest-min(highest, s.droppedTemporal))
		}
	}
	return tid > s.maxTemporal
}

// skipTemporalLayer omits in, a packet of a dropped temporal layer, from the outgoing numbering. Only VP8 also closes
// the gap in the picture IDs, because VP9 names its references by their distance in picture IDs (RFC 9628 4.2).
func (s *slot) skipTemporalLayer(from origin, in *inbound) {
	if in.layers&svcPacket != 0 && !in.late {
		s.skip(in, in.relayExt.Skipped(), true) // by an upstream node
	}
	if s.down.p.settings.formats[in.header.PayloadType].codec == VP8 {
		s.stream.SkipFrame(from, &in.rtp)
	} else {
		s.stream.Skip(from, in.header.Seq)
	}
}

// forwardMask returns the layers whose packets must reach a receiver's slot: the current layer, the target layer, and
// better layers that are inactive. Those can start at any time, and their first packet starts a keyframe.
func (l *layerSet) forwardMask(height, targetLayer, current int) layerMask {
	if l.scalable || l.count == 1 {
		return ^layerMask(0)
	}
	maxLayer := l.maxLayerFor(height)
	set := layerMask(0).with(current).with(targetLayer)
	for i := range l.count {
		if !l.encodings[i].Active && (targetLayer == none || i <= maxLayer && (i > targetLayer || targetLayer > maxLayer)) {
			set = set.with(i)
		}
	}
	return set
}

func (l *layerSet) inactiveBelow(layer int) (set layerMask) {
	for i := range layer {
		if !l.encodings[i].Active {
			set = set.with(i)
		}
	}
	return set
}

// updateForwardMasks decides which layers go to each slot and subscription. It belongs to the control side.
func (s *source) updateForwardMasks(now time.Time) {
	l := s.layerSet.Load()
	if s.steady && s.maskedLayerSet == l {
		return
	}
	s.steady, s.maskedLayerSet = true, l
	list := s.table.Load().targets
	var combined layerMask
	for i, to := range s.targets {
		height, current := int(to.height.Load()), int(to.currentLayer.Load())
		targetLayer := to.targetLayer()
		to.forwardMask = l.forwardMask(height, targetLayer, current)
		if s.owner.isRemote() { // the upstream node may switch down first, starting with the keyframe
			to.forwardMask |= l.inactiveBelow(targetLayer)
		}
		if current != targetLayer {
			s.steady = false
			to.down.p.downlinkIdle.wake()
		}
		if i < s.publishedTargets {
			list[i].setMask(to.forwardMask)
		}
		combined |= to.forwardMask
	}
	for _, sub := range s.subscriptions {
		s.steady = sub.selectLayers(l, now) && s.steady
		combined |= sub.layerMask()
	}
	s.forwardMask.Store(uint32(combined))
}

// forwardLayerNow adds a layer to the slot's mask without waiting for the control side, because the next packet may be
// the keyframe that the slot needs.
func (s *source) forwardLayerNow(to *slot, layer int) {
	set := uint32(layerMask(0).with(layer))
	for list, i := s.table.Load().targets, 0; i < len(list); i++ {
		if list[i].slot == to {
			atomic.OrUint32(&list[i].mask, set)
			s.forwardMask.Or(set)
		}
	}
}
