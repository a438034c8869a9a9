package muc

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/signaling/module"
)

const notAllowed = "iq room error #adm not-allowed"

// lose marks the connections of exactly these clients as lost.
func (f *fixture) lose(jids ...string) {
	f.room.cfg.Lost = func(nick string) bool {
		return slices.ContainsFunc(jids, func(jid string) bool { return nickOf(jid) == nick })
	}
	f.take(f.room.ConnectivityChanged(f.now))
}

func withLogins(logins map[string]Rights) func(*Config) {
	return func(c *Config) {
		c.Rights = func(jid string) (Rights, bool) {
			rights := logins[jid]
			rights.Open, rights.Enter = true, true
			return rights, true
		}
	}
}

func TestFounderIsTheFirstParticipant(t *testing.T) {
	f := newFixture(t, withLogins(map[string]Rights{carol: {ChatOnly: true}}))
	f.join(carol, alice)
	f.take(f.room.Appear(f.now, Remote{Nick: nickOf(bob), JID: bob, Joined: 1}))
	f.advance(time.Minute)
	f.wantPresent("bbbbbbbb none/participant, cccccccc none/participant, aaaaaaaa owner/moderator")
	if got := f.room.state.values; !maps.Equal(got, foundedBy(alice)) {
		t.Errorf("state %v", got)
	}
}

func TestInterimRolesEndWhenTheOwnerIsBack(t *testing.T) {
	f := newRoomWith(t, alice, bob, carol, mallory)
	f.admin(alice, `<item nick="bbbbbbbb" affiliation="member"/>`)
	before := f.room.state.clone()
	f.lose(alice)
	f.admin(bob, `<item nick="cccccccc" affiliation="owner"/>`)
	f.admin(carol, `<item nick="bbbbbbbb" affiliation="owner"/><item nick="dddddddd" role="moderator"/>`)
	f.wantPresent("aaaaaaaa owner/moderator, bbbbbbbb owner/moderator, cccccccc owner/moderator, dddddddd none/moderator")
	if v := f.room.state.values; v["aff/"+bareJID(bob)] != "owner" || v["mod/dddddddd"] != "1" {
		t.Errorf("older releases do not find the roles in %v", v)
	}
	f.clear()
	f.lose()
	f.want(alice, "presence bbbbbbbb member/participant", "presence cccccccc none/participant", "presence dddddddd none/participant")
	if got := f.room.state.values; !maps.Equal(got, before) {
		t.Errorf("state %v, want %v", got, before)
	}
}

func TestSeniorOfTwoConcurrentStandInsRemains(t *testing.T) {
	f, other := newFixture(t), newFixture(t)
	f.join(alice, bob, carol, mallory)
	f.lose(alice)
	f.admin(bob, `<item nick="dddddddd" affiliation="owner"/>`)
	other.join(alice, bob, carol, mallory)
	other.lose(alice, bob)
	merged := f.room.state.clone()
	maps.Copy(merged, other.room.state.values)
	standIns := room.FieldStandIn.Combine(room.FieldStandIn.Get(f.room.state.values), room.FieldStandIn.Get(merged))
	f.take(f.room.SetState(f.now, merged.With(room.FieldStandIn.Set(standIns))))
	f.wantPresent("aaaaaaaa owner/moderator, bbbbbbbb owner/moderator, cccccccc none/participant, dddddddd owner/moderator")
}

func TestStandInIsAConnectedModeratorOrParticipant(t *testing.T) {
	f := newRoomWith(t, alice, bob, carol)
	f.admin(alice, `<item nick="cccccccc" role="moderator"/>`)
	f.lose(alice)
	f.wantPresent("aaaaaaaa owner/moderator, bbbbbbbb none/participant, cccccccc owner/moderator")
	f.lose(alice, carol)
	f.wantPresent("aaaaaaaa owner/moderator, bbbbbbbb owner/moderator, cccccccc none/moderator")
	f.lose(alice, bob, carol)
	if next := f.room.Next(); !next.IsZero() {
		t.Errorf("due %v", next)
	}
}

func TestInterimRolesCannotTouchAnOwner(t *testing.T) {
	f := newFixture(t, func(c *Config) { c.Domain = "meet.test" })
	f.join(alice, bob, carol, mallory)
	f.lose(alice)
	f.admin(bob, `<item nick="cccccccc" affiliation="owner"/><item nick="dddddddd" role="moderator"/>`)
	const end = `<message to="endconference.meet.test"><end_conference/></message>`
	for _, actor := range []string{bob, carol, mallory} {
		for _, change := range []string{`role="none"`, `role="participant"`, `affiliation="none"`, `affiliation="member"`, `affiliation="outcast"`} {
			f.admin(actor, `<item nick="aaaaaaaa" %s/>`, change)
			f.want(actor, notAllowed)
		}
		for _, text := range []string{end, `<iq to="` + roomJID + `" type="set" id="d"><query xmlns="` + nsOwner + `"><destroy/></query></iq>`} {
			f.send(actor, "%s", text)
			if got := strings.Join(f.inbox[actor], ","); len(f.other) > 0 || !strings.Contains(got, " error ") {
				t.Errorf("%s of %s brings %s and %v", text, nickOf(actor), got, f.other)
			}
		}
	}
	f.take(f.room.Remove(f.now, alice, ByItself))
	f.send(bob, end)
	if room.FieldDestroyed.Get(f.room.state.values).At == 0 {
		t.Error("the stand-in cannot end a meeting that the owner has left")
	}
}

func TestStandInCannotLockAnOwnerOut(t *testing.T) {
	for name, login := range map[string]Rights{"founder": {User: "u"}, "host": {User: "u", Host: true}} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, withLogins(map[string]Rights{alice: login, carol: login, mallory: {User: "u"}}))
			claim := f.redeem(alice, Claim{})
			f.join(bob, mallory)
			f.lose(alice)
			for range 2 { // in the roster, and gone
				for _, device := range []string{alice, mallory} {
					f.admin(bob, `<item jid="%s" affiliation="outcast"/>`, bareJID(device))
					f.want(bob, notAllowed)
				}
				f.take(f.room.Remove(f.now, alice, Gone))
			}
			f.enter("plain@meet.test/r", nickOf(alice), "", "")
			f.admin(bob, `<item nick="aaaaaaaa" role="none"/>`) // would end the owner's seat
			f.want(bob, notAllowed)
			f.admin(bob, `<item nick="aaaaaaaa" affiliation="outcast"/>`)
			f.configure(bob, fieldSecret, "one", fieldMembersOnly, "1")
			f.redeem(carol, Claim{})
			f.wantInside("without its ticket", carol, false)
			f.redeem(carol, claim)
			f.wantPresent("cccccccc owner/moderator, bbbbbbbb member/participant, dddddddd member/participant")
		})
	}
}

func TestEndOfAnInterimGrantLeavesNoOutcastInside(t *testing.T) {
	f := newRoomWith(t, alice, bob)
	f.lose(alice)
	f.admin(bob, `<item jid="%[1]s" affiliation="outcast"/><item jid="%[1]s" affiliation="owner"/>`, bareJID(carol))
	f.join(carol)
	f.lose()
	f.wantPresent("aaaaaaaa owner/moderator, bbbbbbbb none/participant, cccccccc none/participant")
}

func TestOwnerFromAReleaseWithoutSeatsEndsTheInterim(t *testing.T) {
	f := newRoomWith(t, alice, bob)
	f.redeem(carol, Claim{Seat: bareJID(mallory), Joined: room.At(f.now)})
	f.take(f.room.Write(f.now, room.FieldAffiliation.Of(bareJID(mallory)).Set(affMember), room.FieldAffiliation.Of(bareJID(carol)).Set(affOwner)))
	f.lose(alice, carol)
	f.lose(alice)
	f.wantPresent("aaaaaaaa owner/moderator, bbbbbbbb none/participant, cccccccc owner/moderator")
}

func TestStandInWaitsForTheOwner(t *testing.T) {
	for name, c := range map[string]struct {
		wait  time.Duration
		begin func(*fixture)
	}{
		"stop": {3 * time.Second, func(f *fixture) {
			f.appear(alice, "")
			f.join(bob)
			f.vanish(nickOf(alice), room.Gone, "", "")
		}},
		"crash": {3 * time.Second, func(f *fixture) {
			f.take(f.room.Admit(f.now, bob, session.Occupancy{Nick: nickOf(bob), Joined: f.now, Moderator: "aaaaaaaa"}))
		}},
		"restore": {30 * time.Second, func(f *fixture) {
			w := room.FieldRestored.Set(room.Restoration{At: room.At(f.now), Meeting: "m"})
			f.setState(w.Key, w.Value, room.FieldAffiliation.Key+bareJID(alice), affOwner)
			f.enter(bob, nickOf(bob), "", "")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			c.begin(f)
			f.advance(c.wait - 1)
			f.wantPresent("bbbbbbbb none/participant")
			f.advance(1)
			f.want(bob, "presence bbbbbbbb owner/moderator 110")
			f.now = f.now.Add(time.Second)
			f.join(alice)
			f.wantPresent("bbbbbbbb none/participant, aaaaaaaa owner/moderator")
		})
	}
}

func TestOwnerOutlastsAPartition(t *testing.T) {
	m := newMeeting(t)
	cut, rest := m.nodes[0], m.nodes[1:]
	owner, _ := cut.room.Occupant(nickOf(alice))
	cut.holds, m.sequencer = false, 1 // nothing reaches the owner's node
	rest[0].room.SetSequencer(true)
	for _, n := range rest {
		n.apply(n.room.Vanish(m.now, room.Removal{Endpoint: "aaaaaaaa", Cause: room.Gone}))
	}
	m.settle()
	m.clear()
	m.admin(bob, `<item nick="cccccccc" affiliation="owner"/>`)
	m.admin(carol, `<item jid="%s" affiliation="outcast"/>`, bareJID(alice))
	m.settle()
	m.received(t, carol, "presence cccccccc owner/moderator 110", notAllowed)
	m.configure(bob, fieldSecret, "one")

	cut.holds = true
	cut.room.SetSequencer(false)
	cut.write(m.state)
	cut.apply(cut.room.SetState(m.now, cut.values()))
	cut.apply(cut.room.Readmit(m.now, owner.Nick, module.FieldPassword.Key))
	cut.apply([]Effect{Joined{Occupant: owner}})
	m.want(t, "aaaaaaaa owner/moderator, bbbbbbbb none/participant, cccccccc none/participant")
}
