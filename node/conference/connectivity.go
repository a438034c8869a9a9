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
)

// connectionLostTimeout is how long nothing comes from a participant, STUN included, until its connection counts as lost. It stays in the room for as long
// as its session lives; until it is back it is no company for others, nor the moderator that a room has by itself.
const connectionLostTimeout = 5 * time.Second

// connectivityInterval is how often everybody's connection is looked at.
const connectivityInterval = 250 * time.Millisecond

// connectivity knows whose connection is lost.
type connectivity struct {
	lost  map[room.EndpointID]bool            // as clients here were told
	told  map[identity.Name][]room.EndpointID // what other nodes said of theirs last
	said  []room.EndpointID                   // what they were told of those here
	apart map[identity.Name]time.Time         // since when other nodes cannot be reached
	// orphans says since when those are not served whom their node no longer has.
	orphans map[room.EndpointID]time.Time
	seen    time.Time // when everybody's connection was looked at last
}

func newConnectivity() connectivity {
	return connectivity{
		lost:  make(map[room.EndpointID]bool),
		told:  make(map[identity.Name][]room.EndpointID),
		apart: make(map[identity.Name]time.Time),
	}
}

// hear takes what another node says of those whom it serves.
func (k *connectivity) hear(node identity.Name, lost []room.EndpointID) {
	if k.told[node] = lost; len(lost) == 0 {
		delete(k.told, node)
	}
}

// reached takes note of the nodes that can be reached, of those that serve somebody in the room.
func (k *connectivity) reached(now time.Time, nodes []identity.Name, remotes map[room.EndpointID]*remote) {
	for _, n := range nodes {
		delete(k.apart, n)
	}
	for _, r := range remotes {
		if k.apart[r.node].IsZero() && !slices.Contains(nodes, r.node) {
			k.apart[r.node] = now
		}
	}
}

// unserved returns since when no node that can be reached serves a participant of another node, the zero time while one does.
func (k *connectivity) unserved(id room.EndpointID, node identity.Name) time.Time {
	return cmp.Or(k.orphans[id], k.apart[node])
}

// remote reports whether the connection of a participant of another node is lost, or that of the node.
func (k *connectivity) remote(now time.Time, id room.EndpointID, node identity.Name) bool {
	since := k.unserved(id, node)
	return !since.IsZero() && now.Sub(since) >= connectionLostTimeout || slices.Contains(k.told[node], id)
}

// lostContact reports whether nothing has come from p for a while. One whose media is being connected, or has no media, is what it was before.
func (c *Conference) lostContact(now time.Time, p *participant) bool {
	connected := p.transport != nil && p.transport.Connected()
	if connected {
		p.lastReceived = p.transport.LastReceived()
	}
	lost, last := c.contact.lost[p.endpoint], p.lastReceived
	if !lost && p.suspendedAt.After(last) { // of who is lost already, the dead socket is found out late
		last = p.suspendedAt
	}
	silent := now.Sub(last) >= connectionLostTimeout
	if silent && !connected && p.suspendedAt.IsZero() {
		return lost
	}
	return silent
}

// contactDue tells everybody whose connection was lost or is back. Somebody who has gone to another node meanwhile is told of, too.
func (c *Conference) contactDue(now time.Time) {
	if now.Sub(c.contact.seen) < connectivityInterval {
		return
	}
	c.contact.seen = now
	changed := false
	for id, p := range c.byEndpoint {
		if lost := c.lostContact(now, p); lost != c.contact.lost[id] {
			c.setLost(id, lost)
			changed = true
		}
	}
	if len(c.contact.lost)+len(c.contact.told)+len(c.contact.apart)+len(c.contact.orphans) > 0 {
		for id, r := range c.remotes {
			if lost := c.contact.remote(now, id, r.node); lost != c.contact.lost[id] {
				c.setLost(id, lost)
				changed = true
			}
		}
	}
	for id := range c.contact.lost {
		if c.byEndpoint[id] == nil && c.remotes[id] == nil {
			delete(c.contact.lost, id)
			changed = true
		}
	}
	if !changed {
		return
	}
	own := slices.DeleteFunc(slices.Sorted(maps.Keys(c.contact.lost)), func(id room.EndpointID) bool { return c.byEndpoint[id] == nil })
	if !slices.Equal(own, c.contact.said) {
		c.contact.said = own
		c.tellLost(c.others...)
	}
	c.applyMUC(now, c.muc.Elect(now))
	c.headcount(now)
}

func (c *Conference) setLost(id room.EndpointID, lost bool) {
	if lost {
		c.contact.lost[id] = true
	} else {
		delete(c.contact.lost, id)
	}
	c.tellOthers(c.byEndpoint[id], bridge.EndpointConnectivityStatusChangeEvent{Endpoint: id, Active: !lost})
}

// tellLost tells other nodes of the participants here whose connection is lost.
func (c *Conference) tellLost(nodes ...identity.Name) {
	for _, node := range nodes {
		c.mesh.Send(node, wire.Lost{Room: c.jid, Endpoints: c.contact.said})
	}
}

// contactNext returns when somebody's connection may count as lost, the zero time when that is not known.
func (c *Conference) contactNext() (next time.Time) {
	since := func(at time.Time) {
		if at.IsZero() {
			return
		}
		if at = at.Add(connectionLostTimeout); at.After(c.contact.seen) && (next.IsZero() || at.Before(next)) {
			next = at
		}
	}
	for _, p := range c.byEndpoint {
		since(p.suspendedAt)
	}
	for _, at := range c.contact.apart {
		since(at)
	}
	for _, at := range c.contact.orphans {
		since(at)
	}
	if soonest := c.contact.seen.Add(connectivityInterval); !next.IsZero() && next.Before(soonest) {
		return soonest
	}
	return next
}
