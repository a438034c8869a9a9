package directory

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// sentClaims returns the ID and the recipients of the claims in effects.
func sentClaims(t *testing.T, effects []Effect) (id uint64, to []identity.Name) {
	t.Helper()
	for _, e := range effects {
		s, _ := e.(Send)
		f, ok := s.Frame.(wire.Claim)
		if !ok || id != 0 && id != f.ID {
			t.Fatalf("%+v", effects)
		}
		id, to = f.ID, append(to, s.To)
	}
	return id, to
}

// claimant returns a client that has sent a claim to nodeA, nodeB and nodeC.
func claimant(t *testing.T) (c *Client, room string, id uint64) {
	t.Helper()
	live := []identity.Name{nodeA, nodeB, nodeC, nodeD, self}
	room = roomWith(t, live, nodeA, nodeB, nodeC)
	c = NewClient(self)
	c.SetMembership(Membership{Live: live})
	id, to := sentClaims(t, c.Claim(at(0), room))
	if len(to) != 3 || c.Next() != at(retransmitInterval) {
		t.Fatalf("asked %v, next %v", to, c.Next())
	}
	return c, room, id
}

func done(t *testing.T, c *Client) {
	t.Helper()
	if len(c.claims) != 0 || !c.Next().IsZero() {
		t.Errorf("%d claims, next %v", len(c.claims), c.Next())
	}
}

func TestClaimEndsAtFirstLiveHolder(t *testing.T) {
	c, room, id := claimant(t)
	no := wire.ClaimAnswer{Room: room, ID: id}
	expect(t, must(t)(c.Handle(at(1), nodeA, no)))
	// Dead nodes and the node itself are not reported.
	yes := wire.ClaimAnswer{Room: room, ID: id, Known: true, Holders: []identity.Name{nodeA, nodeD, self, "zzzzzzzzzz"}, State: []byte("h")}
	expect(t, must(t)(c.Handle(at(2), nodeB, yes)), Claimed{room, Exists, []identity.Name{nodeA, nodeD}, []byte("h")})
	done(t, c)
	// A late answer is not an error.
	expect(t, must(t)(c.Handle(at(3), nodeC, yes)))
	expect(t, c.Tick(at(time.Second)))
}

func TestClaimIsAbsentWhenNoServerKnows(t *testing.T) {
	c, room, id := claimant(t)
	no := wire.ClaimAnswer{Room: room, ID: id}
	for _, from := range []identity.Name{nodeA, nodeC, nodeC} {
		expect(t, must(t)(c.Handle(at(1), from, no)))
	}
	expect(t, must(t)(c.Handle(at(2), nodeB, no)), Claimed{Room: room, Answer: Absent})
	done(t, c)
}

func TestClaimWaitsForSilentServer(t *testing.T) {
	c, room, id := claimant(t)
	for _, from := range []identity.Name{nodeA, nodeB} {
		expect(t, must(t)(c.Handle(at(1), from, wire.ClaimAnswer{Room: room, ID: id})))
	}
	expect(t, c.Tick(at(time.Hour)), Send{nodeC, wire.Claim{Room: room, ID: id}})
	expect(t, c.Drop(at(time.Hour), room))
	done(t, c)
}

func TestCutOffNodeDoesNotKnow(t *testing.T) {
	others := []identity.Name{nodeA, nodeB, nodeC, nodeD, "eeeeeeeeee", "ffffffffff"}
	room := roomWith(t, append(others, self), nodeA, nodeB, nodeC)
	for name, test := range map[string]struct {
		Membership
		want Answer
	}{
		"alone":                  {Membership{}, Absent},
		"joining":                {Membership{Joining: true}, Unknown},
		"one of two":             {Membership{Dead: others[:1]}, Absent},
		"in the minority":        {Membership{Live: others[:2], Dead: others[2:]}, Unknown},
		"two servers are dead":   {Membership{Live: others[2:], Dead: others[:2]}, Absent},
		"all three of them dead": {Membership{Live: others[3:], Dead: others[:3]}, Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			c, got := NewClient(self), Unknown
			refuseAll := func(effects []Effect) {
				for i := 0; i < len(effects); i++ {
					switch e := effects[i].(type) {
					case Send:
						effects = append(effects, must(t)(c.Handle(at(1), e.To, wire.ClaimAnswer{Room: room, ID: c.lastID}))...)
					case Claimed:
						got = e.Answer
					}
				}
			}
			c.SetMembership(test.Membership)
			if refuseAll(c.Claim(at(0), room)); got != test.want {
				t.Errorf("answer %d, want %d", got, test.want)
			}
			if refuseAll(c.SetMembership(Membership{Live: others})); got != Absent {
				t.Errorf("answer %d when all members are alive", got)
			}
		})
	}
}

func TestRetainedStateHidesNoLiveHolder(t *testing.T) {
	c, room, id := claimant(t)
	retained := wire.ClaimAnswer{Room: room, ID: id, Known: true, State: []byte("old")}
	expect(t, must(t)(c.Handle(at(1), nodeA, retained)), Claimed{Room: room, State: []byte("old")})
	held := wire.ClaimAnswer{Room: room, ID: id, Known: true, Holders: []identity.Name{nodeD}}
	expect(t, must(t)(c.Handle(at(2), nodeB, held)), Claimed{Room: room, Answer: Exists, Holders: held.Holders})
}

// The node's own service may have the state of a room whose holders have died.
func TestLastNodeQueriesItself(t *testing.T) {
	c := NewClient(self)
	id, to := sentClaims(t, c.Claim(at(0), "r"))
	if len(to) != 1 || to[0] != self {
		t.Fatalf("asked %v", to)
	}
	effects, err := c.Handle(at(0), self, wire.ClaimAnswer{Room: "r", ID: id})
	if err != nil {
		t.Fatal(err)
	}
	expect(t, effects, Claimed{Room: "r", Answer: Absent})
	done(t, c)
}

func TestClaimIsMadeOnce(t *testing.T) {
	c, room, id := claimant(t)
	expect(t, c.Claim(at(1), room))
	if next, _ := sentClaims(t, c.Claim(at(1), room+"2")); next == id {
		t.Error("two claims have the same ID")
	}
}

func TestClaimFollowsServerChanges(t *testing.T) {
	c, room, id := claimant(t)
	no := wire.ClaimAnswer{Room: room, ID: id}
	must(t)(c.Handle(at(1), nodeA, no))
	must(t)(c.Handle(at(1), nodeB, no))
	// nodeC dies, and its replacement knows the room.
	again, to := sentClaims(t, c.SetMembership(Membership{Live: []identity.Name{nodeA, nodeB, nodeD, self}}))
	if again != id || len(to) != 1 {
		t.Fatalf("asked %v", to)
	}
	yes := wire.ClaimAnswer{Room: room, ID: id, Known: true}
	expect(t, must(t)(c.Handle(at(3), to[0], yes)), Claimed{Room: room}, Claimed{Room: room, Answer: Exists})

	// All others die. Only the node itself is left, and it does not know the room.
	c, room, id = claimant(t)
	if again, to := sentClaims(t, c.SetMembership(Membership{Live: nil})); again != id || len(to) != 1 || to[0] != self {
		t.Fatalf("asked %v", to)
	}
	expect(t, must(t)(c.Handle(at(1), self, wire.ClaimAnswer{Room: room, ID: id})), Claimed{Room: room, Answer: Absent})
	done(t, c)
}

func TestClaimIsRepeatedOverANewLink(t *testing.T) {
	c, room, id := claimant(t)
	must(t)(c.Handle(at(1), nodeA, wire.ClaimAnswer{Room: room, ID: id}))
	expect(t, c.LinkUp(at(2), nodeA))
	expect(t, c.LinkUp(at(2), nodeD))
	expect(t, c.LinkUp(at(2), nodeB), Send{nodeB, wire.Claim{Room: room, ID: id}})
}

func TestClaimIgnoresUnrelatedAnswers(t *testing.T) {
	c, room, id := claimant(t)
	yes := wire.ClaimAnswer{Room: room, ID: id, Known: true}
	if effects, err := c.Handle(at(1), nodeD, yes); err == nil || len(effects) > 0 {
		t.Errorf("%v, %v", effects, err)
	}
	stale := yes
	stale.ID--
	expect(t, must(t)(c.Handle(at(1), nodeA, stale)))
	elsewhere := yes
	elsewhere.Room = "elsewhere"
	expect(t, must(t)(c.Handle(at(1), nodeA, elsewhere)))
	large := yes
	large.State = make([]byte, wire.MaxRoomState+1)
	if effects, err := c.Handle(at(1), nodeA, large); err == nil || len(effects) > 0 {
		t.Errorf("%v, %v", effects, err)
	}
	many := yes
	many.Holders = make([]identity.Name, wire.MaxHolders+1)
	if effects, err := c.Handle(at(1), nodeA, many); err == nil || len(effects) > 0 {
		t.Errorf("%v, %v", effects, err)
	}
	if len(c.claims) != 1 {
		t.Error("the claim ended")
	}
}

// An answer to a claim from before a restart must not end a new claim.
func TestClaimIDsAreUniqueAcrossRestarts(t *testing.T) {
	ids := map[uint64]bool{}
	for life := range 3 {
		c := NewClient(self)
		c.SetMembership(Membership{Live: []identity.Name{nodeA}})
		for i := range 100 {
			id, _ := sentClaims(t, c.Claim(at(time.Duration(life)*time.Second), string(nodeName(i))))
			if ids[id] {
				t.Fatalf("%d twice", id)
			}
			ids[id] = true
		}
	}
}
