package muc

import (
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

func TestReadmit(t *testing.T) {
	locked := "presence bbbbbbbb unavailable none/none (the room was locked) 307"
	for name, c := range map[string]struct {
		given  string
		fields []string
		want   string // what alice sees
	}{
		"open":            {"", nil, ""},
		"right password":  {"one", []string{module.FieldPassword.Key, "one"}, ""},
		"no password":     {"", []string{module.FieldPassword.Key, "one"}, locked},
		"wrong password":  {"two", []string{module.FieldPassword.Key, "one"}, locked},
		"no member":       {"", []string{module.FieldMembersOnly.Key, "1"}, locked},
		"member":          {"", []string{module.FieldMembersOnly.Key, "1", room.FieldAffiliation.Key + bareJID(bob), "member"}, ""},
		"member, no pass": {"", []string{module.FieldPassword.Key, "one", room.FieldAffiliation.Key + bareJID(bob), "member"}, "presence bbbbbbbb unavailable member/none (the room was locked) 307"},
		"owner, no pass":  {"", []string{module.FieldPassword.Key, "one", room.FieldAffiliation.Key + bareJID(bob), "owner"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := newRoomWith(t, alice)
			f.enter(bob, "bbbbbbbb", c.given, "")
			f.setState(c.fields...)
			key := append(c.fields, module.FieldPassword.Key)[0]
			f.clear()
			f.take(f.room.Readmit(f.now, "bbbbbbbb", key))
			if c.want == "" {
				f.want(alice)
				return
			}
			if got := f.inbox[alice]; len(got) == 0 || got[0] != c.want {
				t.Errorf("alice received %v", got)
			}
			if l := first[Left](f.other); l.Cause != Kicked {
				t.Errorf("effects %+v", f.other)
			}
			f.take(f.room.Readmit(f.now, "bbbbbbbb", key))
			f.enter(bob, "bbbbbbbb", "", "")
			if len(f.inbox[bob]) != 1 {
				t.Errorf("came back with %v", f.inbox[bob])
			}
		})
	}
}

func TestReadmitOnlyLocalOccupants(t *testing.T) {
	f := newRoomWith(t, alice)
	f.appear(bob, "")
	f.setState(module.FieldPassword.Key, "x")
	f.clear()
	f.take(f.room.Readmit(f.now, "bbbbbbbb", module.FieldPassword.Key))
	f.take(f.room.Readmit(f.now, "99999999", module.FieldPassword.Key))
	f.want(alice)
}

// The new node does not know which password the occupant gave.
func TestReadmitAfterMove(t *testing.T) {
	f := newRoomWith(t, alice, bob)
	f.enter(carol, "cccccccc", "one", "")
	value, _ := f.room.Export(carol)
	f.take(f.room.Remove(f.now, carol, Moved))
	f.take(f.room.Admit(f.now, carol, value))
	f.setState(module.FieldPassword.Key, "one")
	f.take(f.room.Readmit(f.now, "cccccccc", module.FieldPassword.Key))
	f.wantPresent("aaaaaaaa owner/moderator, bbbbbbbb none/participant")
}
