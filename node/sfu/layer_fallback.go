package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/allocate"
)

// fallbackTimeout is how long lower layers may take to arrive before the sender is taken not to send them.
const fallbackTimeout = 1500 * time.Millisecond

// fallback is the subscription to the lower layers of a remote source. It belongs to the control side.
type fallback struct {
	needed bool
	since  instant
	layers *layerSet // that the heights were taken from
}

// wantLowerLayers subscribes to all layers below a height, so that a congested downlink or link can choose as it would from a local source.
func (s *source) wantLowerLayers(height int) {
	if !s.owner.isRemote() {
		return
	}
	l := s.layerSet.Load()
	s.fallback.needed, s.fallback.layers = true, l
	for i := range l.ceiling(height) {
		s.wantHeight(min(l.height(i), height))
	}
}

// tickFallback updates s.lowerOnRequest and reports whether the subscribed heights may be out of date.
func (s *source) tickFallback(now time.Time) (stale bool) {
	f := &s.fallback
	if !f.needed || f.since == 0 {
		f.since = instantOf(now)
	}
	l := s.layerSet.Load()
	s.lowerOnRequest.Store(s.owner.isRemote() && !l.desktop && (l.singleEncoding || f.since.age(now) < fallbackTimeout))
	return f.needed && f.layers != l
}

// availableLayers returns the ladder of s with the layers that can be had, whether or not they are subscribed to.
func (s *source) availableLayers() layerSet {
	l := *s.layerSet.Load()
	if s.lowerOnRequest.Load() {
		for i := range l.selectLayer(allocate.Unlimited) {
			l.encodings[i].Active = true
		}
	}
	return l
}

// height returns the height of a layer. One that does not arrive is taken to have half that of the next, which encoders round.
func (l *layerSet) height(layer int) int {
	for i := layer; i < l.count; i++ {
		e := l.encodings[i]
		if e.Height > 0 && (e.Active || l.scalable) {
			return (e.Height-1)>>(i-layer) + 1
		}
	}
	if h := l.encodings[layer].Height; h > 0 {
		return h
	}
	return allocate.NominalHeight(layer, l.count)
}

// typicalBitrate returns what a layer of that height usually takes.
func (l *layerSet) typicalBitrate(layer int) int {
	h := l.height(layer)
	return h * h * 7 / 2
}

// bitrate returns how many bits a second a video layer takes: as measured, or else as is usual.
func (s *source) bitrate(layer int) int {
	if bits := int(s.bitrates[layer].Load()); bits > 0 {
		return bits
	}
	return s.layerSet.Load().typicalBitrate(layer)
}

// subscribe notes the heights that the slot needs of its source, which its receiver wants in the height given.
func (s *slot) subscribe(height int) {
	l, maxLayer := s.source.layerSet.Load(), int(s.maxLayer.Load())
	switch {
	case maxLayer == maxEncodings:
	case !l.singleEncoding:
		s.source.wantLowerLayers(height)
	case maxLayer < l.ceiling(height): // the upstream sends the greatest height only
		height = min(height, l.height(max(maxLayer, 0)))
	}
	s.source.wantHeight(height)
}
