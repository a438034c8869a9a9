package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/allocate"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	// A layer is inactive after inactiveTimeout without packets, or already after upperLayerTimeout if a lower layer
	// has sent within lowerLayerWindow.
	inactiveTimeout   = time.Second
	upperLayerTimeout = 500 * time.Millisecond
	lowerLayerWindow  = 250 * time.Millisecond

	// idleTimeout is the time without packets after which an encoding frees its cache and is left out of reports.
	idleTimeout = 5 * time.Second

	// none means no layer, encoding or height.
	none = allocate.NoLayer

	// maxEncodings bounds the encodings of a source.
	maxEncodings = allocate.MaxLayers
)

// layerActivity tracks one layer of a video source. A layer is a simulcast encoding, or a spatial layer of an SVC
// stream together with the layers it depends on.
type layerActivity struct {
	lastPacket  time.Time
	activeSince instant
	height      int           // 0 if unknown
	missed      time.Duration // for how long a screen has sent only its other layer
}

// layerSet is an immutable snapshot of the layers of a video source. The source replaces it on every change.
type layerSet struct {
	encodings     [maxEncodings]allocate.Encoding // lowest first
	count         int
	shed          layerMask // shed by an upstream link, and so inactive
	maxTemporal   uint8     // highest temporal layer
	layoutChanges uint8     // makes each new layout a new layer set, so that the forward masks are updated
	scalable      bool      // SVC: the layers are spatial layers of the first encoding
	desktop       bool      // screen share: the sender chooses the encoding itself
	thumbnail     bool      // the screen's lower layer is for thumbnails
}

// layerMask is a set of layers, with bit i for layer i.
type layerMask uint32

func (s layerMask) has(i int) bool { return i != none && s>>i&1 != 0 }

func (s layerMask) with(i int) layerMask {
	if i == none {
		return s
	}
	return s | 1<<i
}

// svcPacket is set in the layer mask of an SVC packet. Receivers that do not need the packet must still see it, because
// it uses up a sequence number.
const svcPacket layerMask = 1 << 31

// layersNeeding returns the layers that need a packet of the given encoding.
func (l *layerSet) layersNeeding(from *encodingState, h *packet.Header, v *videoInfo) layerMask {
	if !l.scalable {
		return layerMask(0).with(from.index)
	}
	all := layerMask(1)<<l.count - 1
	switch {
	case from.index > 0:
		return 0
	case h.PaddingOnly():
		return svcPacket | all
	case v.dependency.Offset != 0:
		return svcPacket | all&layerMask(v.dependency.NeededLayers)
	}
	return svcPacket | all&^(1<<v.SID-1)
}

// encodingIndex returns the index of the encoding that carries a layer.
func (l *layerSet) encodingIndex(layer int) int {
	if l.scalable {
		return min(layer, 0)
	}
	return layer
}

// encodingOf returns the encoding that carries a layer.
func (s *source) encodingOf(layer int) *encodingState {
	return s.encodings[min(s.layerSet.Load().encodingIndex(layer), len(s.encodings)-1)]
}

// observePacket updates layer activity with a packet of enc. key is true if the packet starts a keyframe.
func (s *source) observePacket(enc *encodingState, v *videoInfo, key bool, now time.Time) {
	if key {
		s.observeKeyframeLayout(enc, v, now)
	} else {
		s.observeDeltaLayout(enc, v, now)
	}
	index := enc.index
	if s.spatialLayers > 0 {
		if index > 0 {
			return // a late packet of the previous layout
		}
		index = min(int(v.SID), s.spatialLayers-1)
	}
	if now.Sub(s.activity[index].lastPacket) >= inactiveTimeout {
		s.activity[index].activeSince = instantOf(now)
	}
	if s.hasThumbnail() {
		s.observeScreenPacket(index, now)
	}
	s.activity[index].lastPacket = now
	changed := false
	if active := v.dependency.ActiveLayers; active != 0 {
		for i := range s.spatialLayers {
			if active>>i&1 == 0 && !s.activity[i].lastPacket.IsZero() {
				s.activity[i].lastPacket, changed = time.Time{}, true
			}
		}
	}
	if v.TID > s.maxTemporal {
		s.maxTemporal, changed = v.TID, true
	}
	if key || changed || !s.layerSet.Load().encodings[index].Active {
		s.updateLayerSet(now)
	}
}

// updateLayerSet publishes a new layer set if anything has changed.
func (s *source) updateLayerSet(now time.Time) {
	next := layerSet{
		count: len(s.encodings), shed: s.notice.shed(now), maxTemporal: s.maxTemporal, layoutChanges: s.layoutChanges,
		desktop: s.desktop, thumbnail: s.hasThumbnail(),
	}
	if s.spatialLayers > 0 {
		next.count, next.scalable = s.spatialLayers, true
	}
	for i := range next.count {
		next.encodings[i] = allocate.Encoding{Height: s.activity[i].height, Active: !next.shed.has(i) && s.layerActive(i, now)}
	}
	if *s.layerSet.Load() != next {
		stored := next
		s.layerSet.Store(&stored)
	}
}

// layerActive reports whether layer i has packets to forward.
func (s *source) layerActive(i int, now time.Time) bool {
	if s.hasThumbnail() {
		return s.screenLayerActive(i, now)
	}
	last := s.activity[i].lastPacket
	if s.spatialLayers > 0 {
		known := s.encodings[0].structure.Load()
		if known == nil { // VP9: a layer includes all lower ones, so its receivers need no switch when it stops
			return s.encodings[0].active(now)
		} else if !known.HasSpatialLayer(i) {
			return false
		}
	}
	if last.IsZero() || now.Sub(last) >= inactiveTimeout {
		return false
	}
	if now.Sub(last) <= upperLayerTimeout {
		return true
	}
	for _, lower := range s.activity[:i] {
		if now.Sub(lower.lastPacket) <= lowerLayerWindow {
			return false
		}
	}
	return true
}

func (enc *encodingState) active(now time.Time) bool {
	return !enc.lastPacket.IsZero() && now.Sub(enc.lastPacket) < inactiveTimeout
}

// forwardsAny reports whether any receiver must see a packet with the given layer mask.
func (s *source) forwardsAny(layers layerMask) bool {
	mask := layerMask(s.forwardMask.Load())
	return mask&layers != 0 || mask != 0 && layers&svcPacket != 0
}

// forwardsEncoding reports whether any receiver gets packets of enc. The caller holds the owner's up.mu.
func (s *source) forwardsEncoding(enc *encodingState) bool {
	if len(s.encodings) == 1 || s.spatialLayers > 0 {
		return enc.index == 0 && s.forwardMask.Load() != 0
	}
	return s.forwardsAny(layerMask(0).with(enc.index))
}
