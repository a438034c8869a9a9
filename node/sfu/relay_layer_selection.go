package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// singleEncoding is what a node of before encodings were forwarded each by itself (wire version 3 and below) is sent of a video source: one
// encoding at a time. Such a node takes the encoding for chosen whose numbers are in the latest cycle.
type singleEncoding struct {
	target       int // encoding that it should get; set by the control side under the lock of the pull, as all here
	current      int // that it gets, none when nothing came
	cycle        uint32
	cycleOffsets [maxEncodings]uint32 // what is added to the cycles of an encoding
}

// filter returns the mark that a packet of l goes on with, if it does.
func (f *singleEncoding) filter(enc *encodingState, m packet.RelayExtension) (packet.RelayExtension, bool) {
	if enc.index != f.current {
		if !m.Keyframe() || enc.index != f.target {
			return m, false
		}
		if f.current != none && !cycleAfter(m.Cycle()+f.cycleOffsets[enc.index], f.cycle) {
			f.cycleOffsets[enc.index] = f.cycle + 1 - m.Cycle()
		}
		f.current = enc.index
	}
	m = f.offsetCycle(enc, m)
	if cycleAfter(m.Cycle(), f.cycle) {
		f.cycle = m.Cycle()
	}
	return m, true
}

// offsetCycle returns the mark that a packet of l has for the other node, which may be one that needs nothing of this.
func (f *singleEncoding) offsetCycle(enc *encodingState, m packet.RelayExtension) packet.RelayExtension {
	if f == nil || f.cycleOffsets[enc.index] == 0 {
		return m
	}
	return m.WithCycle(m.Cycle() + f.cycleOffsets[enc.index])
}

// layerMask returns the encodings that the other node gets.
func (sub *subscription) layerMask() layerMask { return layerMask(sub.forwardMask.Load()) }

// switchOverlap is how long a node that is to get other encodings gets the ones of before too.
const switchOverlap = time.Second

// selectLayers says which encodings the other node gets. It reports whether that is all and only what it should.
func (sub *subscription) selectLayers(full *layerSet, now time.Time) (steady bool) {
	allowed := full.without(sub.blocked)
	l := &allowed
	var set layerMask
	current, targetLayer := none, none
	if f := sub.single; f != nil {
		targetLayer = l.encodingIndex(l.selectLayer(sub.heights[0]))
		withLock(&sub.mu, func() {
			f.target = targetLayer
			current = f.current
		})
	}
	for _, h := range sub.heights {
		switch targetLayer := l.selectLayer(h); {
		case !l.scalable:
			set |= l.forwardMask(h, targetLayer, current)
		case targetLayer == none && sub.layerMask()&^sub.blocked != 0: // nothing comes just now
			set |= sub.layerMask()
		case targetLayer == none:
			set = ^layerMask(0)
		default:
			set = set.with(targetLayer)
		}
	}
	set &= allLayers &^ sub.blocked
	old := sub.layerMask() &^ sub.blocked // a congested link has no room for an overlap
	sub.forwardMask.Store(uint32(old))
	if steady = set == old && current == targetLayer; steady {
		sub.switchStart = time.Time{}
		return true
	}
	if sub.switchStart.IsZero() {
		sub.switchStart = now
	}
	if now.Sub(sub.switchStart) < switchOverlap {
		sub.forwardMask.Store(uint32(set | old))
	} else {
		sub.forwardMask.Store(uint32(set))
	}
	sub.requestKeyframes(l, set&^old, now)
	if current != targetLayer && targetLayer != none {
		sub.requestKeyframes(l, layerMask(0).with(targetLayer), now)
	}
	return false
}

// requestKeyframes asks for key frames of encodings that the other node needs them of.
func (sub *subscription) requestKeyframes(l *layerSet, needed layerMask, now time.Time) {
	static := l.isStaticScreen()
	for i := range l.count {
		if needed.has(i) && (l.encodings[i].Active || static) && sub.relay.out != nil {
			sub.source.encodingOf(i).requestKeyframe(sub.switchStart, now, sub.blocked != 0)
		}
	}
}
