package muc

import (
	"maps"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

type meshNode struct {
	*mesh
	id     int
	room   *Room
	holds  bool
	clock  room.Time
	fields map[string]entry
	epochs map[string]int // highest epoch seen for each nick; events of an older occupancy are stale
}

// entry is the value of a field of the room state, with the sequence number of its last write.
type entry struct {
	value string
	seq   int
}

func (n *meshNode) forget() {
	n.holds, n.fields, n.epochs = false, map[string]entry{}, map[string]int{}
	n.room = New(Config{JID: roomJID, Focus: focusJID, MeetingID: "meeting-1", Limits: n.limits, Stamp: n.stamp})
	n.room.SetSequencer(false)
	n.room.SetCreatedHere(false)
	for _, other := range n.nodes {
		delete(n.links, [2]int{other.id, n.id})
	}
}

// stamp is a hybrid logical clock. The clocks of the nodes are a second apart.
func (n *meshNode) stamp(now time.Time) room.Time {
	n.clock = max(room.At(now.Add(-time.Duration(n.id)*time.Second)), n.clock+1)
	return n.clock
}

func (n *meshNode) others() (all []*meshNode) {
	for _, o := range n.nodes {
		if o != n && o.holds {
			all = append(all, o)
		}
	}
	return all
}

// sendTo queues an event from n to o.
func (n *meshNode) sendTo(o *meshNode, event func()) {
	link := [2]int{n.id, o.id}
	clock := n.clock
	n.links[link] = append(n.links[link], func() {
		o.clock = max(o.clock, clock)
		event()
	})
}

func (n *meshNode) broadcast(event func(o *meshNode)) {
	for _, o := range n.others() {
		n.sendTo(o, func() { event(o) })
	}
}

// openRoom opens the room at n, as a claim does: n has the room state before it decides the first join.
func (n *meshNode) openRoom() {
	if n.holds {
		return
	}
	n.forget()
	n.holds = true
	if m := n.mesh; m.sequencer < 0 {
		m.sequencer, m.state = n.id, map[string]entry{}
		n.room.SetSequencer(true)
		n.room.SetCreatedHere(true)
		return
	}
	n.fields = maps.Clone(n.state)
	n.clock = max(n.clock, n.nodes[n.sequencer].clock)
	n.apply(n.room.SetState(n.now, n.values()))
	for _, o := range n.others() {
		for _, p := range o.room.Occupants() {
			if p.Local {
				epoch := n.clients[p.JID].epoch
				o.sendTo(n, func() { n.appear(p, epoch) })
			}
		}
	}
}

func (n *meshNode) values() map[string]string {
	values := map[string]string{}
	for key, f := range n.fields {
		if f.value != "" {
			values[key] = f.value
		}
	}
	return values
}

func (n *meshNode) write(fields map[string]entry) {
	for key, f := range fields {
		if n.fields[key].seq < f.seq {
			n.fields[key] = f
		}
	}
}

// dropFields deletes the fields of a room that was destroyed.
func (n *meshNode) dropFields(before int) {
	maps.DeleteFunc(n.fields, func(_ string, f entry) bool { return f.seq <= before })
}

func (n *meshNode) appear(p Occupant, epoch int) {
	if epoch < n.epochs[p.Nick] {
		return
	}
	n.epochs[p.Nick] = epoch
	n.clock = max(n.clock, p.Joined)
	n.apply(n.room.Appear(n.now, Remote{Nick: p.Nick, JID: p.JID, Joined: p.Joined, Presence: p.Presence}))
}

// apply executes effects.
func (n *meshNode) apply(effects []Effect) {
	n.mesh.effects = effects
	for i, e := range effects {
		switch e := e.(type) {
		case Deliver:
			n.deliver(e)
		case Joined:
			epoch := n.clients[e.Occupant.JID].epoch
			n.broadcast(func(o *meshNode) { o.appear(e.Occupant, epoch) })
		case Updated:
			epoch := n.clients[e.Occupant.JID].epoch
			n.broadcast(func(o *meshNode) { o.appear(e.Occupant, epoch) })
		case Left:
			if !e.Occupant.Local {
				n.Fatalf("%s left, of another node", e.Occupant.Nick)
			}
			if e.Cause != Moved {
				gone := room.Removal{
					Endpoint: room.EndpointID(e.Occupant.Nick), Cause: e.Cause,
					Actor: room.EndpointID(e.Actor), Reason: e.Reason,
				}
				epoch := n.clients[e.Occupant.JID].epoch
				n.broadcast(func(o *meshNode) {
					if epoch >= o.epochs[e.Occupant.Nick] {
						o.apply(o.room.Vanish(o.now, gone))
					}
				})
			}
		case Groupchat:
			n.broadcast(func(o *meshNode) { o.apply(o.room.DeliverGroupchat(o.now, e.Utterance)) })
		case DirectedToRemote:
			c := n.clients[e.To.JID]
			if c == nil || c.node < 0 {
				continue
			}
			o := n.nodes[c.node]
			n.sendTo(o, func() {
				o.apply(o.room.Directed(o.now, Directed{
					From: room.EndpointID(e.From.Nick), To: room.EndpointID(e.To.Nick),
					Name: e.Name, Type: e.Type, ID: e.ID, Lang: e.Lang, Inner: e.Inner,
				}))
			})
		case Write:
			if i != 0 {
				n.Fatalf("effect %d is a write", i)
			}
			if n.id != n.sequencer {
				n.Fatalf("node %d writes but node %d is the sequencer", n.id, n.sequencer)
			}
			n.replicate(e)
		case Command:
			n.command(e)
		case Destroy:
			clear(n.state)
			before := n.seq
			n.dropFields(before)
			n.broadcast(func(o *meshNode) {
				o.clock = max(o.clock, e.At)
				o.apply(o.room.Destroyed(o.now, e.At, e.Reason))
				o.dropFields(before)
				o.apply(o.room.SetState(o.now, o.values()))
			})
		case Empty:
			n.forget()
			if n.sequencer == n.id {
				n.mesh.sequencer = -1
				if others := n.others(); len(others) > 0 {
					n.mesh.sequencer = others[0].id
					others[0].room.SetSequencer(true)
					others[0].apply(others[0].room.Tick(n.now)) // the roles are due at once
				}
			}
		}
	}
}

func (n *meshNode) replicate(w Write) {
	fields := map[string]entry{}
	for _, f := range w.Fields {
		if _, twice := fields[f.Key]; twice {
			n.Fatalf("%s is written twice", f.Key)
		}
		n.mesh.seq++
		fields[f.Key] = entry{f.Value, n.mesh.seq}
	}
	n.write(fields)
	maps.Copy(n.state, fields)
	if echo := n.room.SetState(n.now, n.values()); len(echo) > 0 {
		n.Fatalf("the room finds something new in its own writes %v: %+v", w.Fields, echo)
	}
	n.broadcast(func(o *meshNode) {
		o.write(fields)
		o.apply(o.room.SetState(o.now, o.values()))
	})
}

// command forwards a client's command to the sequencer.
func (n *meshNode) command(c Command) {
	if n.sequencer == n.id {
		n.Fatalf("node %d is the sequencer but emits a command", n.id)
	}
	if n.sequencer < 0 {
		n.apply(n.room.FailCommand(n.now, c.From.JID, c.Stanza))
		return
	}
	o := n.nodes[n.sequencer]
	text := c.Stanza.Bytes()
	n.sendTo(o, func() {
		known, ok := o.room.Occupant(c.From.Nick)
		if o.sequencer != o.id || !ok || known.Local {
			o.sendTo(n, func() { n.apply(n.room.FailCommand(n.now, c.From.JID, c.Stanza)) })
			return
		}
		st, err := stanza.Parse(text, stanza.Limits{})
		if err != nil {
			o.Fatalf("%s: %v", text, err)
		}
		o.apply(o.room.Handle(o.now, c.From.JID, st))
	})
}

// deliver gives a stanza to a client of n, or returns the answer to a command to the client's node.
func (n *meshNode) deliver(d Deliver) {
	c := n.clients[d.To]
	st, err := stanza.Parse(d.Stanza, stanza.Limits{})
	if err != nil {
		n.Fatalf("%s: %v", d.Stanza, err)
	}
	if c.node >= 0 && c.node != n.id {
		if t := st.Attr("type"); st.Local == "presence" || t != "error" && (st.Local != "iq" || t != "result") || resource(st.Attr("from")) != "" {
			n.Fatalf("node %d delivers %s, a client of node %d", n.id, summarize(st), c.node)
		}
		n.sendTo(n.nodes[c.node], func() { c.receive(n.mesh, st) })
		return
	}
	c.receive(n.mesh, st)
}
