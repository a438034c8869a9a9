package sfu

import "time"

// staticEncodings returns the encodings that a screen sent last before it stopped changing, all when it has sent nothing here. A camera has none,
// and neither has a screen that is sending. It is called under the owner's up.mu.
func (s *source) staticEncodings(now time.Time) (set layerMask) {
	if !s.desktop {
		return 0
	}
	var newest time.Time
	for _, enc := range s.encodings {
		newest = later(newest, s.activity[enc.index].lastPacket)
	}
	starting := newest.IsZero() && !s.owner.isRemote() && now.Sub(s.createdAt) < inactiveTimeout
	if starting || now.Sub(newest) < inactiveTimeout {
		return 0
	}
	for _, enc := range s.encodings {
		if newest.Sub(s.activity[enc.index].lastPacket) < inactiveTimeout {
			set = set.with(enc.index)
		}
	}
	return set
}

// isStaticScreen reports whether the ladder is that of a screen of which nothing arrives.
func (l *layerSet) isStaticScreen() bool { return l.desktop && l.selectLayer(1) == none }

// staticScreenLayer returns the rung to request a keyframe of when the source of s is a still screen, else none.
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
