package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// remote is a participant that another node serves.
type remote struct {
	node     identity.Name
	occupant room.Occupant
	media    *sfu.Remote
}

func (c *Conference) appeared(now time.Time, m room.Member) {
	node, o := m.Node, m.Occupant
	switch {
	case c.byEndpoint[o.Endpoint] != nil:
		return
	case c.remotes[o.Endpoint] != nil: // it moved there from here
		c.changed(now, m)
		return
	}
	r := &remote{node: node, occupant: o}
	c.remotes[o.Endpoint] = r
	c.doors.setNode(o.Endpoint, node)
	c.applyMUC(now, c.muc.Appear(now, muc.Remote{Nick: string(o.Endpoint), JID: o.JID, Joined: o.Joined, Presence: o.Presence}))
	r.media = c.sfu.JoinRemote(now, o.Endpoint, c.exchange.feedback())
	r.media.SetRTT(c.mesh.RTT(node))
	c.setSources(now, r)
	c.headcount(now)
	c.pushRecords(now, nil)
}

func (c *Conference) changed(now time.Time, m room.Member) {
	node, o := m.Node, m.Occupant
	r := c.remotes[o.Endpoint]
	if r == nil {
		c.appeared(now, m)
		return
	}
	moved := r.node != node
	r.node, r.occupant = node, o
	c.doors.setNode(o.Endpoint, node)
	c.applyMUC(now, c.muc.Change(now, muc.Remote{Nick: string(o.Endpoint), JID: o.JID, Joined: o.Joined, Presence: o.Presence}))
	c.setSources(now, r)
	if moved { // the numbers of its sources go on; who gets them from the old node does so until the new one sends
		r.media.SetRTT(c.mesh.RTT(node))
		c.exchange.participantMoved(now, o.Endpoint, node)
		c.exchange.reroute(now)
	}
}

func (c *Conference) setSources(now time.Time, r *remote) {
	c.applySFU(now, c.sfu.SetSources(now, r.occupant.Endpoint, r.occupant.Sources))
	for _, s := range r.occupant.Sources {
		if s.Name.Kind() == room.Video {
			c.applySFU(now, c.sfu.SetVideoType(now, s.Name, s.VideoType, s.Muted))
		}
	}
	c.monitor(r)
	c.exchange.retainSources(r.occupant.Endpoint, r.occupant.Sources)
}

func (c *Conference) vanished(now time.Time, gone room.Removal) {
	r := c.remotes[gone.Endpoint]
	if r == nil { // it may have moved away from here and left in one message
		c.applyMUC(now, c.muc.Vanish(now, gone))
		return
	}
	delete(c.remotes, gone.Endpoint)
	c.doors.setNode(gone.Endpoint, "")
	r.occupant.Sources = nil
	c.setSources(now, r)
	c.applySFU(now, c.sfu.Leave(now, gone.Endpoint))
	c.applyMUC(now, c.muc.Vanish(now, gone))
	c.headcount(now)
}
