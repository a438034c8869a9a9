package sfu

import (
	"slices"
	"time"
)

// A screen with exactly two encodings has a thumbnail layer below the sharp one. Text is not legible in it, so it goes
// only to receivers that ask for a thumbnail.
const (
	thumbnailLayer = 0
	sharpLayer     = 1

	// maxThumbnailHeight is the greatest wanted height that selects the thumbnail layer.
	maxThumbnailHeight = 180
)

// screenLayerTimeouts say for how long the other layer must send alone until a layer counts as stopped. The sharp one
// pauses for seconds after a large frame.
var screenLayerTimeouts = [...]time.Duration{thumbnailLayer: 2 * time.Second, sharpLayer: 5 * time.Second}

func (s *source) hasThumbnail() bool {
	return s.desktop && len(s.encodings) == len(screenLayerTimeouts) && s.spatialLayers == 0
}

// wantsThumbnail reports whether any receiver wants the thumbnail layer.
func (s *source) wantsThumbnail() bool {
	return len(s.heights) > 0 && slices.Min(s.heights) <= maxThumbnailHeight && s.layerSet.Load().thumbnail
}

// observeScreenPacket counts the time in which only this layer sends. A pause of the whole screen counts as a short one.
// It precedes the update of the layer's last packet.
func (s *source) observeScreenPacket(layer int, now time.Time) {
	own, other := &s.activity[layer], &s.activity[sharpLayer-layer]
	own.missed = 0
	other.missed += min(now.Sub(later(own.lastPacket, other.lastPacket)), inactiveTimeout)
}

// screenLayerActive lets both layers become active with the first packet after a pause. Otherwise everybody would get
// the thumbnail whenever a slide changes, because its frame arrives first.
func (s *source) screenLayerActive(layer int, now time.Time) bool {
	own, other := &s.activity[layer], &s.activity[sharpLayer-layer]
	return !own.lastPacket.IsZero() && own.missed < screenLayerTimeouts[layer] && now.Sub(later(own.lastPacket, other.lastPacket)) < inactiveTimeout
}

// sharpRequest is the state of a slot's request for the sharp layer of a still screen.
type sharpRequest uint8

const (
	sharpUnasked sharpRequest = iota
	sharpAsked
	sharpAnswered
)

// needsSharpKeyframe reports whether the slot has the thumbnail layer of a still screen although it wants the sharp one.
// It asks once, because the sender may have no sharp layer.
func (s *slot) needsSharpKeyframe(still bool) bool {
	switch {
	case s.currentLayer.Load() != thumbnailLayer || s.height.Load() <= maxThumbnailHeight || !s.source.layerSet.Load().thumbnail:
		s.sharpRequest = sharpUnasked
	case still && s.sharpRequest == sharpUnasked:
		s.sharpRequest = sharpAsked
	case !still && s.sharpRequest == sharpAsked:
		s.sharpRequest = sharpAnswered
	}
	return s.sharpRequest == sharpAsked
}

// SetSharpScreens sets whether the subscriber gets the sharp layer of screens, whichever heights it asks for.
func (rl *Relay) SetSharpScreens(on bool) { rl.sharpScreens.Store(on) }

// effectiveHeight returns the height of s that the subscriber needs if it asks for h.
func (sub *subscription) effectiveHeight(s *source, h int) int {
	if sub.relay.sharpScreens.Load() && s.layerSet.Load().thumbnail {
		return max(h, maxThumbnailHeight+1)
	}
	return h
}
