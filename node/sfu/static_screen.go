package sfu

import "time"

// staticEncodings returns the encodings that a screen share sent last before it stopped changing, or all of them if it
// has sent nothing to this node. The result is empty for a camera and for a screen that is sending. The caller holds
// the owner's up.mu.
func (s *source) staticEncodings(now time.Time) (set layerMask) {
	if !s.desktop {
		return 0
	}
	var newest time.Time
	for i := range s.activity {
		newest = later(newest, s.activity[i].lastPacket)
	}
	starting := newest.IsZero() && !s.owner.isRemote() && now.Sub(s.createdAt) < inactiveTimeout
	if starting || now.Sub(newest) < inactiveTimeout {
		return 0
	}
	if s.spatialLayers > 0 {
		return set.with(0)
	}
	for _, enc := range s.encodings {
		if newest.Sub(s.activity[enc.index].lastPacket) < inactiveTimeout {
			set = set.with(enc.index)
		}
	}
	return set
}

// isStaticScreen reports whether the source is a screen share with no active layer.
func (l *layerSet) isStaticScreen() bool { return l.desktop && l.selectLayer(1) == none }

// staticScreenLayer returns the layer to request a keyframe of if the slot's source is a static screen, otherwise none.
func (s *slot) staticScreenLayer() int {
	l := s.source.layerSet.Load()
	if !l.isStaticScreen() || s.maxLayer.Load() == none {
		return none
	}
	layer := l.count - 1
	for l.shed.has(layer) {
		layer--
	}
	return layer
}
