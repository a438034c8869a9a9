package muc

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// advance moves the clock forward and runs the room's timers.
func (f *fixture) advance(d time.Duration) {
	f.now = f.now.Add(d)
	f.clear()
	f.take(f.room.Tick(f.now))
}

func TestFlappingOccupantDoesNotBecomeOwner(t *testing.T) {
	f := newRoomWith(t, alice)
	f.take(f.room.Appear(f.now, Remote{Nick: "bbbbbbbb", JID: bob, Joined: 1}))
	f.advance(time.Second)
	f.vanish("bbbbbbbb", room.Gone, "", "")
	f.advance(time.Minute)
	f.want(alice)
	f.wantPresent("aaaaaaaa owner/moderator")
}

// The founder makes another occupant an owner or moderator, and stays an owner itself.
func TestGrantKeepsTheOwner(t *testing.T) {
	for name, item := range map[string]string{"owner": `affiliation="owner"`, "moderator": `role="moderator"`} {
		t.Run(name, func(t *testing.T) {
			f := newRoomWith(t, bob, carol)
			f.admin(bob, `<item nick="cccccccc" %s/>`, item)
			w := first[Write](f.other).Fields
			if len(w) != 1 {
				t.Errorf("writes %v", w)
			}
			f.advance(time.Minute)
			f.want(bob)
			if o, _ := f.room.Occupant("bbbbbbbb"); o.Affiliation != affOwner {
				t.Errorf("present: %s", f.occupantSummary())
			}
		})
	}
}

func TestRoleEndsWithTheOccupancy(t *testing.T) {
	for cause, want := range map[Cause]string{ByItself: "none/participant", Kicked: "none/participant", Gone: "none/moderator"} {
		f := newRoomWith(t, alice, bob)
		f.admin(alice, `<item nick="bbbbbbbb" role="moderator"/>`)
		f.clear()
		f.take(f.room.Remove(f.now, bob, cause))
		if w := first[Write](f.other).Fields; cause != Gone && (len(w) != 1 || w[0] != room.Write{Key: room.FieldModerator.Key + "bbbbbbbb"}) {
			t.Errorf("%v: writes %v", cause, w)
		}
		f.join(bob)
		f.wantPresent("aaaaaaaa owner/moderator, bbbbbbbb " + want)
	}
}

func TestOnlyTheSequencerWrites(t *testing.T) {
	f := newRoomWith(t, alice, bob)
	f.admin(alice, `<item nick="bbbbbbbb" role="moderator"/>`)
	f.room.SetSequencer(false)
	f.clear()
	f.take(f.room.Remove(f.now, bob, ByItself))
	if count[Write](f.other) != 0 {
		t.Errorf("effects %+v", f.other)
	}
}

// The burst already shows the stand-in demoted, so the joiner is not told again.
func TestOwnerReturnsAfterHandOver(t *testing.T) {
	f := newRoomWith(t, alice, carol, bob)
	f.send(alice, `<iq to="%s" type="set" id="1"><query xmlns="http://jabber.org/protocol/muc#admin"><item nick="aaaaaaaa" affiliation="owner"/></query></iq>`, roomJID)
	f.take(f.room.Remove(f.now, alice, Gone))
	occupancy, _ := f.room.Export(bob)
	f.take(f.room.Remove(f.now, bob, Moved))
	f.take(f.room.Admit(f.now, bob, occupancy))
	f.enter(alice, nickOf(alice), "", "")
	f.want(alice, "presence focus owner/moderator", "presence cccccccc none/participant", "presence bbbbbbbb none/participant",
		"presence aaaaaaaa owner/moderator 100 110", "message room groupchat subject")
	f.want(bob, "presence aaaaaaaa owner/moderator", "presence cccccccc none/participant")
}
