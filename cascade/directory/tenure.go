package directory

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// When leases are taken, and how long they and what they bring count.
const (
	renewInterval    = 10 * time.Second
	leaseTTL         = 30 * time.Second
	minStateInterval = time.Second // between copies of a header that changes often
	renewalsPerState = 6           // of so many leases one has the header in any case
)

// registration is a room that this node holds.
type registration struct {
	client      *Client
	room        string
	incarnation uint64
	roomState   []byte
	revision    uint64 // counts the changes of header
	servers     map[identity.Name]*server
	others      []identity.Name // as last told
	renewAt     time.Time
	renewals    int
	stateSentAt time.Time // when a header was last sent because it changed
	stateDueAt  time.Time // when a change is to be sent; zero: none waits
	timer       timer
}

// server is one of the three, or one that was and whose list still counts.
type server struct {
	current  bool
	revision uint64 // change of the header that it was sent
	holders  []identity.Name
	expiry   time.Time // the list counts; zero: there is none
}

// Hold registers the node as a holder of the room, or changes what it registered. The header is a copy as
// wire.AppendRoomState writes it, nil when there is none; it is kept and must not be changed.
func (c *Client) Hold(now time.Time, room string, incarnation uint64, state []byte) []Effect {
	t := c.rooms[room]
	if t == nil {
		t = &registration{client: c, room: room, incarnation: incarnation, servers: map[identity.Name]*server{}, renewAt: now.Add(renewInterval)}
		t.timer = timer{key: "room " + room, fire: t.onTimer}
		c.rooms[room] = t
		t.setState(state)
		out := t.register()
		t.schedule()
		return out
	}
	t.incarnation = incarnation
	t.setState(state)
	return t.renewAll(false)
}

// Update gives the copy of a held room's header to its servers when it changed. An urgent change does not wait for
// the pause between copies.
func (c *Client) Update(now time.Time, room string, state []byte, urgent bool) (out []Effect) {
	t := c.rooms[room]
	if t == nil || !t.setState(state) {
		return nil
	}
	if t.stateDueAt = t.stateSentAt.Add(minStateInterval); urgent || !t.stateDueAt.After(now) {
		out = t.sendState(now)
	}
	t.schedule()
	return out
}

// Drop ends the node's holding of a room, and its claim.
func (c *Client) Drop(_ time.Time, room string) (out []Effect) {
	if cl := c.claims[room]; cl != nil {
		cl.cancel()
	}
	t := c.rooms[room]
	if t == nil {
		return nil
	}
	c.timers.remove(&t.timer)
	delete(c.rooms, room)
	for _, n := range t.serverNames() {
		if t.servers[n].current {
			out = append(out, Send{n, wire.Release{Room: room, Incarnation: t.incarnation}})
		}
	}
	return out
}

func (t *registration) setState(state []byte) (changed bool) {
	if len(state) > wire.MaxRoomState || bytes.Equal(state, t.roomState) {
		return false
	}
	t.roomState = state
	t.revision++
	return true
}

// register takes leases at servers that are new and gives them back at those that no longer are.
func (t *registration) register() (out []Effect) {
	current := slices.Sorted(slices.Values(Servers(t.room, t.client.allowed(t.room, t.client.live))))
	for _, n := range current {
		s := t.servers[n]
		if s == nil {
			s = &server{}
			t.servers[n] = s
		}
		if !s.current {
			s.current = true
			out = append(out, t.renew(n, true))
		}
	}
	for _, n := range t.serverNames() {
		s := t.servers[n]
		if !s.current || slices.Contains(current, n) {
			continue
		}
		if s.current = false; s.expiry.IsZero() {
			delete(t.servers, n)
		}
		if t.client.alive(n) {
			out = append(out, Send{n, wire.Release{Room: t.room, Incarnation: t.incarnation}})
		}
	}
	return out
}

// renewAll takes all leases anew.
func (t *registration) renewAll(state bool) (out []Effect) {
	for _, n := range t.serverNames() {
		if t.servers[n].current {
			out = append(out, t.renew(n, state))
		}
	}
	return out
}

// renew takes one lease, with a copy of the header when the server lacks it or it is wanted in any case.
func (t *registration) renew(n identity.Name, state bool) Effect {
	s := t.servers[n]
	f := wire.Lease{Room: t.room, Incarnation: t.incarnation, TTL: leaseTTL}
	if (state || s.revision != t.revision) && len(t.roomState) > 0 {
		f.HasState, f.State = true, t.roomState
	}
	s.revision = t.revision
	return Send{n, f}
}

// sendState gives a changed header to the servers that lack it.
func (t *registration) sendState(now time.Time) (out []Effect) {
	for _, n := range t.serverNames() {
		if s := t.servers[n]; s.current && s.revision != t.revision {
			out = append(out, t.renew(n, false))
		}
	}
	t.stateSentAt, t.stateDueAt = now, time.Time{}
	return out
}

func (t *registration) resend(peer identity.Name) []Effect {
	if s := t.servers[peer]; s != nil && s.current {
		return []Effect{t.renew(peer, true)}
	}
	return nil
}

// handleHolders takes a server's list. One that comes from another node was under way when the servers changed.
func (t *registration) handleHolders(now time.Time, from identity.Name, nodes []identity.Name) []Effect {
	s := t.servers[from]
	if s == nil {
		return nil
	}
	s.holders, s.expiry = nodes, now.Add(leaseTTL)
	t.schedule()
	return t.merge()
}

// merge tells who holds the room when that changed.
func (t *registration) merge() []Effect {
	var all []identity.Name
	for _, s := range t.servers {
		all = append(all, s.holders...)
	}
	others := t.client.others(t.room, all)
	if slices.Equal(others, t.others) {
		return nil
	}
	t.others = others
	return []Effect{HoldersChanged{t.room, others}}
}

func (t *registration) onTimer(now time.Time) (out []Effect) {
	for n, s := range t.servers {
		if s.expiry.IsZero() || s.expiry.After(now) {
			continue
		}
		if s.holders, s.expiry = nil, (time.Time{}); !s.current {
			delete(t.servers, n)
		}
	}
	if !t.stateDueAt.IsZero() && !t.stateDueAt.After(now) {
		out = t.sendState(now)
	}
	if !t.renewAt.After(now) {
		t.renewals++
		t.renewAt = now.Add(renewInterval)
		out = append(out, t.renewAll(t.renewals%renewalsPerState == 0)...)
	}
	t.schedule()
	return append(out, t.merge()...)
}

func (t *registration) schedule() {
	next := t.renewAt
	if !t.stateDueAt.IsZero() && t.stateDueAt.Before(next) {
		next = t.stateDueAt
	}
	for _, s := range t.servers {
		if !s.expiry.IsZero() && s.expiry.Before(next) {
			next = s.expiry
		}
	}
	t.client.timers.set(&t.timer, next)
}

func (t *registration) serverNames() []identity.Name { return slices.Sorted(maps.Keys(t.servers)) }
