package directory

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

var members = []identity.Name{nodeA, nodeB, nodeC, nodeD, self}

// holder holds a room whose servers are nodeA, nodeB and nodeC, since the start.
func holder(t *testing.T, state string) (*Client, string) {
	t.Helper()
	room := roomWith(t, members, nodeA, nodeB, nodeC)
	c := NewClient(self)
	c.SetMembership(Membership{Live: members})
	var h []byte
	if state != "" {
		h = []byte(state)
	}
	expect(t, c.Hold(at(0), room, 5, h), toAll(leaseOf(room, 5, state))...)
	return c, room
}

func toAll(f wire.Frame) []Effect { return []Effect{Send{nodeA, f}, Send{nodeB, f}, Send{nodeC, f}} }

func TestLeaseRenewal(t *testing.T) {
	c, room := holder(t, "h")
	for i := 1; i < 20; i++ {
		if got := c.Next(); got != at(time.Duration(i)*renewInterval) {
			t.Fatalf("renewal %d at %v", i, got.Sub(start))
		}
		state := ""
		if i%6 == 0 { // for servers that lost the state undetected
			state = "h"
		}
		expect(t, c.Tick(c.Next()), toAll(leaseOf(room, 5, state))...)
	}
}

func TestStateIsSentOnChange(t *testing.T) {
	c, room := holder(t, "h")
	expect(t, c.Update(at(time.Second), room, []byte("h"), false))
	expect(t, c.Update(at(time.Second), room, []byte("i"), false), toAll(leaseOf(room, 5, "i"))...)
	// Updates are sent at most once a second, with the latest state.
	expect(t, c.Update(at(1500*time.Millisecond), room, []byte("j"), false))
	expect(t, c.Update(at(1600*time.Millisecond), room, []byte("k"), false))
	if got := c.Next(); got != at(2*time.Second) {
		t.Errorf("next at %v", got.Sub(start))
	}
	expect(t, c.Tick(at(2*time.Second)), toAll(leaseOf(room, 5, "k"))...)
	expect(t, c.Tick(at(renewInterval)), toAll(leaseOf(room, 5, ""))...)
	expect(t, c.Update(at(renewInterval), room, make([]byte, wire.MaxRoomState+1), false))
	expect(t, c.Update(at(renewInterval), "another", []byte("x"), false))
}

func TestLeaseWithoutState(t *testing.T) {
	c, room := holder(t, "")
	for range 12 {
		expect(t, c.Tick(c.Next()), toAll(leaseOf(room, 5, ""))...)
	}
	expect(t, c.Update(c.Next(), room, []byte("h"), false), toAll(leaseOf(room, 5, "h"))...)
}

func TestHoldAgain(t *testing.T) {
	c, room := holder(t, "h")
	expect(t, c.Hold(at(time.Second), room, 6, []byte("h")), toAll(leaseOf(room, 6, ""))...)
	expect(t, c.Hold(at(2*time.Second), room, 6, []byte("i")), toAll(leaseOf(room, 6, "i"))...)
	expect(t, c.Tick(at(renewInterval)), toAll(leaseOf(room, 6, ""))...)
	expect(t, c.Drop(at(renewInterval), room), toAll(wire.Release{Room: room, Incarnation: 6})...)
}

func TestDropLeavesNothing(t *testing.T) {
	c, room := holder(t, "h")
	must(t)(c.Handle(at(1), nodeA, holders(room, nodeD, self)))
	expect(t, c.Drop(at(2), room), toAll(wire.Release{Room: room, Incarnation: 5})...)
	expect(t, c.Drop(at(2), room))
	expect(t, must(t)(c.Handle(at(3), nodeA, holders(room, nodeD))))
	if len(c.rooms) != 0 || !c.Next().IsZero() {
		t.Errorf("%d rooms, next %v", len(c.rooms), c.Next())
	}
}

func TestServersChange(t *testing.T) {
	c, room := holder(t, "h")
	must(t)(c.Handle(at(1), nodeB, holders(room, self)))
	c.Tick(at(renewInterval)) // all servers have the state
	// nodeB dies. Its replacement gets a lease with the state, and nodeB gets nothing.
	live := without(members, nodeB)
	now := Servers(room, live)
	var fresh identity.Name
	for _, n := range now {
		if n != nodeA && n != nodeC {
			fresh = n
		}
	}
	expect(t, c.SetMembership(Membership{Live: live}), Send{fresh, leaseOf(room, 5, "h")})
	expect(t, c.SetMembership(Membership{Live: live})) // the same again
	// nodeB returns without its state, and the lease at its replacement is released.
	expect(t, c.SetMembership(Membership{Live: members}), Send{nodeB, leaseOf(room, 5, "h")}, Send{fresh, wire.Release{Room: room, Incarnation: 5}})
	expect(t, c.Tick(at(2*renewInterval)), toAll(leaseOf(room, 5, ""))...)
	if n := len(c.rooms[room].servers); n != 3 {
		t.Errorf("%d servers, want the silent former one dropped", n)
	}
}

func TestLeaseIsResentOnNewLink(t *testing.T) {
	c, room := holder(t, "h")
	expect(t, c.LinkUp(at(1), nodeB), Send{nodeB, leaseOf(room, 5, "h")})
	expect(t, c.LinkUp(at(1), nodeD))
}

func TestHoldersAreMerged(t *testing.T) {
	c, room := holder(t, "")
	ok := must(t)
	changed := func(nodes ...identity.Name) Effect { return HoldersChanged{room, nodes} }
	expect(t, ok(c.Handle(at(1), nodeA, holders(room, self))))
	expect(t, ok(c.Handle(at(1), nodeA, holders(room, nodeB, self))), changed(nodeB))
	expect(t, ok(c.Handle(at(2), nodeB, holders(room, nodeB, nodeD, self))), changed(nodeB, nodeD))
	expect(t, ok(c.Handle(at(3), nodeC, holders(room, nodeD))))
	// A node is a holder while one server lists it.
	expect(t, ok(c.Handle(at(4), nodeA, holders(room, self))))
	expect(t, ok(c.Handle(at(5), nodeB, holders(room, self))), changed(nodeD))
	// A dead node is not a holder until it is alive again.
	expect(t, ok(c.Handle(at(6), nodeC, holders(room, nodeD, "zzzzzzzzzz"))))
	effects := c.SetMembership(Membership{Live: append(slices.Clone(members), "zzzzzzzzzz")})
	if diff := cmp.Diff(changed(nodeD, "zzzzzzzzzz"), effects[len(effects)-1]); diff != "" {
		t.Error(diff)
	}
	effects = c.SetMembership(Membership{Live: without(members, nodeD)})
	if diff := cmp.Diff(Effect(HoldersChanged{Room: room}), effects[len(effects)-1]); diff != "" {
		t.Error(diff)
	}
}

func TestHolderListsExpire(t *testing.T) {
	c, room := holder(t, "")
	ok := must(t)
	ok(c.Handle(at(time.Second), nodeA, holders(room, nodeD)))
	ok(c.Handle(at(2*time.Second), nodeB, holders(room, nodeB, nodeD)))
	told := func(until time.Duration) (out []Effect) {
		for !c.Next().After(at(until)) {
			for _, e := range c.Tick(c.Next()) {
				if _, ok := e.(Send); !ok {
					out = append(out, e)
				}
			}
		}
		return out
	}
	expect(t, told(leaseTTL+2*time.Second-1))
	expect(t, told(leaseTTL+2*time.Second), HoldersChanged{Room: room})
}

// The lists of former servers stay valid until they expire, because the new servers do not know all holders yet.
func TestFormerServersCount(t *testing.T) {
	c, room := holder(t, "")
	ok := must(t)
	for _, n := range []identity.Name{nodeA, nodeB, nodeC} {
		ok(c.Handle(at(1), n, holders(room, nodeD, self)))
	}
	all := append(slices.Clone(members), "eeeeeeeeee", "ffffffffff", "gggggggggg", "hhhhhhhhhh", "iiiiiiiiii", "jjjjjjjjjj")
	next := Servers(room, all)
	for _, e := range c.SetMembership(Membership{Live: all}) {
		if h, ok := e.(HoldersChanged); ok {
			t.Errorf("%+v", h)
		}
	}
	for _, n := range next {
		expect(t, ok(c.Handle(at(3), n, holders(room, self))))
	}
	if n := len(c.rooms[room].servers); n <= 3 {
		t.Fatalf("the change of servers changed nothing: %v", next)
	}
	for c.Next().Before(at(2 * leaseTTL)) {
		now := c.Next()
		c.Tick(now)
		for _, n := range next {
			ok(c.Handle(now, n, holders(room, self)))
		}
	}
	if n := len(c.rooms[room].servers); n != 3 {
		t.Errorf("%d servers", n)
	}
}

func TestClientRefuses(t *testing.T) {
	c, room := holder(t, "")
	for what, f := range map[string]wire.Frame{
		"many holders": holders(room, make([]identity.Name, wire.MaxHolders+1)...),
		"a claim":      wire.Claim{Room: room},
		"nothing":      nil,
	} {
		if effects, err := c.Handle(at(1), nodeA, f); err == nil || len(effects) > 0 {
			t.Errorf("%s: %v, %v", what, effects, err)
		}
	}
	// An unsolicited list changes nothing.
	expect(t, must(t)(c.Handle(at(1), nodeD, holders(room, nodeD))))
}

func TestUrgentChangeIsSentAtOnce(t *testing.T) {
	c, room := holder(t, "h")
	c.Update(at(1), room, []byte("i"), false)
	expect(t, c.Update(at(2), room, []byte("j"), true), toAll(leaseOf(room, 5, "j"))...)
}
