package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// hold keeps l until the room is open, and reports whether it did.
func (c *Conference) hold(l event) bool {
	if c.open {
		return false
	}
	if len(c.held) < maxQueuedEvents {
		c.held = append(c.held, l)
	}
	return true
}

// register tells the directory that the room is here, and its header.
func (c *Conference) register() {
	if len(c.byEndpoint)+len(c.expected) == 0 {
		return
	}
	c.mesh.Hold(c.jid, c.replica.Version().Incarnation, wire.AppendHeader(nil, []room.State{c.replica.Snapshot()}))
}

// withdraw tells the other nodes that nobody is here any more.
func (c *Conference) withdraw(now time.Time) {
	c.exchange.close(now)
	c.applyReplica(now, c.replica.Leave(now))
	c.mesh.Leave(c.jid, meshRoom{c})
}

func (c *Conference) holders(now time.Time, nodes []identity.Name) {
	c.others = nodes
	c.recollect()
	if len(c.contact.said) > 0 {
		c.tellLost(nodes...)
	}
	c.applyReplica(now, c.replica.SetPeers(now, nodes))
	c.exchange.reroute(now)
}

func (c *Conference) reachable(now time.Time, nodes []identity.Name) {
	c.enforceBinding(now)
	c.exchange.confine(c.rooms.cfg.Policy().Area(c.jid))
	c.reach = nodes
	c.contact.reached(now, nodes, c.remotes)
	c.applyReplica(now, c.replica.SetReachable(now, nodes))
	c.exchange.reroute(now)
}

func (c *Conference) linked(now time.Time, node identity.Name) {
	c.recollect()
	c.tellLost(node)
	c.applyReplica(now, c.replica.LinkUp(now, node))
	c.exchange.reroute(now)
}

func (c *Conference) unlinked(now time.Time, node identity.Name) {
	c.exchange.linkDown(now, node)
	c.lost(node)
	c.exchange.reroute(now)
}

// lead says whether this node's room decides about the header.
func (c *Conference) lead() { c.muc.SetSequencer(c.replica.Sequencer() == c.self) }

func (c *Conference) applyReplica(now time.Time, effects []room.Effect) {
	changed := false
	for _, e := range effects {
		switch e := e.(type) {
		case room.Send:
			c.mesh.Send(e.To, wire.Replica{Room: c.jid, Message: e.Message})
		case room.Appeared:
			c.appeared(now, room.Member(e))
		case room.Changed:
			c.changed(now, room.Member(e))
		case room.Vanished:
			c.vanished(now, e.Removal)
		case room.Heard:
			c.applyMUC(now, c.withhold(e.Node, c.muc.Hear(now, e.Utterance)))
		case room.StateChanged:
			changed = true
			c.headerVersion++
			c.applyMUC(now, c.muc.SetState(now, c.replica.Values()))
			if slices.ContainsFunc(c.rooms.cfg.Modules.Schema.Restricting(), func(key string) bool { return slices.Contains(e.Keys, key) }) {
				c.pushRecords(now, nil) // with an older record, those who are in would be asked after a crash
			}
			if slices.Contains(e.Keys, room.FieldDestroyed.Key) {
				c.destroyed(now)
			}
		case room.Readmit:
			c.readmit(now, e.Endpoint, e.Key)
		case room.Evict:
			if p := c.byEndpoint[e.Endpoint]; p != nil {
				c.applyMUC(now, c.muc.Evict(now, e.Removal))
				if e.Cause == room.Moved || e.Cause == room.Gone {
					p.session.Close("") // else its client could resume what is out of date here
				}
			}
		case room.Stale:
			c.tellDeparted(e.Node, e.Tombstone)
		case room.SequencerChanged:
			c.lead()
			c.applySFU(now, c.sfu.SetDominant(now, "", nil))
		}
	}
	if changed {
		c.register()
	}
}

// publish tells the other nodes what p is now.
func (c *Conference) publish(now time.Time, p *participant) {
	o, ok := c.muc.Occupant(string(p.endpoint))
	if !ok {
		return
	}
	admitted := p.admitted
	p.admitted = nil // the replica keeps it from here on
	c.applyReplica(now, c.replica.Put(now, room.Occupant{
		Endpoint: p.endpoint, JID: p.jid, Joined: o.Joined, Epoch: p.epoch, Admitted: admitted, Presence: o.Presence, Sources: p.sources,
	}))
}

func (c *Conference) destroy(now time.Time, e muc.Destroy) {
	effects, err := c.replica.Write(now, []room.Write{room.FieldDestroyed.Set(room.Destruction(e))})
	if err != nil {
		c.log.Error("write the header", "error", err)
	}
	c.applyReplica(now, effects)
}

// destroyed ends the room here when it was destroyed at another node.
func (c *Conference) destroyed(now time.Time) {
	if d := room.FieldDestroyed.Get(c.replica); d.At != 0 {
		c.applyMUC(now, c.muc.Destroyed(now, d.At, d.Reason))
	}
}
