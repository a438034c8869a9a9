package conference

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/bridge"
)

const (
	// connectionLostTimeout is how long no packet, not even STUN, must arrive from a participant for its connection to
	// count as lost. It stays in the room as long as its session lives. Until it is back, it is neither company for
	// others nor a stand-in for an owner.
	connectionLostTimeout = 5 * time.Second
	// connectivityInterval is the minimum time between two checks of all connections.
	connectivityInterval = 200 * time.Millisecond
)

// connectivity tracks whose connection is lost, and tells the clients and the other nodes.
type connectivity struct {
	*core
	part.Base
	jingle *jingle

	reported  map[identity.Name][]room.EndpointID // each other node's last list of its lost participants
	announced []room.EndpointID                   // this node's last list
	checkedAt time.Time
	isPutOff  bool // a tick came too soon after the last check
}

// handleReport stores another node's list of its lost participants.
func (c *connectivity) handleReport(node identity.Name, lost []room.EndpointID) {
	if len(lost) == 0 {
		delete(c.reported, node)
	} else {
		c.reported[node] = lost
	}
}

// announce sends other nodes the list of the local participants whose connection is lost.
func (c *connectivity) announce(nodes ...identity.Name) {
	for _, node := range nodes {
		c.Peers.Send(node, wire.ConnectionLost{Room: c.JID, Endpoints: c.announced})
	}
}

// reachableChanged records since when the nodes of remote participants have been unreachable.
func (c *connectivity) reachableChanged(now time.Time, nodes []identity.Name) {
	for _, node := range nodes {
		delete(c.roster.unreachableSince, node)
	}
	for _, r := range c.roster.remote {
		if c.roster.unreachableSince[r.node].IsZero() && !slices.Contains(nodes, r.node) {
			c.roster.unreachableSince[r.node] = now
		}
	}
}

// Next returns when the next connection is known to time out.
func (c *connectivity) Next(time.Time) (next time.Time) {
	if c.hasTransports && (c.isPutOff || len(c.announced) > 0) { // no event tells of a lost participant's next packet
		return part.InStep(c.checkedAt, connectivityInterval+part.TickInterval)
	}
	consider := func(since time.Time) {
		if since.IsZero() {
			return
		}
		if deadline := since.Add(connectionLostTimeout); deadline.After(c.checkedAt) {
			next = part.Earliest(next, deadline)
		}
	}
	for _, p := range c.roster.local {
		consider(p.suspendedAt)
		consider(p.lastReceived)
	}
	for _, since := range c.roster.unreachableSince {
		consider(since)
	}
	for _, since := range c.roster.orphans {
		consider(since)
	}
	if soonest := c.checkedAt.Add(connectivityInterval); !next.IsZero() && next.Before(soonest) {
		return soonest
	}
	return next
}

// Tick announces the connections that were lost or have come back, including those of participants that have moved to
// another node in the meantime.
func (c *connectivity) Tick(now time.Time) {
	c.roster.orphans = c.Replica.Orphans()
	c.isPutOff = now.Sub(c.checkedAt) < connectivityInterval
	if c.isPutOff {
		return
	}
	c.checkedAt = now
	if !c.check(now) {
		return
	}
	c.hasChanged = true
	local := slices.DeleteFunc(slices.Sorted(maps.Keys(c.roster.lost)), func(id room.EndpointID) bool { return c.roster.local[id] == nil })
	if !slices.Equal(local, c.announced) {
		c.announced = local
		c.announce(c.Peers.Holders...)
	}
	c.Effects.ApplyMUC(now, c.MUC.ConnectivityChanged(now))
	c.jingle.recount(now)
}

// check updates the set of lost connections and reports whether it changed.
func (c *connectivity) check(now time.Time) (changed bool) {
	for id, p := range c.roster.local {
		if lost := c.checkLocal(now, p); lost != c.roster.lost[id] {
			c.setLost(id, lost)
			changed = true
		}
	}
	if len(c.roster.lost)+len(c.reported) > 0 || c.roster.hasUnserved() {
		for id, r := range c.roster.remote {
			if lost := c.checkRemote(now, id, r.node); lost != c.roster.lost[id] {
				c.setLost(id, lost)
				changed = true
			}
		}
	}
	for id := range c.roster.lost {
		if !c.roster.has(id) {
			delete(c.roster.lost, id)
			changed = true
		}
	}
	return changed
}

// checkLocal reports whether p's connection is lost. A participant without connected media keeps its previous state.
func (c *connectivity) checkLocal(now time.Time, p *participant) bool {
	connected := p.isConnected()
	if connected {
		p.lastReceived = p.transport.LastReceived()
	} else if guest := p.guest(); p.isSuspended() && guest != nil && guest.isConnected() { // as after a takeover
		p.lastReceived = guest.transport.LastReceived()
		connected = true
	}
	lost, last := c.roster.lost[p.endpoint], p.lastReceived
	if !lost && p.suspendedAt.After(last) { // the dead socket of a lost participant is detected late
		last = p.suspendedAt
	}
	silent := now.Sub(last) >= connectionLostTimeout
	if silent && !connected && !p.isSuspended() {
		return lost
	}
	return silent
}

// checkRemote reports whether the connection of a remote participant, or that of its node, is lost.
func (c *connectivity) checkRemote(now time.Time, id room.EndpointID, node identity.Name) bool {
	since := c.roster.unservedSince(id, node)
	return !since.IsZero() && now.Sub(since) >= connectionLostTimeout || slices.Contains(c.reported[node], id)
}

func (c *connectivity) setLost(id room.EndpointID, lost bool) {
	if lost {
		c.roster.lost[id] = true
	} else {
		delete(c.roster.lost, id)
	}
	c.roster.broadcast(c.roster.local[id], bridge.EndpointConnectivityStatusChangeEvent{Endpoint: id, Active: !lost})
}
