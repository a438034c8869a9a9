package muc

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// mesh is one room on several nodes, each with its own Room. Events between nodes wait in one ordered queue per pair of
// nodes. A node whose last client has left discards its Room; its next Room learns everything from the remaining nodes.
type mesh struct {
	failer
	now       time.Time
	limits    Limits
	nodes     []*meshNode
	links     map[[2]int][]func()
	sequencer int
	seq       int
	state     map[string]entry // all writes, including those of nodes that no longer hold the room
	clients   map[string]*client
	effects   []Effect // of the last call at any node
}

// client records what one participant has received.
type client struct {
	jid           string
	node          int // its node, or -1 when it is not in the room
	epoch         int // incremented by each join and move
	view          map[string]string
	heard         map[string]int
	subject       string
	configChanges int // how often it received status 104
	inbox         []string
}

func newMesh(t failer, nodes int, limits Limits) *mesh {
	m := &mesh{
		failer: t, now: time.Unix(1_700_000_000, 0), limits: limits,
		links: map[[2]int][]func(){}, clients: map[string]*client{}, sequencer: -1,
	}
	for i := range nodes {
		n := &meshNode{mesh: m, id: i}
		n.forget()
		m.nodes = append(m.nodes, n)
	}
	return m
}

// receive checks a stanza for the client against the protocol and updates its view.
func (c *client) receive(t failer, st *stanza.Element) {
	t.Helper()
	line := summarize(st)
	c.inbox = append(c.inbox, line)
	from, kind := resource(st.Attr("from")), st.Attr("type")
	self := from == nickOf(c.jid)
	switch {
	case kind == "error" || st.Local == "iq" && from == "":
		return
	case c.view == nil:
		t.Fatalf("%s is not in the room and gets %s", c.jid, line)
	case st.Local == "message" && st.Child(nsClient, "body") != nil && st.Child(nsDelay, "delay") != nil: // history
		return
	case st.Local == "presence" && kind == "":
		item := st.Child(nsUser, "x").Child(nsUser, "item")
		if own := strings.Contains(line, " 110"); own != self {
			t.Fatalf("%s gets %s", c.jid, line)
		}
		c.view[from] = item.Attr("affiliation") + "/" + item.Attr("role")
	case st.Local == "presence" && kind == "unavailable":
		if _, seen := c.view[from]; !seen {
			t.Fatalf("%s gets %s of somebody it does not see", c.jid, line)
		}
		delete(c.view, from)
		if self {
			c.view, c.node = nil, -1
		}
	case from != "" && c.view[from] == "":
		t.Fatalf("%s gets %s from an occupant it does not see", c.jid, line)
	case from == "" && strings.Contains(line, " 104"):
		c.configChanges++
	case st.Child(nsClient, "subject") != nil:
		c.subject = st.Child(nsClient, "subject").Text
	case kind == "groupchat":
		number, err := strconv.Atoi(childText(st, nsClient, "body"))
		if err != nil || number <= c.heard[from] {
			t.Fatalf("%s gets %s after number %d", c.jid, line, c.heard[from])
		}
		c.heard[from] = number
	}
}

// join joins a client at a node.
func (m *mesh) join(jid string, node int, password string) {
	c := m.clients[jid]
	if c == nil {
		c = &client{jid: jid, node: -1}
		m.clients[jid] = c
	}
	if c.node < 0 {
		n := m.nodes[node]
		n.openRoom()
		c.node, c.view, c.heard = node, map[string]string{}, map[string]int{}
		c.epoch++
		m.send(jid, `<presence to="%s/%s"><x xmlns="http://jabber.org/protocol/muc"><password>%s</password></x></presence>`, roomJID, nickOf(jid), password)
		if o, _ := n.room.Occupant(nickOf(jid)); !o.Local {
			c.node, c.view = -1, nil
			if len(n.room.roster.local) == 0 {
				n.apply([]Effect{Empty{}})
			}
		}
		return
	}
	m.send(jid, `<presence to="%s/%s"><x xmlns="http://jabber.org/protocol/muc"/></presence>`, roomJID, nickOf(jid))
}

// send sends a stanza from a client that is in the room.
func (m *mesh) send(jid, format string, args ...any) {
	c := m.clients[jid]
	if c == nil || c.node < 0 {
		return
	}
	st, err := stanza.Parse(fmt.Appendf(nil, format, args...), stanza.Limits{})
	if err != nil {
		m.Fatalf("%v", err)
	}
	st.Set("from", jid)
	n := m.nodes[c.node]
	n.apply(n.room.Handle(m.now, jid, st))
}

func (m *mesh) admin(jid, items string, args ...any) {
	m.send(jid, `<iq to="%s" type="set" id="adm"><query xmlns="http://jabber.org/protocol/muc#admin">%s</query></iq>`, roomJID, fmt.Sprintf(items, args...))
}

func (m *mesh) configure(jid, name, value string) {
	m.send(jid, `<iq to="%s" type="set" id="cfg"><query xmlns="http://jabber.org/protocol/muc#owner"><x xmlns="jabber:x:data" type="submit">`+
		`<field var="%s"><value>%s</value></field></x></query></iq>`, roomJID, name, value)
}

// move hands a client over to another node.
func (m *mesh) move(jid string, node int) {
	c := m.clients[jid]
	if c == nil || c.node < 0 || c.node == node {
		return
	}
	from, to := m.nodes[c.node], m.nodes[node]
	value, ok := from.room.Export(jid)
	if !ok {
		m.Fatalf("%s cannot be exported", jid)
	}
	to.openRoom()
	m.deliverAll()
	from.apply(from.room.Remove(m.now, jid, Moved))
	c.node = node
	c.epoch++
	to.apply(to.room.Admit(m.now, jid, value))
}

// deliverAll delivers all queued events.
func (m *mesh) deliverAll() {
	for m.step(0) {
	}
}

// step delivers one event from the n-th non-empty link, and reports whether there was one.
func (m *mesh) step(n int) bool {
	var busy [][2]int
	for link, queue := range m.links {
		if len(queue) > 0 {
			busy = append(busy, link)
		}
	}
	if len(busy) == 0 {
		return false
	}
	slices.SortFunc(busy, func(a, b [2]int) int { return a[0]*10 + a[1] - b[0]*10 - b[1] })
	link := busy[n%len(busy)]
	event := m.links[link][0]
	m.links[link] = m.links[link][1:]
	event()
	return true
}

// settle delivers all events and advances the time until no timer is due.
func (m *mesh) settle() {
	m.deliverAll()
	for range 3 {
		m.now = m.now.Add(3 * time.Second)
		for _, n := range m.nodes {
			n.apply(n.room.Tick(m.now))
		}
		m.deliverAll()
	}
}

// inbox returns and clears what a client has received.
func (m *mesh) inbox(jid string) []string {
	c := m.clients[jid]
	lines := c.inbox
	c.inbox = nil
	return lines
}

func (m *mesh) clear() {
	for _, c := range m.clients {
		c.inbox = nil
	}
}

// checkConverged checks that all clients and all Rooms have the same view, and returns that view.
func (m *mesh) checkConverged() string {
	m.Helper()
	want := map[string]string{}
	for _, n := range m.nodes {
		for _, o := range n.room.Occupants() {
			if o.Local {
				want[o.Nick] = o.Affiliation + "/" + o.Role
			}
		}
	}
	var order []Occupant
	for _, n := range m.nodes {
		if !n.holds {
			continue
		}
		all := n.room.Occupants()
		for i := range all {
			all[i].Local = false
		}
		if order == nil {
			order = all
		}
		if diff := cmp.Diff(order, all); diff != "" {
			m.Fatalf("node %d has another roster than the first (-first +this):\n%s", n.id, diff)
		}
		if len(n.room.roster.hidden) > 0 || len(n.room.roster.pendingMoves()) > 0 {
			m.Fatalf("node %d still has %v hidden and %v moving", n.id, n.room.roster.hidden, n.room.roster.pendingMoves())
		}
	}
	for jid, c := range m.clients {
		if c.node < 0 {
			continue
		}
		view := maps.Clone(c.view)
		delete(view, FocusNick)
		if diff := cmp.Diff(want, view); diff != "" {
			m.Fatalf("%s sees something else (-want +got):\n%s", jid, diff)
		}
	}
	var words []string
	for _, o := range order {
		words = append(words, o.Nick+" "+want[o.Nick])
	}
	return strings.Join(words, ", ")
}

func (m *mesh) want(t *testing.T, want string) {
	t.Helper()
	m.settle()
	if got := m.checkConverged(); got != want {
		t.Errorf("in the room: %s\nwant:        %s", got, want)
	}
}
