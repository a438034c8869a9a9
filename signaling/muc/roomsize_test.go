package muc

import (
	"slices"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/builtin"
)

const keyRoomSize = "roomsize"

func limitedTo(size string) func(*Config) {
	return func(c *Config) { c.Settings = module.Settings{"max-room-size": size} }
}

func TestRoomSizeCountsAllNodes(t *testing.T) {
	f := newFixture(t, limitedTo("2"))
	f.join(alice)
	f.appear(bob, "")
	f.enter(carol, "cccccccc", "", "")
	f.want(carol, "presence cccccccc error service-unavailable")
	f.vanish("bbbbbbbb", room.ByItself, "", "")
	f.join(carol)
}

func TestRoomSizeBecomesRoomState(t *testing.T) {
	for name, c := range map[string]struct {
		setting, stored string
		want            []room.Write
	}{
		"default":         {"500", "", nil},
		"set":             {"3", "", []room.Write{{Key: keyRoomSize, Value: "3"}}},
		"lower":           {"3", "4", []room.Write{{Key: keyRoomSize, Value: "3"}}},
		"higher":          {"5", "4", nil},
		"default, stored": {"500", "4", nil},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, limitedTo(c.setting), func(c *Config) { c.Modules = module.NewList(*builtin.Modules.Owner(keyRoomSize)) })
			f.join(alice)
			f.setState(keyRoomSize, c.stored)
			f.take(f.room.Tick(f.now))
			if got := first[Write](f.other).Fields; !slices.Equal(got, c.want) || !f.room.Next().IsZero() {
				t.Errorf("writes %v, want %v; next tick at %v", got, c.want, f.room.Next())
			}
			f.want(alice) // it is no change of the configuration form
		})
	}
}

func TestRoomSizeOfAnotherNodeApplies(t *testing.T) {
	f := newRoomWith(t, alice, bob)
	f.setState(keyRoomSize, "2")
	f.enter(carol, "cccccccc", "", "")
	f.want(carol, "presence cccccccc error service-unavailable")
}

func TestRoomSizeKeepsThePlaceOfAReloadOnce(t *testing.T) {
	f := newFixture(t, limitedTo("2"))
	f.join(alice)
	claim := f.redeem(bob, Claim{})
	f.redeem(carol, claim) // bob reloads while his last occupancy is still shown
	if _, ok := f.room.Occupant("cccccccc"); !ok {
		t.Errorf("the reload is refused: %v", f.inbox[carol])
	}
	f.redeem(mallory, claim)
	f.want(mallory, "presence dddddddd error service-unavailable")
}

// returnTo has a client with a new JID return to a seat whose last occupancy is still shown, and reports whether it may.
func (f *fixture) returnTo(claim Claim, nick string) bool {
	f.t.Helper()
	f.redeem(nick+alice[8:], claim)
	_, ok := f.room.Occupant(nick)
	return ok
}

func TestRoomSizeKeepsThePlacesOfSeveralReturns(t *testing.T) {
	f := newFixture(t, limitedTo("3"))
	f.join(alice)
	claims := []Claim{f.redeem(bob, Claim{}), f.redeem(carol, Claim{})}
	if !f.returnTo(claims[0], "0000000b") || !f.returnTo(claims[1], "0000000c") {
		t.Errorf("a return is refused; present: %s", f.occupantSummary())
	}
	f.enter(mallory, "dddddddd", "", "")
	f.want(mallory, "presence dddddddd error service-unavailable")
}

// Both sides of a partition wrote the limit, so that everybody is checked again when it heals.
func TestRoomSizeRemovesNobodyAtAMerge(t *testing.T) {
	f := newFixture(t, limitedTo("2"))
	f.appear(alice, "")
	f.join(carol)
	f.take(f.room.Appear(f.now, Remote{Nick: "bbbbbbbb", JID: bob, Joined: 1}))
	f.setState(keyRoomSize, "2")
	if effects := f.room.Readmit(f.now, "cccccccc", keyRoomSize); len(effects) > 0 {
		t.Errorf("the last of three is removed; present: %s", f.occupantSummary())
	}
}
