package muc

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// redeem joins with a claim, and returns the claim of the next ticket.
func (f *fixture) redeem(jid string, claim Claim) Claim {
	f.t.Helper()
	f.clear()
	f.take(f.room.Redeem(f.now, jid, f.parse(jid, fmt.Sprintf(`<presence to="%s/%s"><x xmlns="%s"/></presence>`, roomJID, nickOf(jid), nsMUC)), claim))
	f.now = f.now.Add(time.Second)
	next, _ := f.room.NextClaim(nickOf(jid))
	return next
}

func TestInterruptSends332OnlyToTheOccupant(t *testing.T) {
	f := newRoomWith(t, alice, bob)
	f.take(f.room.Interrupt(f.now, bob))
	f.want(bob, "presence bbbbbbbb unavailable none/none 332 110")
	f.want(alice, "presence bbbbbbbb unavailable none/none 333")
}

func TestEveryOccupantOfTheFoundersSeatModerates(t *testing.T) {
	f := newFixture(t)
	claim := f.redeem(alice, Claim{})
	f.join(bob)
	f.redeem(carol, claim)
	f.wantPresent("cccccccc owner/moderator, aaaaaaaa owner/moderator, bbbbbbbb none/participant")
}

func TestKickEndsEveryOccupancyOfASeat(t *testing.T) {
	f := newRoomWith(t, alice)
	claim := f.redeem(bob, Claim{})
	f.admin(alice, `<item nick="bbbbbbbb" affiliation="owner"/>`)
	f.redeem(carol, claim)
	f.admin(alice, `<item nick="cccccccc" role="none"/>`)
	f.wantPresent("aaaaaaaa owner/moderator")
	f.redeem(mallory, claim)
	f.want(mallory, "presence dddddddd error forbidden")
	f.join(bob)
	f.wantPresent("aaaaaaaa owner/moderator, bbbbbbbb none/participant")
}

func TestClientsCannotNameASeat(t *testing.T) {
	f := newFixture(t)
	f.redeem(alice, Claim{})
	f.admin(alice, `<item nick="aaaaaaaa" affiliation="owner"/>`)
	f.enter(mallory, nickOf(mallory), "", string(appendSeat(nil, bareJID(alice))))
	if o, _ := f.room.Occupant(nickOf(mallory)); o.Moderator() || strings.Contains(string(o.Presence), "occupant-id") {
		t.Errorf("%s with %s", o.Role, o.Presence)
	}
}

// The sequencer's release has no seats, so it knows an occupant only by its own JID and nick.
func TestNodeWithoutSeatsDecides(t *testing.T) {
	f := newRoomWith(t, alice)
	f.room.SetSequencer(false)
	f.redeem(carol, Claim{Seat: bareJID(bob), Nick: nickOf(bob), Joined: room.At(f.now)})
	f.setState(room.FieldAffiliation.Key+bareJID(alice), affOwner, room.FieldAffiliation.Key+bareJID(carol), affOwner)
	f.wantPresent("aaaaaaaa owner/moderator, cccccccc owner/moderator")
	f.setState(room.FieldAffiliation.Key+bareJID(bob), affOwner, room.FieldAffiliation.Key+bareJID(carol), affOutcast)
	f.wantPresent("aaaaaaaa owner/moderator")
}

func TestSeatDoesNotReplaceALogin(t *testing.T) {
	for name, c := range map[string]struct {
		rights Rights
		want   string
	}{
		"a guest returns before the host": {Rights{Enter: true, Follower: true}, "cccccccc none/participant"},
		"guests may no longer enter":      {Rights{}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, func(cfg *Config) { cfg.Rights = func(string) (Rights, bool) { return c.rights, true } })
			f.redeem(alice, Claim{})
			f.redeem(carol, Claim{Seat: bareJID(bob), Nick: nickOf(bob), Joined: room.At(f.now)})
			f.wantPresent(c.want)
		})
	}
}
