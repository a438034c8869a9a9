package sfu

import (
	"time"
)

// The layout of a video source is either simulcast, with one layer per encoding, or SVC, with spatial layers on the
// first encoding. Keyframes decide it, because clients signal the same SSRCs for both and change between them without
// signaling. The owner's up.mu guards the state in this file.

// observeKeyframeLayout takes the layout from the first packet of a keyframe of enc.
func (s *source) observeKeyframeLayout(enc *encodingState, v *videoInfo, now time.Time) {
	newCodec := enc.keyframeCodec != enc.codec && s.hadOtherCodec(enc.codec)
	enc.keyframeCodec, enc.keyframeLayers = enc.codec, v.Layers
	if newCodec {
		s.maxTemporal = 0
	}
	spatialLayers := 0
	heights := [maxEncodings]int{}
	if enc.index == 0 && v.Layers > 1 && !s.sendsUpperEncodings(enc.codec, now) {
		spatialLayers = v.Layers
		for i := range spatialLayers {
			heights[i] = int(v.Heights[i])
		}
	} else {
		heights[enc.index] = enc.height
	}
	changed := newCodec || spatialLayers != s.spatialLayers
	if changed {
		s.changeLayout(enc, spatialLayers, &heights, now)
	}
	if spatialLayers == 0 {
		s.activity[enc.index].height = enc.height
	}
	for i := range spatialLayers {
		s.activity[i].height = heights[i]
		// An upstream node omits the layers that are not subscribed to. Of a screen, that is never the highest.
		if changed || s.desktop || s.owner.up.ingest.deliversAllLayers() {
			s.activity[i].lastPacket = now
		}
	}
}

// observeDeltaLayout handles a packet that starts no keyframe but may show that the layout is out of date.
func (s *source) observeDeltaLayout(enc *encodingState, v *videoInfo, now time.Time) {
	if v.Layers > max(enc.keyframeLayers, 1) { // VP9 with full SVC adds layers without a keyframe
		enc.keyframePending = true
	}
	if s.spatialLayers > 0 && enc.index > 0 && now.Sub(s.encodings[0].lastPacket) > upperLayerTimeout {
		s.changeLayout(enc, 0, &[maxEncodings]int{}, now) // the keyframe that ended SVC did not get here
		s.updateLayerSet(now)
	}
}

// hadOtherCodec reports whether the last keyframe of any encoding was of a codec other than c.
func (s *source) hadOtherCodec(c Codec) bool {
	for _, enc := range s.encodings {
		if enc.keyframeCodec != 0 && enc.keyframeCodec != c {
			return true
		}
	}
	return false
}

// sendsUpperEncodings reports whether any encoding but the first is being sent in codec c.
func (s *source) sendsUpperEncodings(c Codec, now time.Time) bool {
	for _, enc := range s.encodings[1:] {
		if enc.codec == c && now.Sub(enc.lastPacket) <= upperLayerTimeout {
			return true
		}
	}
	return false
}

// changeLayout starts the layout that a packet of enc has shown, with the heights that are known of it. The old layers
// end at once, so that receivers switch at the keyframes of the new ones instead of waiting for a timeout.
func (s *source) changeLayout(enc *encodingState, spatialLayers int, heights *[maxEncodings]int, now time.Time) {
	staysSimulcast := s.spatialLayers == 0 && spatialLayers == 0
	for i := range s.activity {
		if staysSimulcast && i != enc.index && i < len(s.encodings) && s.encodings[i].codec == enc.codec {
			continue // it has changed to the new codec already
		}
		if heights[i] != s.activity[i].height {
			s.bitrates[i].Store(0)
		}
		s.activity[i], s.octets[i] = layerActivity{activeSince: instantOf(now), height: heights[i]}, 0
	}
	if s.spatialLayers > 0 && enc.index > 0 {
		s.encodings[0].restart() // receivers of a spatial layer cannot continue with the whole encoding
	}
	s.spatialLayers = spatialLayers
	s.layoutChanges++
	s.forwardAllToSlots()
	for _, sub := range s.table.Load().subscriptions {
		withLock(&sub.mu, func() { sub.forwardMask.Or(uint32(allLayers &^ sub.blocked)) })
		s.forwardMask.Or(uint32(sub.layerMask()))
	}
}

// forwardAllToSlots passes every layer to the slots until the control side updates their forward masks, because the
// keyframe that they need may arrive before that.
func (s *source) forwardAllToSlots() {
	targets := s.table.Load().targets
	for i := range targets {
		targets[i].setMask(^layerMask(0))
		s.forwardMask.Store(^uint32(0))
	}
}

// visibleLayers returns l as the subscriber sees it.
func (sub *subscription) visibleLayers(l layerSet) layerSet {
	l.thumbnail = l.thumbnail && !sub.relay.sharpScreens.Load()
	return l
}
