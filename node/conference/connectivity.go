package conference

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

const (
	// connectionLostTimeout is how long no packet, not even STUN, must arrive from a participant for its connection to
	// count as lost. It stays in the room as long as its session lives. Until it is back, it is neither company for
	// others nor a stand-in for an owner.
	connectionLostTimeout = 5 * time.Second
	// connectivityInterval is the minimum time between two checks of all connections.
	connectivityInterval = 250 * time.Millisecond
)

// connectivity tracks whose connection is lost, and tells the clients and the other nodes.
type connectivity struct {
	*env
	muc     *muc.Room
	roster  *roster
	effects effectSink
	peers   *peers
	replica interface {
		Orphans() map[room.EndpointID]time.Time
	}
	headcount interface{ update(time.Time) }

	lost             map[room.EndpointID]bool            // as last sent to the local clients
	reported         map[identity.Name][]room.EndpointID // each other node's last list of its lost participants
	announced        []room.EndpointID                   // this node's last list
	unreachableSince map[identity.Name]time.Time
	orphans          map[room.EndpointID]time.Time // occupants that their node no longer has, and since when
	checkedAt        time.Time
}

func (c *connectivity) isLost(id room.EndpointID) bool { return c.lost[id] }
func (c *connectivity) hasOrphans() bool               { return len(c.orphans) > 0 }

// lostCount returns how many of those who are in this room have lost their connection.
func (c *connectivity) lostCount() (n int) {
	for id := range c.lost {
		if !c.roster.isAway(id) && !c.roster.isChatOnly(id) {
			n++
		}
	}
	return n
}

// hasUnserved reports whether unservedSince can return a time for anybody.
func (c *connectivity) hasUnserved() bool { return len(c.unreachableSince)+len(c.orphans) > 0 }

// unservedSince returns since when no reachable node has served a remote participant, or the zero time if one does.
func (c *connectivity) unservedSince(id room.EndpointID, node identity.Name) time.Time {
	return cmp.Or(c.orphans[id], c.unreachableSince[node])
}

// occupiedNodes returns the nodes that serve participants of the room.
func (c *connectivity) occupiedNodes() []identity.Name {
	var nodes []identity.Name
	if len(c.roster.local) > 0 {
		nodes = append(nodes, c.self)
	}
	for id, r := range c.roster.remote {
		if c.orphans[id].IsZero() && !slices.Contains(nodes, r.node) {
			nodes = append(nodes, r.node)
		}
	}
	return nodes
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
		c.peers.send(node, wire.ConnectionLost{Room: c.jid, Endpoints: c.announced})
	}
}

func (c *connectivity) holdersChanged() {
	if len(c.announced) > 0 {
		c.announce(c.peers.holders...)
	}
}

// reachableChanged records since when the nodes of remote participants have been unreachable.
func (c *connectivity) reachableChanged(now time.Time) {
	for _, node := range c.peers.reachable {
		delete(c.unreachableSince, node)
	}
	for _, r := range c.roster.remote {
		if c.unreachableSince[r.node].IsZero() && !c.peers.isReachable(r.node) {
			c.unreachableSince[r.node] = now
		}
	}
}

// resendState lists the lost connections on p's new bridge channel.
func (c *connectivity) resendState(p *participant) {
	for id := range c.lost {
		if id != p.endpoint {
			c.roster.send(p.endpoint, bridge.EndpointConnectivityStatusChangeEvent{Endpoint: id})
		}
	}
}

// Next returns when the next connection is known to time out.
func (c *connectivity) Next(time.Time) (next time.Time) {
	consider := func(since time.Time) {
		if since.IsZero() {
			return
		}
		if deadline := since.Add(connectionLostTimeout); deadline.After(c.checkedAt) {
			next = earliest(next, deadline)
		}
	}
	for _, p := range c.roster.local {
		consider(p.suspendedAt)
	}
	for _, since := range c.unreachableSince {
		consider(since)
	}
	for _, since := range c.orphans {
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
	c.orphans = c.replica.Orphans()
	if now.Sub(c.checkedAt) < connectivityInterval {
		return
	}
	c.checkedAt = now
	if !c.check(now) {
		return
	}
	local := slices.DeleteFunc(slices.Sorted(maps.Keys(c.lost)), func(id room.EndpointID) bool { return c.roster.local[id] == nil })
	if !slices.Equal(local, c.announced) {
		c.announced = local
		c.announce(c.peers.holders...)
	}
	c.effects.applyMUC(now, c.muc.ConnectivityChanged(now))
	c.headcount.update(now)
}

// check updates the set of lost connections and reports whether it changed.
func (c *connectivity) check(now time.Time) (changed bool) {
	for id, p := range c.roster.local {
		if lost := c.checkLocal(now, p); lost != c.lost[id] {
			c.setLost(id, lost)
			changed = true
		}
	}
	if len(c.lost)+len(c.reported) > 0 || c.hasUnserved() {
		for id, r := range c.roster.remote {
			if lost := c.checkRemote(now, id, r.node); lost != c.lost[id] {
				c.setLost(id, lost)
				changed = true
			}
		}
	}
	for id := range c.lost {
		if !c.roster.has(id) {
			delete(c.lost, id)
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
	}
	lost, last := c.lost[p.endpoint], p.lastReceived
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
	since := c.unservedSince(id, node)
	return !since.IsZero() && now.Sub(since) >= connectionLostTimeout || slices.Contains(c.reported[node], id)
}

func (c *connectivity) setLost(id room.EndpointID, lost bool) {
	if lost {
		c.lost[id] = true
	} else {
		delete(c.lost, id)
	}
	c.roster.broadcast(c.roster.local[id], bridge.EndpointConnectivityStatusChangeEvent{Endpoint: id, Active: !lost})
}
