package muc

import (
	"maps"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

func TestSetMeetingTellsTheRefusedNothing(t *testing.T) {
	for name, restriction := range map[string]room.Write{
		"password": module.FieldPassword.Set("one"),
		"lobby":    module.FieldMembersOnly.Set(true),
		"ban":      room.FieldAffiliation.Of(bareJID(mallory)).Set(affOutcast),
	} {
		t.Run(name, func(t *testing.T) {
			older := foundedBy(alice)
			maps.Copy(older, room.Values{
				restriction.Key: restriction.Value, room.FieldSubject.Key: "aaaaaaaa 1 secret", room.FieldAffiliation.Key + bareJID(bob): affMember,
			})
			f := newRoomWith(t, mallory)
			f.enter(bob, nickOf(bob), "one", "")
			f.admin(mallory, `<item nick="bbbbbbbb" affiliation="owner"/>`)
			f.send(mallory, `<message to="%s" type="groupchat"><body>x</body></message>`, roomJID)
			f.appear(carol, "")
			f.clear()
			f.take(f.room.SetMeeting(f.now, older, false))
			f.wantPresent("bbbbbbbb member/participant")
			if got := f.inbox[mallory]; len(got) != 2 || strings.Count(strings.Join(got, ","), " unavailable ") != 2 {
				t.Errorf("the refused occupant received %q", got)
			}
			if got := strings.Join(f.inbox[bob], ","); !strings.Contains(got, "subject=secret") {
				t.Errorf("the admitted occupant received %s", got)
			}
			if count[Write](f.other)+count[Empty](f.other)+len(f.room.History()) > 0 || len(f.room.Attendees(f.now)) != 1 {
				t.Errorf("effects %v, history %v, attendees %v", f.other, f.room.History(), f.room.Attendees(f.now))
			}

			alone := newFixture(t)
			alone.join(mallory)
			if effects := alone.room.SetMeeting(alone.now, older, false); count[Empty](effects) != 1 {
				t.Errorf("effects %+v", effects)
			}
		})
	}
}

func TestBotDoesNotKeepAMeetingGoing(t *testing.T) {
	f := newFixture(t, withRecorder, withLogins(map[string]Rights{bob: {ChatOnly: true}}))
	f.join(bob, alice)
	f.jibri(alice, startFile)
	f.turnOn(recording.File)
	if f.room.IsVacant() || !f.recording(recording.File).IsActive() {
		t.Fatal("the first participant cannot record beside a bot")
	}
	f.take(f.room.Remove(f.now, alice, ByItself))
	if !f.room.IsVacant() || f.room.Admission().IsOpen() || f.room.HasMedia() {
		t.Error("a bot keeps the meeting going")
	}
	f.take(f.room.SetMeeting(f.now, f.room.Inheritance(f.now, carol), true))
	f.join(carol, alice)
	f.wantPresent("bbbbbbbb none/participant, cccccccc owner/moderator, aaaaaaaa none/participant")
	if got := f.recording(recording.File); got.ID != "" {
		t.Errorf("the next meeting has the recording %+v", got)
	}
}
