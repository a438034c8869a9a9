package directory

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

func newService() *Service {
	s := NewService()
	s.SetLive(start, []identity.Name{nodeA, nodeB, nodeC})
	return s
}

func TestServiceNotifiesHolders(t *testing.T) {
	s, ok := newService(), must(t)
	expect(t, ok(s.Handle(at(0), nodeB, leaseOf("r", 1, ""))), Send{nodeB, holders("r", nodeB)})
	both := holders("r", nodeA, nodeB)
	expect(t, ok(s.Handle(at(1), nodeA, leaseOf("r", 1, ""))), Send{nodeA, both}, Send{nodeB, both})
	// A renewal is answered to its sender only.
	expect(t, ok(s.Handle(at(2), nodeB, leaseOf("r", 1, ""))), Send{nodeB, both})
	// A holder that is not known to be alive is notified only in reply to its own lease.
	all := holders("r", nodeA, nodeB, nodeD)
	expect(t, ok(s.Handle(at(3), nodeD, leaseOf("r", 1, ""))), Send{nodeA, all}, Send{nodeB, all}, Send{nodeD, all})
	expect(t, ok(s.Handle(at(4), nodeA, wire.Release{Room: "r", Incarnation: 1})), Send{nodeB, holders("r", nodeB, nodeD)})
}

func TestLeasesExpire(t *testing.T) {
	s, ok := newService(), must(t)
	ok(s.Handle(at(0), nodeA, leaseOf("r", 1, "h")))
	ok(s.Handle(at(5*time.Second), nodeB, leaseOf("r", 1, "")))
	if got, want := s.Next(), at(leaseTTL); got != want {
		t.Errorf("next at %v, want %v", got, want)
	}
	ok(s.Handle(at(6*time.Second), nodeB, leaseOf("r", 1, "")))
	expect(t, s.Tick(at(leaseTTL-1)))
	expect(t, s.Tick(at(leaseTTL)), Send{nodeB, holders("r", nodeB)})
	expect(t, s.Tick(at(leaseTTL+6*time.Second-1)))
	if s.Rooms() != 1 {
		t.Error("the lease ended early")
	}
	expect(t, s.Tick(at(leaseTTL+6*time.Second)))
	expect(t, s.Tick(at(leaseTTL+6*time.Second+retention)))
	if s.Rooms() != 0 || !s.Next().IsZero() || s.stateBytes != 0 {
		t.Errorf("left: %d rooms, %d bytes, next %v", s.Rooms(), s.stateBytes, s.Next())
	}
	expect(t, ok(s.Handle(at(time.Hour), nodeC, wire.Claim{Room: "r", ID: 1})), Send{nodeC, wire.ClaimAnswer{Room: "r", ID: 1}})
}

func TestServiceCapsTTL(t *testing.T) {
	s, ok := newService(), must(t)
	f := leaseOf("r", 1, "")
	f.TTL = time.Hour
	ok(s.Handle(at(0), nodeA, f))
	if got := s.Next(); got != at(maxTTL) {
		t.Errorf("a lease until %v", got.Sub(start))
	}
}

func TestServiceIgnoresOldIncarnations(t *testing.T) {
	s, ok := newService(), must(t)
	ok(s.Handle(at(0), nodeA, leaseOf("r", 5, "new")))
	expect(t, ok(s.Handle(at(1), nodeA, leaseOf("r", 4, "old"))))
	expect(t, ok(s.Handle(at(2), nodeA, wire.Release{Room: "r", Incarnation: 4})))
	expect(t, ok(s.Handle(at(3), nodeC, wire.Claim{Room: "r", ID: 7})),
		Send{nodeC, wire.ClaimAnswer{Room: "r", ID: 7, Known: true, Holders: []identity.Name{nodeA}, State: []byte("new")}})
	// A release with a higher incarnation also ends the lease.
	expect(t, ok(s.Handle(at(4), nodeA, wire.Release{Room: "r", Incarnation: 6})))
	if s.Rooms() != 0 {
		t.Error("the lease is still there")
	}
}

func TestServiceWritesLeasesForTheSenderOnly(t *testing.T) {
	s, ok := newService(), must(t)
	ok(s.Handle(at(0), nodeA, leaseOf("r", 1, "")))
	expect(t, ok(s.Handle(at(1), nodeB, wire.Release{Room: "r", Incarnation: 9})))
	expect(t, ok(s.Handle(at(2), nodeC, wire.Claim{Room: "r"})),
		Send{nodeC, wire.ClaimAnswer{Room: "r", Known: true, Holders: []identity.Name{nodeA}}})
}

func TestServiceStoresLatestState(t *testing.T) {
	s, ok := newService(), must(t)
	state := func() string {
		t.Helper()
		send, _ := ok(s.Handle(at(0), nodeC, wire.Claim{Room: "r"}))[0].(Send)
		a, _ := send.Frame.(wire.ClaimAnswer)
		return string(a.State)
	}
	ok(s.Handle(at(0), nodeA, leaseOf("r", 1, "one")))
	ok(s.Handle(at(0), nodeB, leaseOf("r", 1, "second")))
	if got := state(); got != "second" {
		t.Errorf("%q", got)
	}
	ok(s.Handle(at(0), nodeA, leaseOf("r", 1, "")))
	ok(s.Handle(at(0), nodeB, wire.Release{Room: "r", Incarnation: 1}))
	if got := state(); got != "second" || s.stateBytes != len("second") {
		t.Errorf("%q of %d bytes", got, s.stateBytes)
	}
}

func TestServiceRefuses(t *testing.T) {
	for what, f := range map[string]wire.Frame{
		"no room":      leaseOf("", 1, ""),
		"long room":    wire.Claim{Room: strings.Repeat("r", wire.MaxRoom+1)},
		"no TTL":       wire.Lease{Room: "r"},
		"negative TTL": wire.Lease{Room: "r", TTL: -time.Second},
		"large state":  leaseOf("r", 1, strings.Repeat("h", wire.MaxRoomState+1)),
		"holders":      holders("r", nodeA),
		"a command":    wire.Command{Room: "r"},
		"hello":        wire.Hello{},
		"nothing":      nil,
	} {
		s := newService()
		effects, err := s.Handle(at(0), nodeA, f)
		if err == nil || errors.Is(err, ErrFull) || len(effects) > 0 || s.Rooms() != 0 {
			t.Errorf("%s: %v, %v, %d rooms", what, effects, err, s.Rooms())
		}
	}
}

func TestServiceIsBounded(t *testing.T) {
	s := newService()
	full := func(what string, from identity.Name, f wire.Frame) {
		t.Helper()
		if _, err := s.Handle(at(0), from, f); !errors.Is(err, ErrFull) {
			t.Errorf("%s: %v", what, err)
		}
	}
	take := func(from identity.Name, f wire.Frame) {
		t.Helper()
		if _, err := s.Handle(at(0), from, f); err != nil {
			t.Fatal(err)
		}
	}
	// Limits per peer and in total.
	peers := []identity.Name{nodeA, nodeB, nodeC, nodeD, "eeeeeeeeee"}
	for i, from := range peers {
		for j := range maxLeases {
			take(from, leaseOf(fmt.Sprintf("room %d of %d", j, i), 1, ""))
		}
	}
	full("leases of a peer", nodeA, leaseOf("room 0 of 1", 1, ""))
	full("rooms", "ffffffffff", leaseOf("one more", 1, ""))
	take("ffffffffff", leaseOf("room 0 of 0", 1, ""))
	take(nodeA, leaseOf("room 0 of 0", 1, "")) // a renewal
	if s.Rooms() != maxRooms {
		t.Errorf("%d rooms", s.Rooms())
	}
	s.Tick(at(time.Hour))
	if s.Rooms() != 0 || len(s.leases) != 0 {
		t.Errorf("%d rooms and %d peers are left", s.Rooms(), len(s.leases))
	}

	// The limit per room.
	for i := range wire.MaxHolders {
		take(identity.Name(fmt.Sprintf("holder%04d", i)), leaseOf("r", 1, ""))
	}
	full("holders", nodeA, leaseOf("r", 1, ""))
	take("holder0007", leaseOf("r", 2, ""))

	// The limit on room state. The lease is still stored.
	large := strings.Repeat("h", wire.MaxRoomState)
	for i := range maxStateBytes / wire.MaxRoomState {
		take(nodeA, leaseOf(fmt.Sprint("large", i), 1, large))
	}
	full("state", nodeB, leaseOf("last", 1, "h"))
	take(nodeB, leaseOf("large1", 1, "small"))
	take(nodeB, leaseOf("last", 1, "h"))
	if s.stateBytes > maxStateBytes {
		t.Errorf("%d bytes of room state", s.stateBytes)
	}
}

// A holder vanishes just before it would renew its lease. A standby keeps its sessions for 90 s from then.
func TestStateOutlivesTheSessionsOfAVanishedHolder(t *testing.T) {
	for name, visitor := range map[string]identity.Name{"another node": nodeB, "the restarted holder": nodeA} {
		for _, visit := range []time.Duration{15 * time.Second, 40 * time.Second} {
			s := NewService()
			must(t)(s.Handle(at(0), nodeA, leaseOf("r", 1, "locked")))
			s.Tick(at(visit))
			must(t)(s.Handle(at(visit), visitor, leaseOf("r", 2, "")))
			must(t)(s.Handle(at(visit), visitor, wire.Release{Room: "r", Incarnation: 2}))
			last := at(renewInterval + 90*time.Second)
			s.Tick(last)
			expect(t, must(t)(s.Handle(last, nodeC, wire.Claim{Room: "r"})), Send{nodeC, wire.ClaimAnswer{Room: "r", Known: true, State: []byte("locked")}})
			if s.Tick(at(leaseTTL + retention)); s.Rooms() != 0 || s.stateBytes != 0 {
				t.Errorf("after a visit of %s at %v, %d rooms and %d bytes are left", name, visit, s.Rooms(), s.stateBytes)
			}
		}
	}
}
