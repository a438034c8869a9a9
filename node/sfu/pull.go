package sfu

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/allocate"
)

// JoinRelay adds a node that pulls sources from here, which is sent packets through out. One with the same name leaves
// first; what follows from that is returned by the next call.
func (r *Room) JoinRelay(now time.Time, node string, out RelayEgress) *Relay {
	if r.relays[node] != nil {
		r.pending = r.LeaveRelay(now, node)
		r.untold = true
	}
	y := &Relay{node: node, set: r.set, out: out, pulls: map[room.SourceName]*pull{}}
	r.relays[node] = y
	r.nodes = append(r.nodes, y)
	return y
}

// LeaveRelay ends everything that a node pulls.
func (r *Room) LeaveRelay(now time.Time, node string) []Effect {
	y := r.relays[node]
	if y == nil {
		return r.take(now, nil)
	}
	for _, p := range y.pulls {
		r.detach(p)
	}
	delete(r.relays, node)
	r.nodes = slices.DeleteFunc(r.nodes, func(o *Relay) bool { return o == y })
	fx := r.merge(nil, now)
	r.publish()
	return r.take(now, fx)
}

// Subscribe says that a node wants a source in the heights given, or no more when there are none; of audio any height will do. It gets every
// encoding that one of them needs. A source that is not there yet is sent when it appears.
func (r *Room) Subscribe(now time.Time, node string, name room.SourceName, heights []int) []Effect {
	return r.pull(now, node, name, heights, nil)
}

// SubscribeSingleEncoding is Pull for a node that takes one encoding at a time.
func (r *Room) SubscribeSingleEncoding(now time.Time, node string, name room.SourceName, height int) []Effect {
	if height <= 0 {
		return r.pull(now, node, name, nil, nil)
	}
	return r.pull(now, node, name, []int{height}, &follower{goal: none, at: none})
}

func (r *Room) pull(now time.Time, node string, name room.SourceName, heights []int, follows *follower) []Effect {
	y := r.relays[node]
	if y == nil {
		return r.take(now, nil)
	}
	p := y.pulls[name]
	switch {
	case len(heights) == 0 && p == nil:
		return r.take(now, nil)
	case len(heights) == 0:
		r.detach(p)
		y.remove(name)
	case p == nil:
		if _, err := room.ParseSourceName(string(name)); err != nil || !y.add(name, follows) {
			return r.take(now, nil)
		}
		p = y.pulls[name]
		p.heights = heights
		if s := r.sources[name]; s != nil {
			r.attach(p, s)
		}
	case p.source != nil:
		p.source.steady = false
	}
	p.heights = nil
	for _, h := range heights {
		p.heights = append(p.heights, min(max(h, 0), allocate.Unlimited))
	}
	fx := r.merge(nil, now)
	r.publish()
	return r.take(now, fx)
}

// add makes a pull and reports whether there is room for it.
func (y *Relay) add(name room.SourceName, follows *follower) bool {
	y.mu.Lock()
	defer y.mu.Unlock()
	if len(y.pulls) == mostPulls {
		y.counters.SubscriptionsRefused++
		return false
	}
	y.pulls[name] = &pull{relay: y, name: name, refreshes: mostRefresh, follows: follows}
	return true
}

func (y *Relay) remove(name room.SourceName) {
	y.mu.Lock()
	defer y.mu.Unlock()
	delete(y.pulls, name)
}

// attach lets a pull have what it is about.
func (r *Room) attach(p *pull, s *source) {
	withLock(&p.mu, func() {
		p.source, p.hops = s, make([]hop, len(s.layers))
		if p.relay.congested && p.follows == nil && s.kind == room.Video {
			p.blocked = allLayers // until the next Grant
		}
	})
	if s.kind == room.Audio {
		p.taken.Store(1)
	}
	s.pulls = append(s.pulls, p)
	s.published, s.steady = false, false
	if p.relay.out == nil {
		s.expect(1)
	}
	r.touch(s)
}

// detach ends that.
func (r *Room) detach(p *pull) {
	s := p.source // only the control side writes it
	withLock(&p.mu, func() { p.source, p.hops = nil, nil })
	if s != nil {
		s.pulls = slices.DeleteFunc(s.pulls, func(o *pull) bool { return o == p })
		s.published = false
		if p.relay.out == nil {
			s.expect(-1)
		}
		r.touch(s)
	}
}

// attachAll gives a new source to the pulls that wait for it.
func (r *Room) attachAll(s *source) {
	for _, y := range r.nodes {
		if p := y.pulls[s.name]; p != nil {
			r.attach(p, s)
		}
	}
}
