package sfu

import (
	"cmp"
	"math/bits"
	"time"
)

// layerMask returns the layers that the subscriber receives.
func (sub *subscription) layerMask() layerMask { return layerMask(sub.forwardMask.Load()) }

// switchOverlap is how long a subscriber keeps receiving its old layers after a switch.
const switchOverlap = time.Second

// selectLayers updates the layers that the subscriber receives. It reports whether they are exactly the wanted ones, so
// that no switch is in progress.
func (sub *subscription) selectLayers(full *layerSet, now time.Time) (steady bool) {
	visible := sub.visibleLayers(*full)
	allowed := visible.without(sub.blocked)
	l := &allowed
	var set layerMask
	for _, h := range sub.heights {
		switch targetLayer := l.selectLayer(h); {
		case full.thumbnail && l.isStaticScreen(): // adding the other layer at each pause would cost a keyframe each time
			set |= cmp.Or(sub.layerMask(), layerMask(0).with(sharpLayer)).with(l.maxLayerFor(h))
		case !l.scalable:
			set |= l.forwardMask(h, targetLayer, none)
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
	if set == old {
		sub.switchStart = time.Time{}
		return true
	}
	if sub.switchStart.IsZero() {
		sub.switchStart = now
	}
	if now.Sub(sub.switchStart) < switchOverlap || sub.awaitsKeyframes(l, set, now) {
		sub.forwardMask.Store(uint32(set | old))
	} else {
		sub.forwardMask.Store(uint32(set))
	}
	added := set &^ old
	if l.isStaticScreen() { // lower layers join at every pause, and a keyframe for them would end it
		added &^= 1<<bits.Len32(uint32(old)) - 1
	}
	sub.requestKeyframes(l, added, now)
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
