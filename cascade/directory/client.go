package directory

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Client is a node's client side of the directory: its claims and the rooms that it holds.
type Client struct {
	self    identity.Name
	live    []identity.Name // sorted, including self
	dead    []identity.Name // sorted
	stalled []identity.Name // sorted
	joining bool
	claims  map[string]*claim
	rooms   map[string]*registration
	filter  Filter // nil: no room is bound
	lastID  uint64
	timers  timerHeap
}

// NewClient returns a client without rooms or other members.
func NewClient(self identity.Name) *Client {
	return &Client{self: self, live: []identity.Name{self}, claims: map[string]*claim{}, rooms: map[string]*registration{}}
}

// Membership is the cluster as one node sees it.
type Membership struct {
	// Live are the members whose heartbeats arrive, and Dead the others that have not left. The node itself is always alive.
	Live, Dead []identity.Name
	// Stalled are those of Dead that have been silent so briefly that they may still run their rooms.
	Stalled []identity.Name
	// Joining is set while the node expects members that it has not contacted yet.
	Joining bool
}

// SetMembership sets the members that can be queried.
func (c *Client) SetMembership(m Membership) []Effect {
	live := slices.Compact(slices.Sorted(slices.Values(append(slices.Clone(m.Live), c.self))))
	dead, stalled := slices.Sorted(slices.Values(m.Dead)), slices.Sorted(slices.Values(m.Stalled))
	if slices.Equal(live, c.live) && slices.Equal(dead, c.dead) && slices.Equal(stalled, c.stalled) && m.Joining == c.joining {
		return nil
	}
	added, removed := difference(live, c.live), difference(c.live, live)
	c.live = live
	c.dead = dead
	c.stalled = stalled
	c.joining = m.Joining
	return c.reassign(func(t *registration) bool {
		return slices.ContainsFunc(removed, t.involves) || slices.ContainsFunc(added, t.mayInvolve)
	})
}

// difference returns the nodes of a that are not in b, which is sorted.
func difference(a, b []identity.Name) []identity.Name {
	return slices.DeleteFunc(slices.Clone(a), func(n identity.Name) bool {
		_, found := slices.BinarySearch(b, n)
		return found
	})
}

// roomNames returns the held rooms that match, sorted.
func (c *Client) roomNames(match func(*registration) bool) (names []string) {
	for name, t := range c.rooms {
		if match(t) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// reassign chooses the servers of every claim and of the affected rooms again.
func (c *Client) reassign(isAffected func(*registration) bool) (out []Effect) {
	for _, name := range slices.Sorted(maps.Keys(c.claims)) {
		out = append(out, c.claims[name].query()...)
	}
	for _, name := range c.roomNames(isAffected) {
		out = append(out, c.rooms[name].register()...)
		out = append(out, c.rooms[name].merge()...)
	}
	return out
}

// LinkUp resends pending claims and leases to a peer whose link has come up, because earlier frames may have been lost.
func (c *Client) LinkUp(_ time.Time, peer identity.Name) (out []Effect) {
	for _, name := range slices.Sorted(maps.Keys(c.claims)) {
		out = append(out, c.claims[name].resend(peer)...)
	}
	for _, name := range c.roomNames(func(t *registration) bool { return t.servers[peer] != nil }) {
		out = append(out, c.rooms[name].resend(peer)...)
	}
	return out
}

// Handle handles a ClaimAnswer or Holders. An error is the sender's fault.
func (c *Client) Handle(now time.Time, from identity.Name, frame wire.Frame) ([]Effect, error) {
	switch f := frame.(type) {
	case wire.ClaimAnswer:
		if len(f.Holders) > wire.MaxHolders || len(f.State) > wire.MaxRoomState {
			return nil, fmt.Errorf("answer from %s is too large: %d holders and %d bytes of room state", from, len(f.Holders), len(f.State))
		}
		if cl := c.claims[f.Room]; cl != nil && cl.id == f.ID {
			return cl.handleAnswer(from, f)
		}
		return nil, nil // the claim has ended
	case wire.Holders:
		if len(f.Nodes) > wire.MaxHolders {
			return nil, fmt.Errorf("too many holders (%d) from %s", len(f.Nodes), from)
		}
		if t := c.rooms[f.Room]; t != nil {
			return t.handleHolders(now, from, f.Nodes), nil
		}
		return nil, nil // the room was dropped
	}
	return nil, fmt.Errorf("unexpected %T from %s for a directory client", frame, from)
}

// Tick retransmits claims, renews leases and forgets old lists.
func (c *Client) Tick(now time.Time) []Effect { return c.timers.tick(now) }

// Next returns when to call Tick, or the zero time if no timer is set.
func (c *Client) Next() time.Time { return c.timers.next() }

// others returns the given nodes that are alive and may carry the room, sorted and without this node.
func (c *Client) others(room string, nodes []identity.Name) []identity.Name {
	var out []identity.Name
	for _, n := range c.allowed(room, nodes) {
		if n != c.self && c.alive(n) {
			out = append(out, n)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Awaited returns the holders that a room waits for: the live ones, or else the stalled ones until this node holds the room.
func (c *Client) Awaited(room string, holders []identity.Name) []identity.Name {
	out := c.others(room, holders)
	if len(out) > 0 || c.rooms[room] != nil {
		return out
	}
	for _, n := range c.allowed(room, c.stalled) {
		if slices.Contains(holders, n) {
			out = append(out, n)
		}
	}
	return out
}

func (c *Client) isStalled(n identity.Name) bool { return slices.Contains(c.stalled, n) }

func (c *Client) alive(n identity.Name) bool {
	_, ok := slices.BinarySearch(c.live, n)
	return ok
}
