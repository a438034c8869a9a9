package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// follower is what a node of before encodings were forwarded each by itself (wire version 3 and below) is sent of a video source: one
// encoding at a time. Such a node takes the encoding for chosen whose numbers are in the latest cycle.
type follower struct {
	goal  int // encoding that it should get; set by the control side under the lock of the pull, as all here
	at    int // that it gets, none when nothing came
	cycle uint32
	lifts [mostEncodings]uint32 // what is added to the cycles of an encoding
}

// pass returns the mark that a packet of l goes on with, if it does.
func (f *follower) pass(l *layer, m packet.RelayExtension) (packet.RelayExtension, bool) {
	if l.index != f.at {
		if !m.Keyframe() || l.index != f.goal {
			return m, false
		}
		if f.at != none && !after(m.Cycle()+f.lifts[l.index], f.cycle) {
			f.lifts[l.index] = f.cycle + 1 - m.Cycle()
		}
		f.at = l.index
	}
	m = f.lift(l, m)
	if after(m.Cycle(), f.cycle) {
		f.cycle = m.Cycle()
	}
	return m, true
}

// lift returns the mark that a packet of l has for the other node, which may be one that needs nothing of this.
func (f *follower) lift(l *layer, m packet.RelayExtension) packet.RelayExtension {
	if f == nil || f.lifts[l.index] == 0 {
		return m
	}
	return m.WithCycle(m.Cycle() + f.lifts[l.index])
}

// takes returns the encodings that the other node gets.
func (p *pull) takes() encodingSet { return encodingSet(p.taken.Load()) }

// changeTime is how long a node that is to get other encodings gets the ones of before too.
const changeTime = time.Second

// offer says which encodings the other node gets. It reports whether that is all and only what it should.
func (p *pull) offer(full *ladder, now time.Time) (steady bool) {
	allowed := full.without(p.blocked)
	l := &allowed
	var set encodingSet
	at, goal := none, none
	if f := p.follows; f != nil {
		goal = l.encoding(l.rung(p.heights[0]))
		withLock(&p.mu, func() {
			f.goal = goal
			at = f.at
		})
	}
	for _, h := range p.heights {
		switch goal := l.rung(h); {
		case !l.scalable:
			set |= l.offer(h, goal, at)
		case goal == none && p.takes()&^p.blocked != 0: // nothing comes just now
			set |= p.takes()
		case goal == none:
			set = ^encodingSet(0)
		default:
			set = set.with(goal)
		}
	}
	set &= allLayers &^ p.blocked
	old := p.takes() &^ p.blocked // a congested link has no room for an overlap
	p.taken.Store(uint32(old))
	if steady = set == old && at == goal; steady {
		p.changed = time.Time{}
		return true
	}
	if p.changed.IsZero() {
		p.changed = now
	}
	if now.Sub(p.changed) < changeTime {
		p.taken.Store(uint32(set | old))
	} else {
		p.taken.Store(uint32(set))
	}
	p.refill(l, set&^old, now)
	if at != goal && goal != none {
		p.refill(l, encodingSet(0).with(goal), now)
	}
	return false
}

// refill asks for key frames of encodings that the other node needs them of.
func (p *pull) refill(l *ladder, needed encodingSet, now time.Time) {
	still := l.still()
	for i := range l.count {
		if needed.has(i) && (l.encodings[i].Active || still) && p.relay.out != nil {
			p.source.layer(i).requestKeyframe(p.changed, now, p.blocked != 0)
		}
	}
}
