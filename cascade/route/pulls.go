package route

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	idleDwell  = 5 * time.Second // from nobody wants it to Unsubscribe
	lowerDwell = 2 * time.Second // from less is wanted to Update
	patience   = 2 * time.Second // for an answer, and for the first packet of a new upstream
	retryFirst = 500 * time.Millisecond
	retryLast  = 5 * time.Second
	overlap    = 500 * time.Millisecond // of two upstreams: packets are still under way on the old path if it is the slower one
	renewEvery = 2 * time.Second        // of a transit subscription
)

// Send is a frame for another node.
type Send struct {
	To    identity.Name
	Frame wire.Frame
}

// Upstream is where a source is pulled from.
type Upstream struct {
	Source  room.SourceName
	Path    []identity.Name // origin first, this node last
	Heights []int           // the greatest first
}

// Subscriptions is what this node pulls of one room from other nodes.
type Subscriptions struct {
	self    identity.Name
	room    string
	next    func() uint32
	routes  func(origin identity.Name) []Route
	serving *Serving

	pulls map[room.SourceName]*pull
	subs  map[uint32]*sub
	gone  map[identity.Name]bool // until the next Reroute nothing is asked there
}

// pull is one source that is wanted here, or was a moment ago.
type pull struct {
	source  room.SourceName
	origin  identity.Name
	heights []int // in effect, the greatest first
	wanted  []int
	idle    time.Time // since when nothing is wanted; zero: something is
	below   time.Time // since when less is wanted than heights; zero: it is not

	current *sub // the upstream, or the one that is to be
	old     *sub // sends until current does

	refused  map[Route]backoff
	again    time.Time // when to try again; zero: not by itself
	promoted time.Time // until when the direct route is preferred, see Admit
}

// backoff delays the next attempt at a route.
type backoff struct {
	until time.Time
	wait  time.Duration
}

// sub is one subscription at another node.
type sub struct {
	number   uint32
	source   room.SourceName
	origin   identity.Name
	route    Route
	path     []identity.Name // with the detour of an ingress
	backup   identity.Name
	heights  []int
	asked    time.Time
	renew    time.Time // when Subscribe is repeated; zero: never
	arrived  time.Time // when the first packet came
	accepted bool
}

func (s *sub) upstream() identity.Name { return s.route.upstream(s.origin) }

// takes reports whether s exists and uses one of the routes from an origin.
func (s *sub) takes(origin identity.Name, routes ...Route) bool {
	return s != nil && s.origin == origin && slices.Contains(routes, s.route)
}

// needs reports whether s exists and ends with the control connection to a node.
func (s *sub) needs(node identity.Name) bool {
	return s != nil && s.upstream() == node && s.route.Transit() == ""
}

// NewSubscriptions returns the subscribing side that belongs to a room's serving side. Next gives numbers that no subscription of this node,
// of whatever room, has or had lately. Before the first Reroute nothing is asked.
func NewSubscriptions(serving *Serving, next func() uint32) *Subscriptions {
	return &Subscriptions{
		self: serving.self, room: serving.room, next: next, serving: serving,
		routes: func(identity.Name) []Route { return nil },
		pulls:  make(map[room.SourceName]*pull),
		subs:   make(map[uint32]*sub),
		gone:   make(map[identity.Name]bool),
	}
}

// SetDemand says in which heights a source of another node is wanted here, the greatest first; none: nobody wants it (audio has no height: any
// will do). Origin is the node where it begins now.
func (p *Subscriptions) SetDemand(now time.Time, source room.SourceName, origin identity.Name, heights []int) []Send {
	u := p.pulls[source]
	if origin == p.self {
		return p.Remove(source)
	}
	if u == nil {
		if len(heights) == 0 {
			return nil
		}
		u = &pull{source: source, heights: heights, refused: make(map[Route]backoff)}
		p.pulls[source] = u
	}
	if u.origin != origin {
		u.origin = origin
		clear(u.refused)
	}
	u.wanted = heights
	if len(heights) > 0 {
		u.idle = time.Time{}
	} else if u.idle.IsZero() {
		u.idle = now
	}
	if all := union(u.heights, heights); slices.Equal(all, heights) {
		u.below = time.Time{}
	} else if u.below.IsZero() {
		u.below = now
	}
	sends := p.lift(u)
	return append(sends, p.ask(now, u)...)
}

// Remove ends the pulling of a source that is no more.
func (p *Subscriptions) Remove(source room.SourceName) []Send {
	u := p.pulls[source]
	if u == nil {
		return nil
	}
	delete(p.pulls, source)
	return append(p.drop(u.current), p.drop(u.old)...)
}

// Adopt says that a source has moved to this node. Its subscriptions stay as they are until Forget, for the packets under way.
func (p *Subscriptions) Adopt(source room.SourceName) {
	if u := p.pulls[source]; u != nil {
		u.origin = p.self
	}
}

// Close ends all pulling.
func (p *Subscriptions) Close() []Send {
	var sends []Send
	for _, u := range p.sorted() {
		sends = append(sends, p.Remove(u.source)...)
	}
	return sends
}

// Reroute looks at the way of every source again. It is to be called when links changed, and when one came back whose end
// PeerGone told. Routes returns the routes from an origin, see [Planner.Routes]; it is kept and called again
// whenever a new source is wanted or an attempt is repeated.
func (p *Subscriptions) Reroute(now time.Time, routes func(origin identity.Name) []Route) []Send {
	p.routes = routes
	clear(p.gone)
	return p.askAll(now)
}

// PeerGone says that the control connection to a node is gone, and with it the subscriptions there. The [Table] is told
// first.
func (p *Subscriptions) PeerGone(now time.Time, node identity.Name) []Send {
	p.gone[node] = true
	for _, u := range p.pulls {
		if u.old.needs(node) {
			delete(p.subs, u.old.number)
			u.old = nil
		}
		if u.current.needs(node) {
			delete(p.subs, u.current.number)
			u.current, u.old = u.old, nil
		}
	}
	return p.askAll(now)
}

// HandleSubscribed takes the answer to a subscription. An error means that it is not the answerer's to give.
func (p *Subscriptions) HandleSubscribed(now time.Time, from identity.Name, f wire.Subscribed) ([]Send, error) {
	s := p.subs[f.Sub]
	if s == nil && f.Code == wire.CodeOK { // the first Unsubscribe may have overtaken the Subscribe
		return []Send{{from, wire.Unsubscribe{Room: p.room, Sub: f.Sub}}}, nil
	}
	if s == nil {
		return nil, nil // ended meanwhile
	}
	if s.upstream() != from {
		return nil, fmt.Errorf("answer from %s for subscription %d, which has a different upstream node", from, f.Sub)
	}
	u := p.pulls[s.source]
	switch {
	case f.Code == wire.CodeOK:
		s.accepted = true
		delete(u.refused, s.route)
	case u.old == s:
		delete(p.subs, s.number)
		u.old = nil
	default:
		delete(p.subs, s.number)
		u.fail(now)
		return p.ask(now, u), nil // the way may have changed meanwhile
	}
	return nil, nil
}

// OnFirstPacket says that the first packet of a subscription has come.
func (p *Subscriptions) OnFirstPacket(now time.Time, number uint32) {
	if s := p.subs[number]; s != nil && s.arrived.IsZero() {
		s.accepted, s.arrived = true, now
		delete(p.pulls[s.source].refused, s.route)
	}
}

// Source returns which source media from a node belongs to. It is false for what was not subscribed to there.
func (p *Subscriptions) Source(from identity.Name, number uint32) (room.SourceName, bool) {
	if s := p.subs[number]; s != nil && s.upstream() == from {
		return s.source, true
	}
	return "", false
}

// Upstreams returns where every source is pulled from, sorted by source. A new upstream counts from its first packet.
// A source that no upstream is asked for is not among them.
func (p *Subscriptions) Upstreams() []Upstream {
	var all []Upstream
	for _, u := range p.sorted() {
		if s := u.active(); s != nil {
			all = append(all, Upstream{u.source, slices.Clone(s.path), s.heights})
		}
	}
	return all
}

// Tick does what is due.
func (p *Subscriptions) Tick(now time.Time) []Send {
	var sends []Send
	for _, u := range p.sorted() {
		switch end, lower := u.dwell(); {
		case due(now, end):
			sends = append(sends, p.Remove(u.source)...)
			continue
		case due(now, lower):
			u.heights, u.below = u.wanted, time.Time{}
			sends = append(sends, p.tell(u)...)
		}
		if due(now, u.overdue()) {
			if u.current.accepted {
				sends = append(sends, p.drop(u.old)...)
				u.old = nil
			} else {
				sends = append(sends, p.drop(u.current)...)
				u.fail(now)
			}
			u.again = now
		}
		if due(now, u.again) {
			sends = append(sends, p.ask(now, u)...)
		}
		if s := u.upstream(); s != nil && due(now, s.renew) {
			sends = append(sends, p.subscribe(now, s))
		}
	}
	return sends
}

// Next returns when Tick is to be called; zero means not before something happens.
func (p *Subscriptions) Next() time.Time {
	var next time.Time
	for _, u := range p.pulls {
		end, lower := u.dwell()
		next = sooner(sooner(sooner(sooner(next, end), lower), u.overdue()), u.again)
		if s := u.upstream(); s != nil {
			next = sooner(next, s.renew)
		}
	}
	return next
}

func due(now, at time.Time) bool { return !at.IsZero() && !now.Before(at) }

func (p *Subscriptions) sorted() []*pull {
	if len(p.pulls) == 0 {
		return nil
	}
	return slices.SortedFunc(maps.Values(p.pulls), func(a, b *pull) int { return cmp.Compare(a.source, b.source) })
}

// dwell returns when u ends and when less is asked for.
func (u *pull) dwell() (end, lower time.Time) {
	if !u.idle.IsZero() {
		return u.idle.Add(idleDwell), time.Time{}
	}
	if !u.below.IsZero() {
		lower = u.below.Add(lowerDwell)
	}
	return time.Time{}, lower
}

// overdue returns when current has had its time, to answer or to replace old.
func (u *pull) overdue() time.Time {
	if u.current == nil || u.current.accepted && u.old == nil {
		return time.Time{}
	}
	if !u.current.arrived.IsZero() {
		return u.current.arrived.Add(overlap)
	}
	return u.current.asked.Add(patience)
}

// upstream returns the subscription that is to stay: the one that is to be, else the one that is.
func (u *pull) upstream() *sub { return cmp.Or(u.current, u.old) }

// active returns the subscription that packets come by.
func (u *pull) active() *sub {
	if u.current != nil && !u.current.arrived.IsZero() {
		return u.current
	}
	return cmp.Or(u.old, u.current)
}

// fail gives the current upstream up until it is time to try again.
func (u *pull) fail(now time.Time) {
	wait := min(max(2*u.refused[u.current.route].wait, retryFirst), retryLast)
	u.refused[u.current.route] = backoff{now.Add(wait), wait}
	u.current = nil
}

// mostHeights bounds the heights in effect: of those that nobody wants any more as many as leave room.
const mostHeights = 16

// lift puts further wishes into effect.
func (p *Subscriptions) lift(u *pull) []Send {
	if len(u.wanted) > 0 {
		if u.heights = union(u.heights, u.wanted); len(u.heights) > mostHeights {
			u.heights = u.wanted
		}
	}
	return p.tell(u)
}

// union returns the heights of both, the greatest first.
func union(a, b []int) []int {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(a, b int) int { return b - a })
	return slices.Compact(all)
}

// tell sends the heights in effect to the upstream.
func (p *Subscriptions) tell(u *pull) []Send {
	s := u.upstream()
	if s == nil || slices.Equal(s.heights, u.heights) {
		return nil
	}
	s.heights = u.heights
	return []Send{{s.upstream(), wire.Update{Room: p.room, Sub: s.number, Height: s.heights[0], Heights: s.heights}}}
}

// drop ends a subscription, if there is one.
func (p *Subscriptions) drop(s *sub) []Send {
	if s == nil {
		return nil
	}
	delete(p.subs, s.number)
	return []Send{{s.upstream(), wire.Unsubscribe{Room: p.room, Sub: s.number}}}
}

func (p *Subscriptions) askAll(now time.Time) []Send {
	var sends []Send
	for _, u := range p.sorted() {
		sends = append(sends, p.ask(now, u)...)
	}
	return sends
}

// ask moves u to the first permitted route that has not refused lately.
func (p *Subscriptions) ask(now time.Time, u *pull) []Send {
	u.again = time.Time{}
	if !u.idle.IsZero() || u.origin == p.self {
		return nil // a Want or a Forget follows
	}
	routes := p.permitted(now, u)
	maps.DeleteFunc(u.refused, func(r Route, _ backoff) bool { return !slices.Contains(routes, r) })
	switching := u.old != nil && u.current.takes(u.origin, routes...)
	for _, r := range routes {
		switch until := u.refused[r].until; {
		case u.current.takes(u.origin, r):
			return nil
		case u.old.takes(u.origin, r):
			sends := p.drop(u.current)
			u.current, u.old = u.old, nil
			return append(sends, p.tell(u)...)
		case now.Before(until):
			u.again = sooner(u.again, until)
		case !switching:
			return p.replace(now, u, r)
		}
	}
	return nil
}

// replace subscribes by a route. Of the earlier subscriptions the active one stays for now.
func (p *Subscriptions) replace(now time.Time, u *pull, r Route) []Send {
	s := &sub{number: p.next(), source: u.source, origin: u.origin, route: r, path: r.path(u.origin, p.self), heights: u.heights, asked: now}
	p.subs[s.number] = s
	kept, spare := u.old, u.current
	if u.active() == u.current {
		kept, spare = u.current, u.old
	}
	u.old, u.current = kept, s
	return append([]Send{p.subscribe(now, s)}, p.drop(spare)...)
}

func (p *Subscriptions) subscribe(now time.Time, s *sub) Send {
	if s.route.Transit() != "" {
		s.renew = now.Add(renewEvery)
	}
	return Send{s.upstream(), wire.Subscribe{
		Room: p.room, Sub: s.number, Source: s.source, Height: s.heights[0], Heights: s.heights,
		Path: s.route.path(s.origin, p.self), Role: s.route.Role,
	}}
}
