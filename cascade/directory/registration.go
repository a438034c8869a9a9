package directory

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

const (
	renewInterval    = 10 * time.Second
	leaseTTL         = 30 * time.Second
	minStateInterval = time.Second // between updates of room state that changes often
	renewalsPerState = 6           // every sixth renewal carries the room state, changed or not
	maxCopiers       = 8           // holders that send each change of the room state
)

// registration is a room that this node holds.
type registration struct {
	client      *Client
	room        string
	incarnation uint64
	roomState   []byte
	revision    uint64 // counts the changes of roomState
	servers     map[identity.Name]*server
	others      []identity.Name // as last reported
	renewAt     time.Time
	renewals    int
	stateSentAt time.Time // when a change was last sent
	stateDueAt  time.Time // when to send a pending change; zero if there is none
	timer       timer
}

// server is one of a room's three servers, or a former one whose list of holders is still valid.
type server struct {
	current  bool
	revision uint64 // of the room state last sent to it
	holders  []identity.Name
	expiry   time.Time // of holders; zero if there is no list
}

// Hold registers the node as a holder of the room, or updates its registration. The state is encoded by wire.AppendRoomState and may be
// nil. Hold keeps it, so the caller must not modify it.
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

// Update sends a held room's state to its servers if it has changed. An urgent change ignores the rate limit.
func (c *Client) Update(now time.Time, room string, state []byte, urgent bool) (out []Effect) {
	t := c.rooms[room]
	if t == nil || !t.setState(state) {
		return nil
	}
	t.stateDueAt = t.stateSentAt.Add(minStateInterval)
	if urgent || !t.stateDueAt.After(now) {
		out = t.sendState(now)
	}
	t.schedule()
	return out
}

// Drop releases a room and cancels its claim.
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

// involves reports whether a node is a server of the room, or is listed as a holder.
func (t *registration) involves(node identity.Name) bool {
	for n, s := range t.servers {
		if n == node || slices.Contains(s.holders, node) {
			return true
		}
	}
	return false
}

// mayInvolve reports whether a node that has come alive is involved, or ranks high enough to become a server.
func (t *registration) mayInvolve(node identity.Name) bool {
	key, ahead := hash(t.room), 0
	for n, s := range t.servers {
		if s.current && score(key, n) > score(key, node) {
			ahead++
		}
	}
	return ahead < serverCount || t.involves(node)
}

// register acquires leases at new servers and releases those at former ones.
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
		s.current = false
		if s.expiry.IsZero() {
			delete(t.servers, n)
		}
		if t.client.alive(n) {
			out = append(out, Send{n, wire.Release{Room: t.room, Incarnation: t.incarnation}})
		}
	}
	return out
}

func (t *registration) renewAll(force bool) (out []Effect) {
	for _, n := range t.serverNames() {
		if t.servers[n].current {
			out = append(out, t.renew(n, force))
		}
	}
	return out
}

// renew renews one lease. It includes the room state if forced to, or if the server's copy is outdated.
func (t *registration) renew(n identity.Name, force bool) Effect {
	s := t.servers[n]
	f := wire.Lease{Room: t.room, Incarnation: t.incarnation, TTL: leaseTTL}
	if !force && !t.owesState(s) {
		return Send{n, f}
	}
	if len(t.roomState) > 0 {
		f.HasState = true
		f.State = t.roomState
	}
	s.revision = t.revision
	return Send{n, f}
}

// owesState reports whether a server's copy is outdated, and this node is among the live holders that update it.
func (t *registration) owesState(s *server) bool {
	place, _ := slices.BinarySearch(t.others, t.client.self)
	return s.revision != t.revision && place < maxCopiers
}

// sendState sends the room state to the servers whose copy is outdated.
func (t *registration) sendState(now time.Time) (out []Effect) {
	for _, n := range t.serverNames() {
		if s := t.servers[n]; s.current && t.owesState(s) {
			out = append(out, t.renew(n, false))
		}
	}
	t.stateSentAt = now
	t.stateDueAt = time.Time{}
	return out
}

func (t *registration) resend(peer identity.Name) []Effect {
	if s := t.servers[peer]; s != nil && s.current {
		return []Effect{t.renew(peer, true)}
	}
	return nil
}

// handleHolders stores a server's list. A list from any other node was in flight when the servers changed.
func (t *registration) handleHolders(now time.Time, from identity.Name, nodes []identity.Name) []Effect {
	s := t.servers[from]
	if s == nil {
		return nil
	}
	s.holders = nodes
	s.expiry = now.Add(leaseTTL)
	t.schedule()
	return t.merge()
}

// merge combines the servers' lists and reports a change of the holders.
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
		s.holders = nil
		s.expiry = time.Time{}
		if !s.current {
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
