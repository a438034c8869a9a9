package exchange

import (
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

const (
	// rerouteInterval is how often routes are adapted to link quality and the holders. A link failure is handled at
	// once.
	rerouteInterval = 500 * time.Millisecond
	// crashMemory exceeds the time in which slow heartbeats show a death.
	crashMemory = 5 * time.Second
	// HandOffTimeout is how long a room without participants keeps relaying while its subscribers find other routes.
	HandOffTimeout = 5 * time.Second
)

// routing is the current plan of an exchange.
type routing struct {
	planner     *route.Planner
	plans       map[identity.Name][]route.Route // by origin, since the last reroute
	nextReroute time.Time
	speaker     room.EndpointID
	emptySince  time.Time // since when this node has had no participants
	crashed     identity.Name
	crashedAt   time.Time
}

func (r *routing) invalidate() { r.nextReroute = time.Time{} }

// AvoidCrashed keeps routes from passing a node that is taken for dead, until the links know better.
func (x *Exchange) AvoidCrashed(now time.Time, node identity.Name) {
	x.routing.crashed = node
	x.routing.crashedAt = now
	x.Reroute(now)
}

func (r *routing) avoids(now time.Time, node identity.Name) bool {
	return node == r.crashed && now.Sub(r.crashedAt) < crashMemory
}

// routes returns the routes from an origin, the preferred one first.
func (x *Exchange) routes(origin identity.Name) []route.Route {
	if x.captured != nil { // these subscriptions travel with their participant, over the direct link
		return []route.Route{{}}
	}
	routes, planned := x.routing.plans[origin]
	if !planned {
		holders, unoccupied := x.holders(time.Now())
		x.mesh.Plan(x.room.JID, func(n route.Network) {
			n.Holders = holders
			n.Unoccupied = unoccupied
			routes = x.routing.planner.Routes(time.Now(), n, origin)
		})
		x.routing.plans[origin] = routes
	}
	return routes
}

// Reroute adapts the subscriptions and their backups to the links.
func (x *Exchange) Reroute(now time.Time) {
	x.announceReceiving(now)
	holders, _ := x.holders(now)
	clear(x.routing.plans)
	x.routing.planner.Retain(holders)
	x.watchLinks(now)
	x.applySubscriptions(x.subscriptions.Reroute(now, x.routes))
	sends, changes := x.subscriptions.Recheck()
	expired, more := x.serving.Expire(now)
	x.notifySubscribers(now, append(sends, expired...), append(changes, more...))
	x.armBackups(now, holders)
	x.routing.nextReroute = part.InStep(now, rerouteInterval)
}

// watchLinks moves the subscriptions of failed links to their backups, and back.
func (x *Exchange) watchLinks(now time.Time) {
	for node, r := range x.relays {
		up, rtt := x.mesh.Direct(node), x.mesh.RTT(node)
		for _, h := range r.hops {
			h.setLink(now, up, rtt)
		}
	}
	for _, h := range x.inbound {
		h.setLink(now, x.mesh.Direct(h.peer), 0)
	}
}

func (x *Exchange) armBackups(now time.Time, holders []identity.Name) {
	if len(x.inbound) == 0 {
		return
	}
	type choice struct {
		path, downstream []identity.Name
		current, via     identity.Name
	}
	var cache []choice // most sources of an origin get the same answer
	x.applySubscriptions(x.subscriptions.AssignBackups(func(source room.SourceName, path []identity.Name, current identity.Name) identity.Name {
		c := choice{path: path, downstream: x.serving.Subscribers(source), current: current}
		for _, o := range cache {
			if o.current == current && slices.Equal(o.path, path) && slices.Equal(o.downstream, c.downstream) {
				return o.via
			}
		}
		x.mesh.Plan(x.room.JID, func(n route.Network) {
			n.Holders = holders
			c.via = x.routing.planner.Backup(now, n, path, c.downstream, current)
		})
		cache = append(cache, c)
		return c.via
	}))
}

// handleBackup takes the backup node that a peer names for its subscription.
func (x *Exchange) handleBackup(from identity.Name, f wire.Backup) error {
	if f.Via == from || f.Via == x.self {
		return fmt.Errorf("arm subscription %d of %s: the backup is one of its ends", f.Sub, from)
	}
	r := x.relays[from]
	if r == nil || r.hops[f.Sub] == nil {
		return nil // the subscription has ended
	}
	if !x.mayForward(f.Via) {
		f.Via = ""
	}
	r.hops[f.Sub].arm(f.Via)
	if f.Via != "" {
		x.datagrams.Prime(f.Via, from)
	}
	return nil
}

// DisarmBackups ends the backups of a participant's sources through the node that has become their origin.
func (x *Exchange) DisarmBackups(endpoint room.EndpointID, origin identity.Name) {
	for _, r := range x.relays {
		for _, h := range r.hops {
			if h.source.Endpoint() == endpoint {
				h.disarm(origin)
			}
		}
	}
}

// mayForward reports whether the room may pass through a node that a subscriber names. The subscriber may know other
// binding rules.
func (x *Exchange) mayForward(via identity.Name) (allowed bool) {
	x.mesh.Plan(x.room.JID, func(n route.Network) { allowed = !n.Node(via).Forbidden })
	return allowed
}

// handleRouted takes the path of a subscription at an ingress. The backup must avoid that path.
func (x *Exchange) handleRouted(from identity.Name, f wire.Routed) error {
	x.routing.invalidate()
	return x.subscriptions.HandleRouted(from, f)
}

// SetSpeaker sends the dominant speaker's audio redundantly, through the backups too.
func (x *Exchange) SetSpeaker(speaker room.EndpointID) {
	x.routing.speaker = speaker
	for _, r := range x.relays {
		for _, h := range r.hops {
			h.setRedundant(x.routing.redundant(h.source))
		}
	}
}

func (r *routing) redundant(source room.SourceName) bool {
	return source.Kind() == room.Audio && source.Endpoint() == r.speaker
}

// prepareReversal precedes a subscription at a peer that itself gets the source from this node. If this node no longer
// receives the source, the peer loses nothing by being dropped, and can then accept at once.
func (x *Exchange) prepareReversal(peer identity.Name, source room.SourceName) {
	if _, serves := x.serving.Sub(peer, source); !serves {
		return
	}
	for _, h := range x.upstreams(source) {
		if !h.broken() {
			return
		}
	}
	ends, changes := x.serving.Revoke(peer, source)
	x.notifySubscribers(time.Now(), ends, changes)
}

func (x *Exchange) notifySubscribers(now time.Time, sends []route.Send, changes []route.Demand) {
	for _, s := range sends {
		if f, ended := s.Frame.(wire.Subscribed); ended {
			x.closeOutbound(s.To, f.Sub)
		}
		x.mesh.Send(s.To, s.Frame)
	}
	x.applyServing(now, changes)
}

// IsHandingOff reports whether an empty room must stay open for the peers that it relays to.
func (x *Exchange) IsHandingOff(now time.Time, empty bool) bool {
	if !empty {
		x.routing.emptySince = time.Time{}
		return false
	}
	if x.routing.emptySince.IsZero() {
		x.routing.emptySince = now
	}
	return x.IsReceiving() && x.IsRelaying() && now.Sub(x.routing.emptySince) < HandOffTimeout
}

// Confine silences the subscriptions that leave the room's area. Routing keeps a subscription until it has a better one,
// and the frame that would end it may have no permitted path.
func (x *Exchange) Confine(area binding.Area) {
	confine := func(hops map[uint32]*hop) {
		for _, h := range hops {
			h.mu.Lock()
			transitIsOutside := h.transit != "" && !area.Has(h.transit)
			h.barred = !area.Has(x.self) || !area.Has(h.peer) || transitIsOutside
			if h.barred || !area.Has(h.backup) {
				h.backup = ""
			}
			h.mu.Unlock()
		}
	}
	confine(x.inbound)
	for _, r := range x.relays {
		confine(r.hops)
	}
}
