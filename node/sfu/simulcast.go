package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/allocate"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	inactiveTimeout   = time.Second            // an encoding without packets for so long is not active
	upperLayerTimeout = 500 * time.Millisecond // nor is one without packets for so long, while
	lowerLayerWindow  = 250 * time.Millisecond // a lower one sent within this
	idleTimeout       = 5 * time.Second        // an encoding without packets for so long gives its cache back
	none              = -1

	// maxEncodings bounds the encodings of a source.
	maxEncodings = 8
)

// layerActivity is what a receiver of a video source can get: an encoding, or the spatial layers of a scalable one up to one of them.
type layerActivity struct {
	lastPacket  time.Time // when something of it came
	activeSince instant   // when it became active
	height      int       // 0 not known
}

// layerSet is what is known of the rungs of a video source. It never changes: the source gets another one.
type layerSet struct {
	encodings      [maxEncodings]allocate.Encoding // the lowest first
	count          int
	shed           layerMask // by a link upstream; not active
	maxTemporal    uint8     // highest temporal layer
	scalable       bool      // rungs are spatial layers of the only encoding
	desktop        bool      // senders of a screen choose one encoding themselves
	singleEncoding bool      // another node chooses one, and sends no other
}

// selectLayer returns the encoding for a receiver that wants a height, none when nothing comes.
func (l *layerSet) selectLayer(height int) int {
	all := l.encodings[:l.count]
	return allocate.SelectLayer(all, l.ceiling(height))
}

func (l *layerSet) ceiling(height int) int {
	if l.desktop {
		height = allocate.Unlimited
	}
	return allocate.MaxLayer(l.encodings[:l.count], height)
}

// layerMask is a set of encodings or other rungs: bit i stands for rung i.
type layerMask uint32

func (s layerMask) has(i int) bool { return i != none && s>>i&1 != 0 }

func (s layerMask) with(i int) layerMask {
	if i == none {
		return s
	}
	return s | 1<<i
}

// forwardMask returns the encodings whose packets go to a receiver that wants a height, should get goal and is at the encoding at: that one, the one
// that it should get, and better ones that may begin at any time, since their first packet is that of a key frame.
func (l *layerSet) forwardMask(height, targetLayer, current int) layerMask {
	if l.singleEncoding || l.scalable || l.count == 1 { // it may turn out to be scalable
		return ^layerMask(0)
	}
	ceiling := l.ceiling(height)
	set := layerMask(0).with(current).with(targetLayer)
	for i := range l.count {
		if !l.encodings[i].Active && (targetLayer == none || i <= ceiling && (i > targetLayer || targetLayer > ceiling)) {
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

// svcPacket stands beside the rungs that need a packet of a scalable encoding: all others must know of it too, since it takes a number.
const svcPacket layerMask = 1 << 31

// layersNeeding returns the rungs that need a packet of an encoding.
func (l *layerSet) layersNeeding(from *encodingState, h *packet.Header, v *videoInfo) layerMask {
	if !l.scalable {
		return layerMask(0).with(from.index)
	}
	all := layerMask(1)<<l.count - 1
	switch {
	case h.PaddingOnly():
		return svcPacket | all
	case v.dependency.Offset != 0:
		return svcPacket | all&layerMask(v.dependency.NeededLayers)
	}
	return svcPacket | all&^(1<<v.SID-1)
}

// encodingIndex returns the encoding that a rung is of.
func (l *layerSet) encodingIndex(layer int) int {
	if l.scalable {
		return min(layer, 0)
	}
	return layer
}

// encodingOf returns the encoding that a rung of s is of.
func (s *source) encodingOf(layer int) *encodingState {
	return s.encodings[min(layer, len(s.encodings)-1)]
}

// observePacket takes note of a packet of l, with which a key frame may begin.
func (s *source) observePacket(enc *encodingState, v *videoInfo, key bool, now time.Time) {
	index := enc.index
	switch {
	case len(s.encodings) > 1:
	case key:
		s.setSpatialLayers(&v.Sizes, now)
		index = 0
	case s.spatialLayers > 0:
		index = min(int(v.SID), s.spatialLayers-1)
	}
	if now.Sub(s.activity[index].lastPacket) >= inactiveTimeout {
		s.activity[index].activeSince = instantOf(now)
	}
	s.activity[index].lastPacket = now
	if key && s.spatialLayers == 0 {
		s.activity[index].height = enc.height
	}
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

// setSpatialLayers takes the spatial layers from the beginning of a key frame. All are taken to come; of another node only at first, since it may leave
// out those that nobody wanted here.
func (s *source) setSpatialLayers(sizes *packet.Sizes, now time.Time) {
	fresh := s.spatialLayers != sizes.Layers
	if s.spatialLayers = 0; sizes.Layers > 1 {
		s.spatialLayers = sizes.Layers
	}
	for i := range s.spatialLayers {
		s.activity[i].height = int(sizes.Heights[i])
		if fresh || s.owner.up.ingest.deliversAllLayers() {
			s.activity[i].lastPacket = now
		}
	}
}

// updateLayerSet makes the ladder of s what it is at now.
func (s *source) updateLayerSet(now time.Time) {
	next := layerSet{count: len(s.encodings), maxTemporal: s.maxTemporal, desktop: s.desktop, singleEncoding: s.singleEncoding, shed: s.notice.shed(now)}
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

// layerActive reports whether there is something of a rung to be forwarded.
func (s *source) layerActive(i int, now time.Time) bool {
	last := s.activity[i].lastPacket
	if s.spatialLayers > 0 {
		known := s.encodings[0].structure.Load()
		if known == nil { // VP9: who gets a layer gets all below too, and needs no other when it ends
			return s.encodings[0].active(now)
		} else if !known.HasSpatialLayer(i) {
			return false
		}
	}
	if last.IsZero() || now.Sub(last) >= inactiveTimeout {
		return false
	}
	if s.singleEncoding && s.spatialLayers == 0 {
		return i == s.chosenEncoding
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

// updateForwardMasks says which encodings go to whom. It belongs to the control side.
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
		if s.owner.isRemote() { // the upstream may switch down first, and starts with the keyframe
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

// forwardsAny reports whether anybody must know of a packet that some rungs need.
func (s *source) forwardsAny(layers layerMask) bool {
	taken := layerMask(s.forwardMask.Load())
	return taken&layers != 0 || taken != 0 && layers&svcPacket != 0
}

// forwardsEncoding reports whether anybody gets something of l.
func (s *source) forwardsEncoding(enc *encodingState) bool {
	return len(s.encodings) == 1 && s.forwardMask.Load() != 0 || s.forwardsAny(layerMask(0).with(enc.index))
}
