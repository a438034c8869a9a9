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
	unsubscribeDelay = 5 * time.Second // from the end of all demand to Unsubscribe
	downgradeDelay   = 2 * time.Second // from a reduced demand to Update
	subscribeTimeout = 2 * time.Second // for the reply, and for the first packet from a new upstream
	minBackoff       = 500 * time.Millisecond
	maxBackoff       = 5 * time.Second
	switchOverlap    = 500 * time.Millisecond // of two upstreams, for the packets in flight on a slower old path
	renewInterval    = 2 * time.Second        // of a transit subscription
)

// Send is a frame for another node.
type Send struct {
	To    identity.Name
	Frame wire.Frame
}

// Upstream is the route by which this node receives a source.
type Upstream struct {
	Source  room.SourceName
	Path    []identity.Name // origin first, this node last
	Heights []int           // descending
}

// Subscriptions manages this node's subscriptions to the remote sources of one room.
type Subscriptions struct {
	self    identity.Name
	room    string
	nextID  func() uint32
	routes  func(origin identity.Name) []Route
	serving *Serving

	sources      map[room.SourceName]*remoteSource
	subs         map[uint32]*subscription
	disconnected map[identity.Name]bool // not used as upstreams until the next Reroute
}

// remoteSource is a source for which this node has demand, or recently had.
type remoteSource struct {
	source     room.SourceName
	origin     identity.Name
	heights    []int // subscribed, descending
	wanted     []int
	idleSince  time.Time // zero while there is demand
	lowerSince time.Time // zero unless wanted lacks some of heights

	current *subscription // the active or pending upstream
	old     *subscription // keeps sending until current starts

	backoffs      map[Route]backoff
	retryAt       time.Time // zero: no retry is scheduled
	promotedUntil time.Time // the direct route is preferred until then, see Admit
}

// backoff delays the next attempt at a route.
type backoff struct {
	until time.Time
	delay time.Duration
}

type subscription struct {
	id            uint32
	source        room.SourceName
	origin        identity.Name
	route         Route
	path          []identity.Name // includes the detour of an ingress
	backup        identity.Name
	heights       []int
	sentAt        time.Time
	renewAt       time.Time // when Subscribe is repeated; zero: never
	firstPacketAt time.Time
	accepted      bool
}

func (s *subscription) upstream() identity.Name { return s.route.upstream(s.origin) }

// uses reports whether s exists and uses one of the routes from an origin.
func (s *subscription) uses(origin identity.Name, routes ...Route) bool {
	return s != nil && s.origin == origin && slices.Contains(routes, s.route)
}

// dependsOn reports whether s exists and ends with the control connection to a node.
func (s *subscription) dependsOn(node identity.Name) bool {
	return s != nil && s.upstream() == node && s.route.Transit() == ""
}

// NewSubscriptions returns the subscribing side for a room's serving side. The IDs from next must be unique among this node's current and
// recent subscriptions in all rooms. Nothing is subscribed before the first Reroute.
func NewSubscriptions(serving *Serving, next func() uint32) *Subscriptions {
	return &Subscriptions{
		self: serving.self, room: serving.room, nextID: next, serving: serving,
		routes:       func(identity.Name) []Route { return nil },
		sources:      make(map[room.SourceName]*remoteSource),
		subs:         make(map[uint32]*subscription),
		disconnected: make(map[identity.Name]bool),
	}
}

// SetDemand sets the heights at which this node needs a remote source, in descending order, and the source's current origin. No heights
// mean no demand. For audio, any height will do.
func (p *Subscriptions) SetDemand(now time.Time, source room.SourceName, origin identity.Name, heights []int) []Send {
	u := p.sources[source]
	if origin == p.self {
		return p.Remove(source)
	}
	if u == nil {
		if len(heights) == 0 {
			return nil
		}
		u = &remoteSource{source: source, heights: heights, backoffs: make(map[Route]backoff)}
		p.sources[source] = u
	}
	if u.origin != origin {
		u.origin = origin
		clear(u.backoffs)
	}
	u.wanted = heights
	if len(heights) > 0 {
		u.idleSince = time.Time{}
	} else if u.idleSince.IsZero() {
		u.idleSince = now
	}
	if all := union(u.heights, heights); slices.Equal(all, heights) {
		u.lowerSince = time.Time{}
	} else if u.lowerSince.IsZero() {
		u.lowerSince = now
	}
	sends := p.addHeights(u)
	return append(sends, p.selectRoute(now, u)...)
}

// Remove unsubscribes from a source that has ended.
func (p *Subscriptions) Remove(source room.SourceName) []Send {
	u := p.sources[source]
	if u == nil {
		return nil
	}
	delete(p.sources, source)
	return append(p.unsubscribe(u.current), p.unsubscribe(u.old)...)
}

// Adopt records that a source has moved to this node. Its subscriptions stay until Remove, for the packets in flight.
func (p *Subscriptions) Adopt(source room.SourceName) {
	if u := p.sources[source]; u != nil {
		u.origin = p.self
	}
}

// Close ends all subscriptions.
func (p *Subscriptions) Close() []Send {
	var sends []Send
	for _, u := range p.sorted() {
		sends = append(sends, p.Remove(u.source)...)
	}
	return sends
}

// Reroute re-evaluates the route of every source. Call it when links change, and when a peer reconnects after PeerGone. It keeps routes
// (see [Planner.Routes]) and calls it again for each new source and each retry.
func (p *Subscriptions) Reroute(now time.Time, routes func(origin identity.Name) []Route) []Send {
	p.routes = routes
	clear(p.disconnected)
	return p.selectRoutes(now)
}

// PeerGone drops the subscriptions at a node whose control connection has closed. The caller updates the [Table] first.
func (p *Subscriptions) PeerGone(now time.Time, node identity.Name) []Send {
	p.disconnected[node] = true
	for _, u := range p.sources {
		if u.old.dependsOn(node) {
			delete(p.subs, u.old.id)
			u.old = nil
		}
		if u.current.dependsOn(node) {
			delete(p.subs, u.current.id)
			u.current = u.old
			u.old = nil
		}
	}
	return p.selectRoutes(now)
}

// HandleSubscribed handles the reply to a Subscribe. It returns an error if the sender is not the subscription's upstream.
func (p *Subscriptions) HandleSubscribed(now time.Time, from identity.Name, f wire.Subscribed) ([]Send, error) {
	s := p.subs[f.Sub]
	if s == nil && f.Code == wire.CodeOK { // the first Unsubscribe may have overtaken the Subscribe
		return []Send{{from, wire.Unsubscribe{Room: p.room, Sub: f.Sub}}}, nil
	}
	if s == nil {
		return nil, nil // the subscription has ended
	}
	if s.upstream() != from {
		return nil, fmt.Errorf("answer from %s for subscription %d, which has a different upstream node", from, f.Sub)
	}
	u := p.sources[s.source]
	switch {
	case f.Code == wire.CodeOK:
		s.accepted = true
		delete(u.backoffs, s.route)
	case u.old == s:
		delete(p.subs, s.id)
		u.old = nil
	default:
		delete(p.subs, s.id)
		u.fail(now)
		return p.selectRoute(now, u), nil // the routes may have changed
	}
	return nil, nil
}

// OnFirstPacket records the arrival of a subscription's first packet.
func (p *Subscriptions) OnFirstPacket(now time.Time, id uint32) {
	if s := p.subs[id]; s != nil && s.firstPacketAt.IsZero() {
		s.accepted = true
		s.firstPacketAt = now
		delete(p.sources[s.source].backoffs, s.route)
	}
}

// Source returns the source of a subscription, or false unless from is its upstream.
func (p *Subscriptions) Source(from identity.Name, id uint32) (room.SourceName, bool) {
	if s := p.subs[id]; s != nil && s.upstream() == from {
		return s.source, true
	}
	return "", false
}

// Upstreams returns the upstream of every source that has one, sorted by source. A new upstream counts from its first packet.
func (p *Subscriptions) Upstreams() []Upstream {
	var all []Upstream
	for _, u := range p.sorted() {
		if s := u.active(); s != nil {
			all = append(all, Upstream{u.source, slices.Clone(s.path), s.heights})
		}
	}
	return all
}

// Tick handles the timers that have expired.
func (p *Subscriptions) Tick(now time.Time) []Send {
	var sends []Send
	for _, u := range p.sorted() {
		switch end, lower := u.deadlines(); {
		case due(now, end):
			sends = append(sends, p.Remove(u.source)...)
			continue
		case due(now, lower):
			u.heights = u.wanted
			u.lowerSince = time.Time{}
			sends = append(sends, p.sendUpdate(u)...)
		}
		if due(now, u.timeoutAt()) {
			if u.current.accepted {
				sends = append(sends, p.unsubscribe(u.old)...)
				u.old = nil
			} else {
				sends = append(sends, p.unsubscribe(u.current)...)
				u.fail(now)
			}
			u.retryAt = now
		}
		if due(now, u.retryAt) {
			sends = append(sends, p.selectRoute(now, u)...)
		}
		if s := u.upstream(); s != nil && due(now, s.renewAt) {
			sends = append(sends, p.subscribe(now, s))
		}
	}
	return sends
}

// Next returns when to call Tick, or the zero time if no timer is set.
func (p *Subscriptions) Next() time.Time {
	var next time.Time
	for _, u := range p.sources {
		end, lower := u.deadlines()
		next = earliest(earliest(earliest(earliest(next, end), lower), u.timeoutAt()), u.retryAt)
		if s := u.upstream(); s != nil {
			next = earliest(next, s.renewAt)
		}
	}
	return next
}

func due(now, at time.Time) bool { return !at.IsZero() && !now.Before(at) }

func (p *Subscriptions) sorted() []*remoteSource {
	if len(p.sources) == 0 {
		return nil
	}
	return slices.SortedFunc(maps.Values(p.sources), func(a, b *remoteSource) int { return cmp.Compare(a.source, b.source) })
}

// deadlines returns when to unsubscribe and when to reduce the heights.
func (u *remoteSource) deadlines() (end, lower time.Time) {
	if !u.idleSince.IsZero() {
		return u.idleSince.Add(unsubscribeDelay), time.Time{}
	}
	if !u.lowerSince.IsZero() {
		lower = u.lowerSince.Add(downgradeDelay)
	}
	return time.Time{}, lower
}

// timeoutAt returns the time by which current must have replied, or must replace old.
func (u *remoteSource) timeoutAt() time.Time {
	if u.current == nil || u.current.accepted && u.old == nil {
		return time.Time{}
	}
	if !u.current.firstPacketAt.IsZero() {
		return u.current.firstPacketAt.Add(switchOverlap)
	}
	return u.current.sentAt.Add(subscribeTimeout)
}

// upstream returns the subscription that will remain after a switch.
func (u *remoteSource) upstream() *subscription { return cmp.Or(u.current, u.old) }

// active returns the subscription that currently delivers packets.
func (u *remoteSource) active() *subscription {
	if u.current != nil && !u.current.firstPacketAt.IsZero() {
		return u.current
	}
	return cmp.Or(u.old, u.current)
}

// fail drops the current upstream and backs off from its route.
func (u *remoteSource) fail(now time.Time) {
	wait := min(max(2*u.backoffs[u.current.route].delay, minBackoff), maxBackoff)
	u.backoffs[u.current.route] = backoff{now.Add(wait), wait}
	u.current = nil
}

// maxHeights bounds the subscribed heights. Beyond it, heights without demand are dropped at once.
const maxHeights = 16

// addHeights subscribes to newly wanted heights.
func (p *Subscriptions) addHeights(u *remoteSource) []Send {
	if len(u.wanted) > 0 {
		u.heights = union(u.heights, u.wanted)
		if len(u.heights) > maxHeights {
			u.heights = u.wanted
		}
	}
	return p.sendUpdate(u)
}

// union returns the heights of a and b in descending order.
func union(a, b []int) []int {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(a, b int) int { return b - a })
	return slices.Compact(all)
}

// sendUpdate sends changed heights to the upstream.
func (p *Subscriptions) sendUpdate(u *remoteSource) []Send {
	s := u.upstream()
	if s == nil || slices.Equal(s.heights, u.heights) {
		return nil
	}
	s.heights = u.heights
	return []Send{{s.upstream(), wire.Update{Room: p.room, Sub: s.id, Height: s.heights[0], Heights: s.heights}}}
}

// unsubscribe ends s, which may be nil.
func (p *Subscriptions) unsubscribe(s *subscription) []Send {
	if s == nil {
		return nil
	}
	delete(p.subs, s.id)
	return []Send{{s.upstream(), wire.Unsubscribe{Room: p.room, Sub: s.id}}}
}

func (p *Subscriptions) selectRoutes(now time.Time) []Send {
	var sends []Send
	for _, u := range p.sorted() {
		sends = append(sends, p.selectRoute(now, u)...)
	}
	return sends
}

// selectRoute moves u to the first permitted route that is not backed off.
func (p *Subscriptions) selectRoute(now time.Time, u *remoteSource) []Send {
	u.retryAt = time.Time{}
	if !u.idleSince.IsZero() || u.origin == p.self {
		return nil // SetDemand or Remove follows
	}
	routes := p.permitted(now, u)
	maps.DeleteFunc(u.backoffs, func(r Route, _ backoff) bool { return !slices.Contains(routes, r) })
	switching := u.old != nil && u.current.uses(u.origin, routes...)
	for _, r := range routes {
		switch until := u.backoffs[r].until; {
		case u.current.uses(u.origin, r):
			return nil
		case u.old.uses(u.origin, r):
			sends := p.unsubscribe(u.current)
			u.current = u.old
			u.old = nil
			return append(sends, p.sendUpdate(u)...)
		case now.Before(until):
			u.retryAt = earliest(u.retryAt, until)
		case !switching:
			return p.replace(now, u, r)
		}
	}
	return nil
}

// replace subscribes on a new route. Of the earlier subscriptions, only the active one stays.
func (p *Subscriptions) replace(now time.Time, u *remoteSource, r Route) []Send {
	s := &subscription{id: p.nextID(), source: u.source, origin: u.origin, route: r, path: r.path(u.origin, p.self), heights: u.heights, sentAt: now}
	p.subs[s.id] = s
	kept, spare := u.old, u.current
	if u.active() == u.current {
		kept, spare = u.current, u.old
	}
	u.old = kept
	u.current = s
	return append([]Send{p.subscribe(now, s)}, p.unsubscribe(spare)...)
}

func (p *Subscriptions) subscribe(now time.Time, s *subscription) Send {
	if s.route.Transit() != "" {
		s.renewAt = now.Add(renewInterval)
	}
	return Send{s.upstream(), wire.Subscribe{
		Room: p.room, Sub: s.id, Source: s.source, Height: s.heights[0], Heights: s.heights,
		Path: s.route.path(s.origin, p.self), Role: s.route.Role,
	}}
}
