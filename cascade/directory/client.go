package directory

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Client is the asking side of the directory on one node: claims, and the rooms that the node holds.
type Client struct {
	self    identity.Name
	live    []identity.Name // in order, self among them
	dead    []identity.Name // in order
	joining bool
	claims  map[string]*claim
	rooms   map[string]*registration
	filter  Filter // nil: no room is bound
	lastID  uint64
	timers  timerHeap
}

// NewClient returns a client that holds nothing and knows of no other member.
func NewClient(self identity.Name) *Client {
	return &Client{self: self, live: []identity.Name{self}, claims: map[string]*claim{}, rooms: map[string]*registration{}}
}

// Membership is the cluster as one node sees it.
type Membership struct {
	// Live are the members that are heard, and Dead the others that have not left. The node itself is always alive.
	Live, Dead []identity.Name
	// Joining says that the node expects members that it has not met yet.
	Joining bool
}

// SetMembership says which members can be asked.
func (c *Client) SetMembership(m Membership) []Effect {
	live := slices.Compact(slices.Sorted(slices.Values(append(slices.Clone(m.Live), c.self))))
	dead := slices.Sorted(slices.Values(m.Dead))
	if slices.Equal(live, c.live) && slices.Equal(dead, c.dead) && m.Joining == c.joining {
		return nil
	}
	c.live, c.dead, c.joining = live, dead, m.Joining
	return c.reassign()
}

// reassign chooses the servers of every claim and room again.
func (c *Client) reassign() (out []Effect) {
	for _, name := range slices.Sorted(maps.Keys(c.claims)) {
		out = append(out, c.claims[name].query()...)
	}
	for _, name := range slices.Sorted(maps.Keys(c.rooms)) {
		out = append(out, c.rooms[name].register()...)
		out = append(out, c.rooms[name].merge()...)
	}
	return out
}

// LinkUp says that what is sent to the peer from now on arrives there, and that what was sent before may not have: it is
// said again.
func (c *Client) LinkUp(_ time.Time, peer identity.Name) (out []Effect) {
	for _, name := range slices.Sorted(maps.Keys(c.claims)) {
		out = append(out, c.claims[name].resend(peer)...)
	}
	for _, name := range slices.Sorted(maps.Keys(c.rooms)) {
		out = append(out, c.rooms[name].resend(peer)...)
	}
	return out
}

// Handle takes a ClaimAnswer or Holders. An error is the sender's fault.
func (c *Client) Handle(now time.Time, from identity.Name, frame wire.Frame) ([]Effect, error) {
	switch f := frame.(type) {
	case wire.ClaimAnswer:
		if len(f.Holders) > wire.MaxHolders || len(f.State) > wire.MaxRoomState {
			return nil, fmt.Errorf("answer from %s is too large: %d holders and %d bytes of room state", from, len(f.Holders), len(f.State))
		}
		if cl := c.claims[f.Room]; cl != nil && cl.id == f.ID {
			return cl.handleAnswer(from, f)
		}
		return nil, nil // too late
	case wire.Holders:
		if len(f.Nodes) > wire.MaxHolders {
			return nil, fmt.Errorf("too many holders (%d) from %s", len(f.Nodes), from)
		}
		if t := c.rooms[f.Room]; t != nil {
			return t.handleHolders(now, from, f.Nodes), nil
		}
		return nil, nil // of a room that was dropped
	}
	return nil, fmt.Errorf("unexpected %T from %s for a directory client", frame, from)
}

// Tick retransmits claims, renews leases and forgets old lists.
func (c *Client) Tick(now time.Time) []Effect { return c.timers.tick(now) }

// Next returns when Tick is to be called; the zero time says never.
func (c *Client) Next() time.Time { return c.timers.next() }

// Servers returns the nodes that the client has to do with: the servers of the rooms that it holds or claims. The node
// itself is not among them.
func (c *Client) Servers() []identity.Name {
	all := map[identity.Name]bool{}
	for _, cl := range c.claims {
		for n := range cl.answered {
			all[n] = true
		}
	}
	for _, t := range c.rooms {
		for n, r := range t.servers {
			if r.current {
				all[n] = true
			}
		}
	}
	delete(all, c.self)
	return slices.Sorted(maps.Keys(all))
}

// others returns those of the nodes that are alive and may carry the room, without this one, in order.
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

func (c *Client) alive(n identity.Name) bool {
	_, ok := slices.BinarySearch(c.live, n)
	return ok
}
