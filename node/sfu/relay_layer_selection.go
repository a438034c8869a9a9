package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// singleEncoding is the state of a video subscription from a node that receives one encoding at a time (wire version 3
// and below). Such a node treats the encoding with the latest sequence number cycle as the chosen one. The
// subscription's lock guards all fields.
type singleEncoding struct {
	target       int // encoding that the node should get; set by the control side
	current      int // encoding that it gets, or none before the first keyframe
	cycle        uint32
	cycleOffsets [maxEncodings]uint32 // added to each encoding's cycle
}

// filter reports whether a packet of enc is forwarded, and returns its relay header extension.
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

// offsetCycle returns m with the cycle that the other node sees for enc. A nil f leaves m unchanged.
func (f *singleEncoding) offsetCycle(enc *encodingState, m packet.RelayExtension) packet.RelayExtension {
	if f == nil || f.cycleOffsets[enc.index] == 0 {
		return m
	}
	return m.WithCycle(m.Cycle() + f.cycleOffsets[enc.index])
}

// layerMask returns the layers that the subscriber receives.
func (sub *subscription) layerMask() layerMask { return layerMask(sub.forwardMask.Load()) }

// switchOverlap is how long a subscriber keeps receiving its old layers after a switch.
const switchOverlap = time.Second

// selectLayers updates the layers that the subscriber receives. It reports whether they are exactly the wanted ones, so
// that no switch is in progress.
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
		case targetLayer == none && sub.layerMask()&^sub.blocked != 0: // no layer is active at the moment
			set |= sub.layerMask()
		case targetLayer == none:
			set = ^layerMask(0)
		default:
			set = set.with(targetLayer)
		}
	}
	set &= allLayers &^ sub.blocked
	old := sub.layerMask() &^ sub.blocked // a congested link has no bandwidth for an overlap
	sub.forwardMask.Store(uint32(old))
	steady = set == old && current == targetLayer
	if steady {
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

// requestKeyframes requests a keyframe for each layer in needed.
func (sub *subscription) requestKeyframes(l *layerSet, needed layerMask, now time.Time) {
	static := l.isStaticScreen()
	for i := range l.count {
		if needed.has(i) && (l.encodings[i].Active || static) && sub.relay.out != nil {
			sub.source.encodingOf(i).requestKeyframe(sub.switchStart, now, sub.blocked != 0)
		}
	}
}
