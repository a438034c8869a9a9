package sfu

import (
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/allocate"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

const (
	active = time.Second            // an encoding without packets for so long is not active
	silent = 500 * time.Millisecond // nor is one without packets for so long, while
	alive  = 250 * time.Millisecond // a lower one sent within this
	idle   = 5 * time.Second        // an encoding without packets for so long gives its cache back
	none   = -1

	// mostEncodings bounds the encodings of a source.
	mostEncodings = 8
)

// rung is what a receiver of a video source can get: an encoding, or the spatial layers of a scalable one up to one of them.
type rung struct {
	last   time.Time // when something of it came
	began  stamp     // when it became active
	height int       // 0 not known
}

// ladder is what is known of the rungs of a video source. It never changes: the source gets another one.
type ladder struct {
	encodings [mostEncodings]allocate.Encoding // the lowest first
	count     int
	shed      encodingSet // by a link upstream; not active
	temporal  uint8       // highest temporal layer
	scalable  bool        // rungs are spatial layers of the only encoding
	desktop   bool        // senders of a screen choose one encoding themselves
	single    bool        // another node chooses one, and sends no other
}

// rung returns the encoding for a receiver that wants a height, none when nothing comes.
func (l *ladder) rung(height int) int {
	all := l.encodings[:l.count]
	return allocate.SelectLayer(all, l.ceiling(height))
}

func (l *ladder) ceiling(height int) int {
	if l.desktop {
		height = allocate.Unlimited
	}
	return allocate.MaxLayer(l.encodings[:l.count], height)
}

// encodingSet is a set of encodings or other rungs: bit i stands for rung i.
type encodingSet uint32

func (s encodingSet) has(i int) bool { return i != none && s>>i&1 != 0 }

func (s encodingSet) with(i int) encodingSet {
	if i == none {
		return s
	}
	return s | 1<<i
}

// offer returns the encodings whose packets go to a receiver that wants a height, should get goal and is at the encoding at: that one, the one
// that it should get, and better ones that may begin at any time, since their first packet is that of a key frame.
func (l *ladder) offer(height, goal, at int) encodingSet {
	if l.single || l.scalable || l.count == 1 { // it may turn out to be scalable
		return ^encodingSet(0)
	}
	ceiling := l.ceiling(height)
	set := encodingSet(0).with(at).with(goal)
	for i := range l.count {
		if !l.encodings[i].Active && (goal == none || i <= ceiling && (i > goal || goal > ceiling)) {
			set = set.with(i)
		}
	}
	return set
}

func (l *ladder) inactiveBelow(layer int) (set encodingSet) {
	for i := range layer {
		if !l.encodings[i].Active {
			set = set.with(i)
		}
	}
	return set
}

// numbered stands beside the rungs that need a packet of a scalable encoding: all others must know of it too, since it takes a number.
const numbered encodingSet = 1 << 31

// needs returns the rungs that need a packet of an encoding.
func (l *ladder) needs(from *layer, h *packet.Header, p *picture) encodingSet {
	if !l.scalable {
		return encodingSet(0).with(from.index)
	}
	all := encodingSet(1)<<l.count - 1
	switch {
	case h.PaddingOnly():
		return numbered | all
	case p.dependency.Offset != 0:
		return numbered | all&encodingSet(p.dependency.NeededLayers)
	}
	return numbered | all&^(1<<p.SID-1)
}

// encoding returns the encoding that a rung is of.
func (l *ladder) encoding(rung int) int {
	if l.scalable {
		return min(rung, 0)
	}
	return rung
}

// layer returns the encoding that a rung of s is of.
func (s *source) layer(rung int) *layer { return s.layers[min(rung, len(s.layers)-1)] }

// step takes note of a packet of l, with which a key frame may begin.
func (s *source) step(l *layer, p *picture, key bool, now time.Time) {
	at := l.index
	switch {
	case len(s.layers) > 1:
	case key:
		s.scale(&p.Sizes, now)
		at = 0
	case s.spatial > 0:
		at = min(int(p.SID), s.spatial-1)
	}
	if now.Sub(s.rungs[at].last) >= active {
		s.rungs[at].began = stampOf(now)
	}
	s.rungs[at].last = now
	if key && s.spatial == 0 {
		s.rungs[at].height = l.height
	}
	changes := false
	if active := p.dependency.ActiveLayers; active != 0 {
		for i := range s.spatial {
			if active>>i&1 == 0 && !s.rungs[i].last.IsZero() {
				s.rungs[i].last, changes = time.Time{}, true
			}
		}
	}
	if p.TID > s.temporal {
		s.temporal, changes = p.TID, true
	}
	if key || changes || !s.ladder.Load().encodings[at].Active {
		s.climb(now)
	}
}

// scale takes the spatial layers from the beginning of a key frame. All are taken to come; of another node only at first, since it may leave
// out those that nobody wanted here.
func (s *source) scale(sizes *packet.Sizes, now time.Time) {
	fresh := s.spatial != sizes.Layers
	if s.spatial = 0; sizes.Layers > 1 {
		s.spatial = sizes.Layers
	}
	for i := range s.spatial {
		s.rungs[i].height = int(sizes.Heights[i])
		if fresh || s.owner.up.from.whole() {
			s.rungs[i].last = now
		}
	}
}

// climb makes the ladder of s what it is at now.
func (s *source) climb(now time.Time) {
	next := ladder{count: len(s.layers), temporal: s.temporal, desktop: s.desktop, single: s.single, shed: s.notice.shed(now)}
	if s.spatial > 0 {
		next.count, next.scalable = s.spatial, true
	}
	for i := range next.count {
		next.encodings[i] = allocate.Encoding{Height: s.rungs[i].height, Active: !next.shed.has(i) && s.comes(i, now)}
	}
	if *s.ladder.Load() != next {
		kept := next
		s.ladder.Store(&kept)
	}
}

// comes reports whether there is something of a rung to be forwarded.
func (s *source) comes(i int, now time.Time) bool {
	last := s.rungs[i].last
	if s.spatial > 0 {
		known := s.layers[0].structure.Load()
		if known == nil { // VP9: who gets a layer gets all below too, and needs no other when it ends
			return s.layers[0].active(now)
		} else if !known.HasSpatialLayer(i) {
			return false
		}
	}
	if last.IsZero() || now.Sub(last) >= active {
		return false
	}
	if s.single && s.spatial == 0 {
		return i == s.chosen
	}
	if now.Sub(last) <= silent {
		return true
	}
	for _, lower := range s.rungs[:i] {
		if now.Sub(lower.last) <= alive {
			return false
		}
	}
	return true
}

func (l *layer) active(now time.Time) bool { return !l.last.IsZero() && now.Sub(l.last) < active }

// offer says which encodings go to whom. It belongs to the control side.
func (s *source) offer(now time.Time) {
	l := s.ladder.Load()
	if s.steady && s.offered == l {
		return
	}
	s.steady, s.offered = true, l
	list := s.table.Load().targets
	var taken encodingSet
	for i, to := range s.targets {
		height, at := int(to.height.Load()), int(to.at.Load())
		goal := to.aim()
		to.takes = l.offer(height, goal, at)
		if s.owner.away() { // the upstream may switch down first, and starts with the keyframe
			to.takes |= l.inactiveBelow(goal)
		}
		if at != goal {
			s.steady = false
			to.down.p.gets.stir()
		}
		if i < s.kept {
			list[i].take(to.takes)
		}
		taken |= to.takes
	}
	for _, p := range s.pulls {
		s.steady = p.offer(l, now) && s.steady
		taken |= p.takes()
	}
	s.taken.Store(uint32(taken))
}

// takes reports whether anybody must know of a packet that some rungs need.
func (s *source) takes(rungs encodingSet) bool {
	taken := encodingSet(s.taken.Load())
	return taken&rungs != 0 || taken != 0 && rungs&numbered != 0
}

// carries reports whether anybody gets something of l.
func (s *source) carries(l *layer) bool {
	return len(s.layers) == 1 && s.taken.Load() != 0 || s.takes(encodingSet(0).with(l.index))
}
