package route

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	maxSubs      = 4096 // per peer and room
	transitLease = 5 * renewInterval
)

// Demand describes what a peer receives of a source from now on.
type Demand struct {
	Node    identity.Name
	Source  room.SourceName
	Heights []int  // descending; empty: nothing
	Sub     uint32 // subscription ID of the packets; valid only with Heights
}

// Serving manages other nodes' subscriptions to one room at this node.
type Serving struct {
	self  identity.Name
	room  string
	peers map[identity.Name]*subscriber
	ended tombstones
}

type subscriber struct {
	subs    map[uint32]*served
	sources map[room.SourceName][]*served // in order of arrival
}

type served struct {
	sub     uint32
	source  room.SourceName
	heights []int // empty on standby
	route   Route
	detour  identity.Name // this node's detour, as last announced to a leaf
	expires time.Time     // of a transit subscription
}

// requestedHeights returns the heights in a request.
func requestedHeights(height int, heights []int) []int {
	if len(heights) > 0 || height == 0 {
		return heights
	}
	return []int{height}
}

// NewServing returns the serving side of a room, without subscribers.
func NewServing(self identity.Name, name string) *Serving {
	return &Serving{self: self, room: name, peers: make(map[identity.Name]*subscriber), ended: make(tombstones)}
}

// Subscribe handles a peer's request and returns the reply. The origin function returns a source's origin, and admit is
// [Subscriptions.Admit]. An error means that the frame is invalid; the reply is still sent.
func (s *Serving) Subscribe(now time.Time, from identity.Name, f wire.Subscribe, origin func(room.SourceName) (identity.Name, bool),
	admit func(time.Time, wire.Subscribe) bool,
) (wire.Subscribed, []Demand, error) {
	reply := wire.Subscribed{Room: s.room, Sub: f.Sub, Code: wire.CodeNoRoute}
	if err := s.validate(from, f); err != nil {
		return reply, nil, err
	}
	route := FromSubscribe(f)
	if d := s.find(from, f.Sub); d != nil {
		if d.source != f.Source || d.route != route { // the peer has restarted within the lease
			reply.Code = wire.CodeBusy
			return reply, nil, nil
		}
		reply.Code = wire.CodeOK
		d.expires = now.Add(transitLease)
		return reply, s.Update(from, wire.Update{Sub: f.Sub, Height: f.Height, Heights: f.Heights}), nil
	}
	actualOrigin, known := origin(f.Source)
	switch peer := s.peers[from]; {
	case !known || actualOrigin != f.Path[0]: // the source has moved, and one of the two nodes does not know yet
		reply.Code = wire.CodeUnknownSource
		return reply, nil, nil
	case s.ended.has(from, f.Sub), route.relayed() && !admit(now, f):
		return reply, nil, nil
	case peer != nil && len(peer.subs) >= maxSubs:
		reply.Code = wire.CodeBusy
		return reply, nil, nil
	}
	d := &served{sub: f.Sub, source: f.Source, route: route}
	if route.Transit() != "" {
		d.expires = now.Add(transitLease)
	}
	if !f.Standby {
		d.heights = requestedHeights(f.Height, f.Heights)
	}
	reply.Code = wire.CodeOK
	return reply, s.change(from, f.Source, func() {
		peer := s.peers[from]
		if peer == nil {
			peer = &subscriber{make(map[uint32]*served), make(map[room.SourceName][]*served)}
			s.peers[from] = peer
		}
		peer.subs[f.Sub] = d
		peer.sources[f.Source] = append(peer.sources[f.Source], d)
	}), nil
}

// validate performs the checks that do not depend on the room's state.
func (s *Serving) validate(from identity.Name, f wire.Subscribe) error {
	n, taken := len(f.Path), s.find(from, f.Sub)
	switch {
	case n != 2 && n != 3 || f.Path[n-1] != from || FromSubscribe(f).upstream(f.Path[0]) != s.self || from == s.self ||
		n == 3 && (f.Path[0] == from || f.Path[0] == f.Path[1] || f.Path[1] == from):
		return fmt.Errorf("subscribe to %s for %s: invalid path %q", f.Source, from, f.Path)
	case f.Height < 0:
		return fmt.Errorf("subscribe to %s for %s: invalid height %d", f.Source, from, f.Height)
	case taken != nil && taken.expires.IsZero():
		return fmt.Errorf("subscribe to %s for %s: subscription ID %d is in use", f.Source, from, f.Sub)
	}
	return nil
}

// Update changes the heights of a subscription. It ignores an unknown one, whose end may still be in flight to the peer.
func (s *Serving) Update(from identity.Name, f wire.Update) []Demand {
	d := s.find(from, f.Sub)
	if d == nil || f.Height < 0 {
		return nil
	}
	return s.change(from, d.source, func() { d.heights = requestedHeights(f.Height, f.Heights) })
}

// Unsubscribe ends a subscription.
func (s *Serving) Unsubscribe(from identity.Name, f wire.Unsubscribe) []Demand {
	d := s.find(from, f.Sub)
	if d == nil {
		s.ended.add(from, f.Sub)
		return nil
	}
	return s.change(from, d.source, func() { s.remove(from, d) })
}

// PeerGone ends the subscriptions of a peer whose control connection has closed, except transit subscriptions.
func (s *Serving) PeerGone(node identity.Name) []Demand {
	s.ended.forget(node)
	peer := s.peers[node]
	if peer == nil {
		return nil
	}
	var all []Demand
	for _, source := range slices.Sorted(maps.Keys(peer.sources)) {
		all = append(all, s.change(node, source, func() {
			for _, d := range slices.Clone(peer.sources[source]) {
				if d.expires.IsZero() {
					s.remove(node, d)
				}
			}
		})...)
	}
	return all
}

// Expire ends the transit subscriptions that were not renewed.
func (s *Serving) Expire(now time.Time) (ends []Send, changes []Demand) {
	s.ended.expire(now)
	for node, peer := range s.peers {
		for _, d := range peer.subs {
			if due(now, d.expires) {
				end, change := s.revoke(node, d)
				ends, changes = append(ends, end), append(changes, change...)
			}
		}
	}
	return ends, changes
}

// Close ends all subscriptions, and returns the frames that notify their peers.
func (s *Serving) Close() (ends []Send) {
	for _, node := range slices.Sorted(maps.Keys(s.peers)) {
		for _, source := range slices.Sorted(maps.Keys(s.peers[node].sources)) {
			some, _ := s.Revoke(node, source)
			ends = append(ends, some...)
		}
	}
	return ends
}

// Revoke ends a peer's subscriptions of a source.
func (s *Serving) Revoke(node identity.Name, source room.SourceName) (ends []Send, changes []Demand) {
	if peer := s.peers[node]; peer != nil {
		for _, d := range slices.Clone(peer.sources[source]) {
			end, change := s.revoke(node, d)
			ends, changes = append(ends, end), append(changes, change...)
		}
	}
	return ends, changes
}

func (s *Serving) revoke(node identity.Name, d *served) (Send, []Demand) {
	end := Send{node, wire.Subscribed{Room: s.room, Sub: d.sub, Code: wire.CodeNoRoute}}
	return end, s.change(node, d.source, func() { s.remove(node, d) })
}

// Subscribers returns the peers that subscribe to a source, sorted.
func (s *Serving) Subscribers(source room.SourceName) []identity.Name {
	var nodes []identity.Name
	for node, peer := range s.peers {
		if len(peer.sources[source]) > 0 {
			nodes = append(nodes, node)
		}
	}
	slices.Sort(nodes)
	return nodes
}

// Relaying reports whether this node is the relay or ingress of any peer.
func (s *Serving) Relaying() bool {
	for _, peer := range s.peers {
		for _, d := range peer.subs {
			if d.route.relayed() {
				return true
			}
		}
	}
	return false
}

// Sub returns the subscription ID under which a peer receives a source.
func (s *Serving) Sub(node identity.Name, source room.SourceName) (uint32, bool) {
	p := s.demand(node, source)
	return p.Sub, len(p.Heights) > 0
}

// Source returns the source of a peer's subscription, to which its feedback refers.
func (s *Serving) Source(from identity.Name, sub uint32) (room.SourceName, bool) {
	if d := s.find(from, sub); d != nil {
		return d.source, true
	}
	return "", false
}

func (s *Serving) find(from identity.Name, sub uint32) *served {
	if peer := s.peers[from]; peer != nil {
		return peer.subs[sub]
	}
	return nil
}

func (s *Serving) remove(node identity.Name, d *served) {
	peer := s.peers[node]
	delete(peer.subs, d.sub)
	peer.sources[d.source] = slices.DeleteFunc(peer.sources[d.source], func(o *served) bool { return o == d })
	if len(peer.sources[d.source]) == 0 {
		delete(peer.sources, d.source)
	}
	if len(peer.subs) == 0 {
		delete(s.peers, node)
	}
}

// demand merges a peer's subscriptions to a source: all heights, under the newest ID.
func (s *Serving) demand(node identity.Name, source room.SourceName) Demand {
	p := Demand{Node: node, Source: source}
	if peer := s.peers[node]; peer != nil {
		for _, d := range peer.sources[source] {
			if len(d.heights) > 0 {
				p.Heights = union(p.Heights, d.heights)
				p.Sub = d.sub
			}
		}
	}
	return p
}

// change calls mutate and returns the peer's demand if it has changed.
func (s *Serving) change(node identity.Name, source room.SourceName, mutate func()) []Demand {
	before := s.demand(node, source)
	mutate()
	after := s.demand(node, source)
	if after.Sub != before.Sub || !slices.Equal(after.Heights, before.Heights) {
		return []Demand{after}
	}
	return nil
}
