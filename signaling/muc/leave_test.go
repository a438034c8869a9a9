package muc

import (
	"fmt"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
)

func TestLeave(t *testing.T) {
	f := newRoomWith(t, alice, bob, carol)
	f.send(bob, `<presence to="%s/bbbbbbbb" type="unavailable" id="bye"/>`, roomJID)
	f.want(alice, "presence bbbbbbbb unavailable none/none")
	f.want(carol, "presence bbbbbbbb unavailable none/none")
	f.want(bob, "presence bbbbbbbb unavailable #bye none/none 110")
	f.wantPresent("aaaaaaaa owner/moderator, cccccccc none/participant")
	if l := f.other[0].(Left); l.Cause != ByItself || l.Occupant.JID != bob || len(f.other) != 1 {
		t.Errorf("effects %v", f.other)
	}
	f.send(bob, `<message to="%s" type="groupchat"><body>still here?</body></message>`, roomJID)
	f.want(bob, "message room error not-acceptable")
	f.want(alice)
}

// The status text of a leaving occupant reaches all occupants, including those at other nodes (XEP-0045 7.14).
func TestLeaveStatus(t *testing.T) {
	f := newRoomWith(t, alice, bob, carol)
	f.send(bob, `<presence to="%s/bbbbbbbb" type="unavailable"><status>changed room</status></presence>`, roomJID)
	f.want(alice, "presence bbbbbbbb unavailable none/none status=changed room")
	f.want(bob, "presence bbbbbbbb unavailable none/none 110 status=changed room")
	left := f.other[0].(Left)
	if left.Reason != "changed room" {
		t.Errorf("the other nodes are told %q", left.Reason)
	}
	f.clear()
	f.send(carol, `<presence to="%s/cccccccc" type="unavailable"><status>%s</status></presence>`, roomJID, strings.Repeat("x", 2000))
	f.want(alice, "presence cccccccc unavailable none/none")

	there := newFixture(t)
	there.join(alice)
	there.appear(bob, "")
	there.clear()
	there.take(there.room.Vanish(there.now, room.Removal{Endpoint: "bbbbbbbb", Cause: room.ByItself, Reason: left.Reason}))
	there.want(alice, "presence bbbbbbbb unavailable none/none status=changed room")
}

func TestRemovedByTheServer(t *testing.T) {
	for cause, code := range map[Cause]string{Gone: "333", Failed: "333", Kicked: "307"} {
		t.Run(fmt.Sprint("cause ", cause), func(t *testing.T) {
			f := newRoomWith(t, alice, bob)
			f.take(f.room.Remove(f.now, bob, cause))
			f.want(alice, "presence bbbbbbbb unavailable none/none "+code)
			f.want(bob, "presence bbbbbbbb unavailable none/none "+code+" 110")
			if l := f.other[0].(Left); l.Cause != cause {
				t.Errorf("cause %v", l.Cause)
			}
			f.clear()
			if effects := f.room.Remove(f.now, bob, cause); effects != nil {
				t.Errorf("removed twice: %v", effects)
			}
		})
	}
}

func TestNextModerator(t *testing.T) {
	f := newRoomWith(t, alice, bob, carol)
	f.send(alice, `<presence to="%s/aaaaaaaa" type="unavailable"/>`, roomJID)
	f.want(bob, "presence aaaaaaaa unavailable owner/none", "presence bbbbbbbb owner/moderator 110")
	f.want(carol, "presence aaaaaaaa unavailable owner/none", "presence bbbbbbbb owner/moderator")
	if count[RoleChanged](f.other) != 1 {
		t.Errorf("effects %v", f.other)
	}
	f.send(carol, `<presence to="%s/cccccccc" type="unavailable"/>`, roomJID)
	f.want(bob, "presence cccccccc unavailable none/none")
}

func TestNextOwnerIsAModerator(t *testing.T) {
	f := newRoomWith(t, alice, bob, carol)
	f.admin(alice, `<item nick="cccccccc" role="moderator"/>`)
	f.send(alice, `<presence to="%s/aaaaaaaa" type="unavailable"/>`, roomJID)
	f.want(bob, "presence aaaaaaaa unavailable owner/none", "presence cccccccc owner/moderator") // the grant made alice an explicit owner
	f.wantPresent("bbbbbbbb none/participant, cccccccc owner/moderator")
}

func TestEmptyRoomResets(t *testing.T) {
	f := newRoomWith(t, alice)
	f.configure(alice, fieldSecret, "secret")
	f.send(alice, `<message to="%s" type="groupchat"><subject>S</subject></message>`, roomJID)
	f.send(alice, `<presence to="%s/aaaaaaaa" type="unavailable"/>`, roomJID)
	if _, ok := f.other[len(f.other)-1].(Empty); !ok || count[Left](f.other) != 1 {
		t.Errorf("effects %v", f.other)
	}
	f.enter(bob, "bbbbbbbb", "", "")
	f.want(bob,
		"presence focus owner/moderator",
		"presence bbbbbbbb owner/moderator 201 100 110",
		"message room groupchat subject")
}
