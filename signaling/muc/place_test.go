package muc

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
)

const breakoutID = "0000000a"

func (f *fixture) breakoutRequest(from, action string) {
	f.t.Helper()
	f.send(from, `<iq to="breakout.meet.test" type="set" id="b"><breakout_rooms type="features/breakout-rooms/%s"/></iq>`, action)
}

func (f *fixture) switchRoom(jid string) {
	f.t.Helper()
	f.send(jid, `<presence to="%s/%s" type="unavailable"><status>switch_room</status></presence>`, roomJID, nickOf(jid))
}

func (f *fixture) relocate(jid, place string) {
	f.t.Helper()
	f.clear()
	f.take(f.room.Relocate(f.now, jid, place, nil))
}

func (f *fixture) wantPlace(jid, want string) {
	f.t.Helper()
	if o, ok := f.room.OccupantByJID(jid); !ok || o.Place != want {
		f.t.Errorf("%s is in the meeting: %v, at %q; want %q", nickOf(jid), ok, o.Place, want)
	}
}

// newBreakoutFixture has a breakout room, and one occupant in transit.
func newBreakoutFixture(t *testing.T, away string) *fixture {
	f := newHostedFixture(t)
	f.breakoutRequest(alice, "add")
	f.switchRoom(away)
	return f
}

func TestPlaceIsKeptOnlyInAMeetingWithBreakoutRooms(t *testing.T) {
	f := newHostedFixture(t)
	f.switchRoom(bob)
	f.wantPresent("aaaaaaaa owner/moderator, cccccccc none/participant")

	f = newBreakoutFixture(t, bob)
	f.want(bob, "presence bbbbbbbb unavailable none/none 110 status=switch_room")
	f.want(carol, "presence bbbbbbbb unavailable none/none status=switch_room")
	f.wantPlace(bob, module.InTransit)
	if count[Left](f.other) > 0 || first[Relocated](f.other).Occupant.Place != module.InTransit {
		t.Errorf("effects %+v", f.other)
	}
}

func TestModeratorKeepsItsRoleWhileAwayAndReturnsWithoutThePassword(t *testing.T) {
	f := newBreakoutFixture(t, alice)
	f.relocate(alice, breakoutID)
	f.wantPlace(alice, breakoutID)
	f.advance(time.Hour)
	f.configure(alice, fieldSecret, "coral")
	f.want(alice, "iq room result #cfg")
	f.enter(alice, nickOf(alice), "", "")
	f.want(bob, "presence aaaaaaaa owner/moderator")
	f.wantPlace(alice, "")
}

func TestOccupantWhoIsAwayTakesNoPartInTheMainRoom(t *testing.T) {
	f := newBreakoutFixture(t, bob)
	f.relocate(bob, breakoutID)
	if seen := f.burst(mallory); len(seen) != 2 || seen[nickOf(bob)] != "" {
		t.Errorf("a joiner sees %v", seen)
	}
	f.say(carol, "m", "<body>hi</body>")
	f.want(bob)
	f.send(alice, `<message to="avmoderation.meet.test"><av_moderation enable="true" mediaType="audio"/></message>`)
	f.want(bob)
	f.send(carol, `<message to="%s/bbbbbbbb" type="chat"><body>hi</body></message>`, roomJID)
	f.want(carol, "message bbbbbbbb error item-not-found")
	f.say(bob, "m", "<body>hi</body>")
	f.want(bob, "message room error #m not-acceptable")
	f.send(bob, `<message to="polls.meet.test"/>`)
	if got := f.refusal(bob); got != "not-acceptable" {
		t.Errorf("a poll request is refused with %q", got)
	}
}

// Otherwise the focus would wait for the client's features until its timeout, and then assume the fewest.
func TestOccupantWhoIsAwayStillAnswersTheFocus(t *testing.T) {
	f := newBreakoutFixture(t, bob)
	for kind, want := range map[string]int{"result": 1, "error": 1, "set": 0} {
		f.send(bob, `<iq to="%s/focus" type="%s" id="q"><query xmlns="urn:test"/></iq>`, roomJID, kind)
		if got := count[FocusIQ](f.other); got != want {
			t.Errorf("an IQ of type %s reaches the focus %d times, want %d", kind, got, want)
		}
	}
}

func TestOccupantWhoIsAwayIsRemovedUnseen(t *testing.T) {
	f := newBreakoutFixture(t, bob)
	f.admin(alice, `<item nick="bbbbbbbb" role="none"/>`)
	f.want(bob, "presence bbbbbbbb unavailable none/none by aaaaaaaa 307 110")
	f.want(carol)
	f.wantPresent("aaaaaaaa owner/moderator, cccccccc none/participant")
}

func TestRecallDuringATransitIsRepeatedOnArrival(t *testing.T) {
	f := newBreakoutFixture(t, bob)
	f.now = f.now.Add(time.Second)
	f.breakoutRequest(alice, "recall")
	f.now = f.now.Add(time.Second)
	f.relocate(bob, breakoutID)
	if st := f.last[bob]; st == nil || childText(st, nsJitmeet, "json-message") != `{"event":"features/breakout-rooms/move-to-room","roomJid":"`+roomJID+`","type":"breakout_rooms"}` {
		t.Errorf("bob got %v", f.inbox[bob])
	}
}

func TestRoomListIsThrottledAndSkipsThoseInTransit(t *testing.T) {
	f := newBreakoutFixture(t, bob)
	served := func(want ...string) {
		t.Helper()
		for _, jid := range []string{alice, bob, carol} {
			if (len(f.inbox[jid]) == 1) != slices.Contains(want, jid) {
				t.Errorf("%s got %v", nickOf(jid), f.inbox[jid])
			}
		}
	}
	f.advance(0)
	served(alice, carol)
	f.relocate(bob, breakoutID)
	f.advance(200 * time.Millisecond)
	served(bob)
	f.advance(100 * time.Millisecond)
	served(alice, carol)
	f.advance(time.Second)
	served()
	if due := f.room.Next(); !due.IsZero() {
		t.Errorf("a timer is due at %v", due)
	}
}

// A host who has reloaded resumes at a node that knows only a guest. Before that node's next tick, another guest arrives
// and returns from a breakout room. The host's role never changes in its record, so nobody would correct the burst.
func TestReturnRightAfterTheHostHasResumed(t *testing.T) {
	crashed := newFixture(t, func(c *Config) { c.Domain = "meet.test" })
	claim := crashed.redeem(mallory, Claim{})
	crashed.join(bob, carol)
	crashed.breakoutRequest(mallory, "add")
	crashed.redeem(alice, claim)
	crashed.take(crashed.room.Remove(crashed.now, mallory, Gone))
	crashed.switchRoom(carol)
	crashed.wantPlace(carol, module.InTransit)
	guest, _ := crashed.room.OccupantByJID(bob)

	f := newFixture(t)
	f.now = crashed.now
	f.room.SetSequencer(false)
	f.take(f.room.SetState(f.now, crashed.room.state.clone()))
	f.take(f.room.Appear(f.now, Remote{Nick: guest.Nick, JID: bob, Joined: guest.Joined}))
	for _, jid := range []string{alice, carol} {
		occupancy, _ := crashed.room.Export(jid)
		f.take(f.room.Admit(f.now, jid, occupancy))
	}
	f.enter(carol, nickOf(carol), "", "")
	f.take(f.room.Tick(f.now))
	if got := f.inbox[carol]; !slices.Contains(got, "presence aaaaaaaa owner/moderator occupant-id") {
		t.Errorf("the host is not shown as a moderator: %q", got)
	}
}
