package breakout

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func inherit(f *Fixture, main room.Values) {
	f.Helper()
	f.Room.MainRules = Rules(Builtin, main)
	f.Commit(Inherit(Builtin.Breakout, f.Room)...)
	if again := Inherit(Builtin.Breakout, f.Room); len(again) > 0 {
		f.Errorf("a second pass writes %v", again)
	}
}

func wantListed(f *Fixture, part string, want bool) {
	f.Helper()
	if list := roomList(f, f.Now); strings.Contains(list, part) != want {
		f.Errorf("want %s (%t) in %s", part, want, list)
	}
}

func TestEveryHostControlIsInherited(t *testing.T) {
	f, main := NewFixture(t, Component("metadata")), room.Values{}.With((^module.Controls(0)).Writes("alice")...)
	main.With(room.FieldVisitor.Of("b").Set(true))
	inherit(f, main)
	for key, value := range main {
		if got := f.Room.State[key]; len(got) != len(value) {
			t.Errorf("%s is %q, want %q", key, got, value)
		}
	}
	inherit(f, room.Values{}.With(module.FieldMetadata.Of("stage").Set(`{}`), module.FieldPassword.Set("coral")))
	for key, value := range f.Room.State {
		if value != "{}" || key == "meta/stage" {
			t.Errorf("without rules, %s is %q", key, value)
		}
	}
}

func TestRuleOfOneRoomHoldsUntilItChangesInTheMainRoom(t *testing.T) {
	f, permissions := NewFixture(t, Component("metadata")), module.FieldMetadata.Of("permissions")
	inherit(f, room.Values{}.With(permissions.Set(`{"groupChatRestricted":true}`)))
	f.Commit(permissions.Set(`{"privateChatRestricted":true}`))
	for _, c := range []struct {
		main string
		want module.Restrictions
	}{
		{`{"groupChatRestricted":true,"privateChatRestricted":false,"pollCreationRestricted":true}`, module.Restrictions{PrivateChat: true, Polls: true}},
		{`7`, module.Restrictions{PrivateChat: false}},
		{`{"groupChatRestricted":true}`, module.Restrictions{GroupChat: true}},
	} {
		inherit(f, room.Values{}.With(permissions.Set(c.main)))
		if got := module.Restricted(f.Room.State); got.GroupChat != c.want.GroupChat || got.Polls != c.want.Polls || got.PrivateChat != c.want.PrivateChat {
			t.Errorf("after %s: %+v, want %+v", c.main, got, c.want)
		}
	}
}

func TestApprovalsFollowIntoABreakoutRoomAndGroupsMayTalk(t *testing.T) {
	f, main := NewFixture(t, Component("avmoderation")), room.Values{}.With((module.ModerateAudio | module.ModerateVideo | module.StartAudioMuted).Writes("alice")...)
	f.Commit(module.AudioModeration.Approval.Of("carol").Set("asked to unmute"))
	wantAllowed := func(bobMay, carolMay bool) {
		t.Helper()
		if b, c := module.AudioModeration.Allows(f.Room.State, Bob), module.AudioModeration.Allows(f.Room.State, Carol); b != bobMay || c != carolMay || !module.VideoModeration.IsOn(f.Room.State) {
			t.Errorf("bob %t, carol %t in %q", b, c, f.Room.State)
		}
	}
	inherit(f, main.With(module.AudioModeration.Approval.Of("bob").Set("1")))
	wantAllowed(true, false)
	inherit(f, main.With(fieldGroupsTalk.Set(true)))
	wantAllowed(true, true)
	f.Module = Component("metadata")
	f.WantGreeting(Bob, module.Entered, `{"metadata":{"startMuted":{"audio":false,"video":true}}}`)
	f.Module = Component("avmoderation")
	inherit(f, main.With(fieldGroupsTalk.Set(false)))
	wantAllowed(true, false)
	inherit(f, main.With(module.AudioModeration.Approval.Of("bob").Set("")))
	wantAllowed(false, false)
}

func TestClosedRoomsKnowAPersonAfterAReload(t *testing.T) {
	f, ids := newBreakoutFixture(t, "Red", "Green")
	f.Request(Bob, breakoutRequest("close", "on", "true"), Forbidden)
	f.Request(Alice, breakoutRequest("close"), "bad-request: want on to be true or false")
	f.Occupants[2].Place = ids[1]
	f.Request(Alice, moveTo(Bob.JID, breakoutJID(ids[0])), Accepted)
	f.Request(Alice, breakoutRequest("close", "on", "true"), Accepted)
	f.Now = f.Now.Add(time.Hour)

	reloaded := Bob
	reloaded.Nick = "bob2"
	wantRooms := func(o module.Occupant, want ...string) {
		t.Helper()
		o.Place = module.InTransit
		for _, id := range ids {
			if refusal, _, _ := RefuseVisit(f.Room, o, id); (refusal == nil) != slices.Contains(want, id) {
				t.Errorf("%s at %s: %s", o.Nick, id, Describe(refusal))
			}
		}
	}
	wantRooms(Alice, ids...)
	wantRooms(reloaded, ids[0])
	wantRooms(Carol, ids[1])
	wantRooms(module.Occupant{Nick: "latecomer", ID: "l"})
	f.WantGreeting(reloaded, module.Entered, toBreakoutRoom(ids[0], "Red"))

	f.Request(Alice, breakoutRequest("remove", "breakoutRoomJid", breakoutJID(ids[1])), Accepted)
	f.WantGreeting(Carol, module.Entered)
	f.Request(Alice, breakoutRequest("recall"), Accepted)
	wantRooms(reloaded)
	f.Request(Alice, breakoutRequest("close", "on", "false"), Accepted)
	wantRooms(reloaded, ids...)
}

func TestClosingLeavesInTheMainRoomWhoHasReturned(t *testing.T) {
	f, ids := newBreakoutFixture(t, "Red")
	f.Request(Alice, moveTo(Bob.JID, breakoutJID(ids[0])), Accepted)
	f.Now = f.Now.Add(time.Hour)
	f.Request(Alice, breakoutRequest("close", "on", "true"), Accepted)
	if move := misplaced(f.Room, Bob, ""); move != nil {
		t.Errorf("sent away: %s", move.Bytes())
	}
}

func TestListDatesAssignmentsAndRecalls(t *testing.T) {
	f, _ := newBreakoutFixture(t, "Red")
	at := f.Now.UnixMilli()
	f.Request(Alice, breakoutRequest("assign"), Accepted)
	f.Occupants[1].Nick = "bob2"
	wantListed(f, fmt.Sprintf(`"assigned":{"bob2":%d,"carol":%d}`, at, at), true)
	f.Now = f.Now.Add(-time.Minute) // another sequencer's clock
	f.Request(Alice, breakoutRequest("recall"), Accepted)
	wantListed(f, fmt.Sprintf(`"recalledAt":%d`, at+1), true)
	wantListed(f, "assigned", false)
}

func TestAssignmentsAreBounded(t *testing.T) {
	f, _ := newBreakoutFixture(t, "Red")
	for round := range 5 {
		f.Occupants = []module.Occupant{Alice}
		for i := range 900 {
			f.Occupants = append(f.Occupants, module.Occupant{Nick: fmt.Sprintf("%04x%04x", round, i)})
		}
		f.Request(Alice, breakoutRequest("assign"), Accepted)
		if n := len(readAssignments(f.Room.State)); n < 900 || n > maxAssignments {
			t.Errorf("%d assignments", n)
		}
	}
}

func TestCallForHelpLastsUntilItIsAnswered(t *testing.T) {
	for name, answer := range map[string]func(f *Fixture, id string){
		"withdrawn": func(f *Fixture, _ string) {
			f.Request(f.Occupants[2], breakoutRequest("help", "on", "false"), Accepted)
		},
		"recalled": func(f *Fixture, _ string) { f.Request(Alice, breakoutRequest("recall"), Accepted) },
		"visited": func(f *Fixture, id string) {
			f.Module, f.Occupants[0].Place = HelpCalls, id
			f.Tick()
			f.Module, f.Occupants[0].Place = Module, ""
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, ids := newBreakoutFixture(t, "Red", "Green")
			f.Request(Bob, breakoutRequest("help", "on", "true"), "not-allowed: help is asked for in a breakout room")
			f.Occupants[0].Place, f.Occupants[1].Place, f.Occupants[2].Place = ids[1], ids[0], ids[0]
			f.Request(f.Occupants[1], breakoutRequest("help", "on", "true"), Accepted)
			wantListed(f, `"help":true,"id":"`+ids[0], true)
			answer(f, ids[0])
			wantListed(f, "help", false)
		})
	}
}

func TestRecordingIsSeenAndStoppedFromABreakoutRoom(t *testing.T) {
	f, _ := newBreakoutFixture(t, "Red")
	f.Commit(recording.Field.Of("file").Set(recording.Session{ID: "r", Status: recording.On}), webcast.Field.Set(webcast.Broadcast{On: true, Since: 1}))
	wantListed(f, `"outputs":{"broadcast":"on","file":"on"}`, true)
	jibri := func(action string) *stanza.Element {
		return stanza.New(recording.NSJibri, "jibri", "action", action, "recording_mode", "file")
	}
	if Module.Check(f.Room, f.IQ(Bob, "set", jibri("stop"))) == nil || Module.Check(f.Room, f.IQ(Alice, "set", jibri("start"))) == nil {
		t.Error("a participant may stop it, or a moderator start one")
	}
	for _, action := range []string{"start", "pause", "stop"} {
		if _, refusal := Module.Handle(f.Room, f.IQ(Bob, "set", jibri(action))); Describe(refusal) != Forbidden {
			t.Errorf("%s through a node that does not check it: %s", action, Describe(refusal))
		}
	}
	f.Request(Alice, jibri("stop"), Accepted)
	wantListed(f, `"outputs":{"broadcast":"on"}`, true)
}
