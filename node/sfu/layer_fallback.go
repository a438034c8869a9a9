package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/allocate"
)

// fallbackTimeout is how long to wait for lower layers before assuming that the sender does not produce them.
const fallbackTimeout = 1500 * time.Millisecond

// fallback is the subscription to the lower layers of a remote source. It belongs to the control side.
type fallback struct {
	needed bool
	since  instant
	layers *layerSet // the layer set that the heights were derived from
}

// wantLowerLayers subscribes to all layers below a height, so that a congested downlink or link has the same choice as
// with a local source.
func (s *source) wantLowerLayers(height int) {
	l := s.layerSet.Load()
	if !s.owner.isRemote() || l.thumbnail {
		return
	}
	s.fallback.needed, s.fallback.layers = true, l
	for i := range l.maxLayerFor(height) {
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
	s.lowerOnRequest.Store(s.owner.isRemote() && !l.desktop && f.since.age(now) < fallbackTimeout)
	return f.needed && f.layers != l
}

// availableLayers returns the layer set of s with every obtainable layer marked active, whether or not it is subscribed
// to.
func (s *source) availableLayers() layerSet {
	l := *s.layerSet.Load()
	if s.lowerOnRequest.Load() {
		for i := range l.selectLayer(allocate.Unlimited) {
			l.encodings[i].Active = true
		}
	}
	return l
}

// height returns the height of a layer. A layer that does not arrive is assumed to be half as high as the next one,
// rounded up because encoders round.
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

// subscribe records the heights that the slot needs from its source, given the height that its receiver wants.
func (s *slot) subscribe(height int) {
	if s.maxLayer.Load() != maxEncodings {
		s.source.wantLowerLayers(height)
	}
	s.source.wantHeight(height)
}
