package room

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// trace is the view of one node's clients, built from the effects alone.
type trace struct {
	node      *node
	room      *Replica
	shown     map[EndpointID]Member
	ever      map[occupancy]bool
	heard     map[speaker]int
	values    map[string]string
	sequencer identity.Name
}

type speaker struct {
	occupancy
	node identity.Name
}

func newTrace(n *node) *trace {
	return &trace{
		node: n, room: n.room, shown: map[EndpointID]Member{}, ever: map[occupancy]bool{}, heard: map[speaker]int{},
		values: map[string]string{},
	}
}

// follow checks effects against the protocol: an occupant appears once, changes only while visible and vanishes once.
// Its messages arrive in between, in order and without duplicates.
func (t *trace) follow(effects []Effect) {
	w, n := t.node.world, t.node
	for _, e := range effects {
		switch e := e.(type) {
		case Appeared:
			w.stats["appeared"]++
			if was, ok := t.shown[e.Endpoint]; ok {
				w.fail("%s: %s appears at %s but is already visible at %s", n.name, e.Endpoint, e.Node, was.Node)
			}
			t.shown[e.Endpoint] = Member(e)
			t.ever[occupancy{e.Endpoint, e.Joined}] = true
		case Changed:
			w.stats["changed"]++
			if _, ok := t.shown[e.Endpoint]; !ok {
				w.fail("%s: %s changes at %s and is not there", n.name, e.Endpoint, e.Node)
			}
			t.shown[e.Endpoint] = Member(e)
			t.ever[occupancy{e.Endpoint, e.Joined}] = true
		case Vanished:
			w.stats["vanished"]++
			was, ok := t.shown[e.Endpoint]
			if !ok || was.Node != e.Node {
				w.fail("%s: %s vanishes from %s, cause %d, and is not there but at %q", n.name, e.Endpoint, e.Node, e.Cause, was.Node)
			}
			t.checkGone(was, e.Removal)
			delete(t.shown, e.Endpoint)
		case Groupchat:
			t.checkMessage(e)
		case StateChanged:
			if !slices.IsSorted(e.Keys) || len(e.Keys) == 0 {
				w.fail("%s: fields changed: %q", n.name, e.Keys)
			}
			for _, key := range e.Keys {
				if v := t.room.Value(key); v != "" {
					t.values[key] = v
				} else {
					delete(t.values, key)
				}
			}
		case SequencerChanged:
			t.sequencer = e.Node
		}
	}
}

// checkGone fails if an occupant vanished although it is still at a node that has long been reachable.
func (t *trace) checkGone(was Member, why Removal) {
	w, n := t.node.world, t.node
	if why.Cause != Gone {
		return
	}
	for _, o := range w.nodes {
		c := o.clients[was.Endpoint]
		if c == nil || c.joined != was.Joined || c.recoveredAt > 0 && w.now-c.recoveredAt < 3*time.Second {
			continue
		}
		if o == n || w.connectedFor(n, o, 20*time.Second) {
			w.fail("%s: %s of %s is gone, and is still at %s", n.name, was.Endpoint, was.Node, o.name)
		}
	}
}

// connectedFor reports whether two nodes have had a route to each other for at least d.
func (w *world) connectedFor(a, b *node, d time.Duration) bool {
	since, ok := w.since[pair(a.index, b.index)]
	return ok && since >= 0 && w.now-since >= d
}

func (t *trace) checkMessage(e Groupchat) {
	w, n := t.node.world, t.node
	w.stats["heard"]++
	joined, count, _ := strings.Cut(e.ID, ":")
	at, _ := strconv.ParseUint(joined, 10, 64)
	number, _ := strconv.Atoi(count)
	s, ok := t.shown[e.From]
	if !ok || s.Joined != Time(at) {
		w.fail("%s: receives a message from %s at %s, who is not visible", n.name, e.From, e.Node)
	}
	who := speaker{occupancy{e.From, Time(at)}, e.Node}
	if t.heard[who] >= number {
		w.fail("%s: receives from %s message %d at %s after message %d", n.name, e.From, number, e.Node, t.heard[who])
	}
	t.heard[who] = number
}

// check compares the view built from effects with the replica's own.
func (t *trace) check() {
	w, n := t.node.world, t.node
	if n.room != t.room {
		return
	}
	members := t.room.Occupants()
	if len(members) != len(t.shown) {
		w.fail("%s: shows %d occupants, the effects say %d", n.name, len(members), len(t.shown))
	}
	for _, m := range members {
		if m.Node != n.name && t.room.IsForeign(m.Admitted) {
			w.fail("%s: shows %s, who is in another meeting", n.name, m.Endpoint)
		}
		if s := t.shown[m.Endpoint]; s.Node != m.Node || !s.visiblyEqual(m.Occupant) {
			w.fail("%s: shows %s at %s unlike the effects: %s", n.name, m.Endpoint, m.Node, cmp.Diff(s, m))
		}
	}
	if values := t.room.Values(); !maps.Equal(values, t.values) {
		w.fail("%s: the room state differs from the effects: %s", n.name, cmp.Diff(t.values, values))
	}
	if s := t.room.Sequencer(); s != t.sequencer {
		w.fail("%s: sequencer %q, the effects say %q", n.name, s, t.sequencer)
	}
}

// checkCommit checks that a commit's dot is unique and lies in the last term that its writer knows.
func (n *node) checkCommit(c Commit) {
	w := n.world
	w.stats["commits"]++
	c, _ = cloneMessage(c).(Commit)
	if _, ok := w.commits[c.Dot]; ok {
		w.fail("%s: writes %d of the term of %v again", n.name, c.Dot.Seq, c.Dot.Term.Since)
	}
	if c.Dot.Term.Node != n.name || c.Seen.last().Compare(c.Dot.Term) > 0 {
		w.fail("%s: writes in the term of %s at %v and knows that of %s", n.name, c.Dot.Term.Node, c.Dot.Term.Since, c.Seen.last().Node)
	}
	for _, write := range c.Writes {
		if !testSchema.restricts(write.Key, write.Value) {
			continue
		}
		w.stats["locks"]++
		before := w.registers(c.Seen, write.Key)
		l := &lock{dot: c.Dot, key: write.Key, in: map[occupancy]bool{}, first: true}
		for o := range n.trace.ever {
			l.in[o] = true
		}
		for _, p := range n.room.peers.byName { // those of a replaced meeting are known before they are shown
			for id, o := range p.shard.occupants {
				l.in[occupancy{id, o.Joined}] = true
			}
		}
		for dot := range before {
			was := w.locks[dot]
			if was == nil {
				continue
			}
			l.first = false
			for o := range l.in {
				if !was.admits(w.clients[o], o) {
					delete(l.in, o)
				}
			}
		}
		w.locks[c.Dot] = l
	}
	w.commits[c.Dot] = c
}

// admits reports whether an occupant may stay: it predates the lock, or its node knew of the lock when it joined.
func (l *lock) admits(c *client, o occupancy) bool { return l.in[o] || c != nil && c.since.Has(l.dot) }

// registers returns the registers that a room state with the given context must hold for a field: the values that were
// written and not replaced.
func (w *world) registers(context Context, key string) map[Dot]string {
	wrote := map[Dot]string{}
	for dot, c := range w.commits {
		for _, write := range c.Writes {
			if context.Has(dot) && write.Key == key {
				wrote[dot] = write.Value
			}
		}
	}
	left := map[Dot]string{}
	for dot, value := range wrote {
		replaced := false
		for other := range wrote {
			replaced = replaced || w.commits[other].Seen.Has(dot)
		}
		if !replaced && testSchema.Rule(key).keeps(value) {
			left[dot] = value
		}
	}
	return left
}

// checkReadmit fails if an occupant who predates the lock is checked again.
func (n *node) checkReadmit(e Readmit) {
	w := n.world
	w.stats["readmit"]++
	c := n.clients[e.Endpoint]
	if c == nil || c.moved || c.duplicateID {
		return
	}
	certain := true
	for _, g := range n.room.store.registers[e.Key] {
		l := w.locks[g.Dot]
		if l == nil {
			continue
		}
		certain = certain && l.first
		if !l.admits(c, occupancy{c.id, c.joined}) {
			return
		}
	}
	if certain {
		w.fail("%s: %s is checked again although it predates the lock: joined %v, since %v, %+v", n.name, e.Endpoint, c.joined, n.room.local.occupants[e.Endpoint].since, n.room.store.registers[e.Key])
	}
}
