package module

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func (f *fixture) inherit(main room.Values) {
	f.Helper()
	f.room.MainRules = RulesForGroups(All, main)
	f.commit(Inherit(All.Breakout, f.room)...)
	if again := Inherit(All.Breakout, f.room); len(again) > 0 {
		f.Errorf("a second pass writes %v", again)
	}
}

func (f *fixture) wantListed(part string, want bool) {
	f.Helper()
	if list := f.roomList(f.now); strings.Contains(list, part) != want {
		f.Errorf("want %s (%t) in %s", part, want, list)
	}
}

func TestEveryHostControlIsInherited(t *testing.T) {
	f, main := newFixture(t, component("metadata")), room.Values{}.With((^Controls(0)).Writes("alice")...)
	main.With(room.FieldVisitor.Of("b").Set(true))
	f.inherit(main)
	for key, value := range main {
		if got := f.room.State[key]; len(got) != len(value) {
			t.Errorf("%s is %q, want %q", key, got, value)
		}
	}
	f.inherit(room.Values{}.With(fieldMetadata.Of("stage").Set(`{}`), FieldPassword.Set("coral")))
	for key, value := range f.room.State {
		if value != "{}" || key == "meta/stage" {
			t.Errorf("without rules, %s is %q", key, value)
		}
	}
}

func TestRuleOfOneRoomHoldsUntilItChangesInTheMainRoom(t *testing.T) {
	f, permissions := newFixture(t, component("metadata")), fieldMetadata.Of("permissions")
	f.inherit(room.Values{}.With(permissions.Set(`{"groupChatRestricted":true}`)))
	f.commit(permissions.Set(`{"privateChatRestricted":true}`))
	for _, c := range []struct {
		main string
		want restrictions
	}{
		{`{"groupChatRestricted":true,"privateChatRestricted":false,"pollCreationRestricted":true}`, restrictions{PrivateChat: true, Polls: true}},
		{`7`, restrictions{PrivateChat: false}},
		{`{"groupChatRestricted":true}`, restrictions{GroupChat: true}},
	} {
		f.inherit(room.Values{}.With(permissions.Set(c.main)))
		if got := restricted(f.room.State); got.GroupChat != c.want.GroupChat || got.Polls != c.want.Polls || got.PrivateChat != c.want.PrivateChat {
			t.Errorf("after %s: %+v, want %+v", c.main, got, c.want)
		}
	}
}

func TestApprovalsFollowIntoABreakoutRoomAndGroupsMayTalk(t *testing.T) {
	f, main := newFixture(t, component("avmoderation")), room.Values{}.With((ModerateAudio | ModerateVideo | StartAudioMuted).Writes("alice")...)
	f.commit(audioModeration.approval.Of("carol").Set("asked to unmute"))
	wantAllowed := func(bobMay, carolMay bool) {
		t.Helper()
		if b, c := audioModeration.Allows(f.room.State, bob), audioModeration.Allows(f.room.State, carol); b != bobMay || c != carolMay || !videoModeration.IsOn(f.room.State) {
			t.Errorf("bob %t, carol %t in %q", b, c, f.room.State)
		}
	}
	f.inherit(main.With(audioModeration.approval.Of("bob").Set("1")))
	wantAllowed(true, false)
	f.inherit(main.With(fieldGroupsTalk.Set(true)))
	wantAllowed(true, true)
	if got := encodeJSON(currentMetadata(f.room, captionMetadata)); got != `{"startMuted":{"audio":false,"video":true}}` {
		t.Errorf("metadata %s", got)
	}
	f.inherit(main.With(fieldGroupsTalk.Set(false)))
	wantAllowed(true, false)
	f.inherit(main.With(audioModeration.approval.Of("bob").Set("")))
	wantAllowed(false, false)
}

func TestClosedRoomsKnowAPersonAfterAReload(t *testing.T) {
	f, ids := newBreakoutFixture(t, "Red", "Green")
	f.request(bob, breakoutRequest("close", "on", "true"), forbidden)
	f.request(alice, breakoutRequest("close"), "bad-request: want on to be true or false")
	f.occupants[2].Place = ids[1]
	f.request(alice, moveTo(bob.JID, breakoutJID(ids[0])), accepted)
	f.request(alice, breakoutRequest("close", "on", "true"), accepted)
	f.now = f.now.Add(time.Hour)

	reloaded := bob
	reloaded.Nick = "bob2"
	wantRooms := func(o Occupant, want ...string) {
		t.Helper()
		o.Place = InTransit
		for _, id := range ids {
			if refusal, _, _ := RefuseVisit(f.room, o, id); (refusal == nil) != slices.Contains(want, id) {
				t.Errorf("%s at %s: %s", o.Nick, id, describe(refusal))
			}
		}
	}
	wantRooms(alice, ids...)
	wantRooms(reloaded, ids[0])
	wantRooms(carol, ids[1])
	wantRooms(Occupant{Nick: "latecomer", ID: "l"})
	f.wantGreeting(reloaded, Entered, toBreakoutRoom(ids[0], "Red"))

	f.request(alice, breakoutRequest("remove", "breakoutRoomJid", breakoutJID(ids[1])), accepted)
	f.wantGreeting(carol, Entered)
	f.request(alice, breakoutRequest("recall"), accepted)
	wantRooms(reloaded)
	f.request(alice, breakoutRequest("close", "on", "false"), accepted)
	wantRooms(reloaded, ids...)
}

func TestClosingLeavesInTheMainRoomWhoHasReturned(t *testing.T) {
	f, ids := newBreakoutFixture(t, "Red")
	f.request(alice, moveTo(bob.JID, breakoutJID(ids[0])), accepted)
	f.now = f.now.Add(time.Hour)
	f.request(alice, breakoutRequest("close", "on", "true"), accepted)
	if move := misplaced(f.room, bob, ""); move != nil {
		t.Errorf("sent away: %s", move.Bytes())
	}
}

func TestListDatesAssignmentsAndRecalls(t *testing.T) {
	f, _ := newBreakoutFixture(t, "Red")
	at := f.now.UnixMilli()
	f.request(alice, breakoutRequest("assign"), accepted)
	f.occupants[1].Nick = "bob2"
	f.wantListed(fmt.Sprintf(`"assigned":{"bob2":%d,"carol":%d}`, at, at), true)
	f.now = f.now.Add(-time.Minute) // another sequencer's clock
	f.request(alice, breakoutRequest("recall"), accepted)
	f.wantListed(fmt.Sprintf(`"recalledAt":%d`, at+1), true)
	f.wantListed("assigned", false)
}

func TestAssignmentsAreBounded(t *testing.T) {
	f, _ := newBreakoutFixture(t, "Red")
	for round := range 5 {
		f.occupants = []Occupant{alice}
		for i := range 900 {
			f.occupants = append(f.occupants, Occupant{Nick: fmt.Sprintf("%04x%04x", round, i)})
		}
		f.request(alice, breakoutRequest("assign"), accepted)
		if n := len(readAssignments(f.room.State)); n < 900 || n > maxAssignments {
			t.Errorf("%d assignments", n)
		}
	}
}

func TestCallForHelpLastsUntilItIsAnswered(t *testing.T) {
	for name, answer := range map[string]func(f *fixture, id string){
		"withdrawn": func(f *fixture, _ string) {
			f.request(f.occupants[2], breakoutRequest("help", "on", "false"), accepted)
		},
		"recalled": func(f *fixture, _ string) { f.request(alice, breakoutRequest("recall"), accepted) },
		"visited": func(f *fixture, id string) {
			f.module, f.occupants[0].Place = helpCalls, id
			f.tick()
			f.module, f.occupants[0].Place = breakoutRooms, ""
		},
	} {
		t.Run(name, func(t *testing.T) {
			f, ids := newBreakoutFixture(t, "Red", "Green")
			f.request(bob, breakoutRequest("help", "on", "true"), "not-allowed: help is asked for in a breakout room")
			f.occupants[0].Place, f.occupants[1].Place, f.occupants[2].Place = ids[1], ids[0], ids[0]
			f.request(f.occupants[1], breakoutRequest("help", "on", "true"), accepted)
			f.wantListed(`"help":true,"id":"`+ids[0], true)
			answer(f, ids[0])
			f.wantListed("help", false)
		})
	}
}

func TestRecordingIsSeenAndStoppedFromABreakoutRoom(t *testing.T) {
	f, _ := newBreakoutFixture(t, "Red")
	f.commit(FieldRecording.Of("file").Set(Recording{ID: "r", Status: RecordingOn}), FieldBroadcast.Set(Broadcast{On: true, Since: 1}))
	f.wantListed(`"outputs":{"broadcast":"on","file":"on"}`, true)
	jibri := func(action string) *stanza.Element {
		return stanza.New(nsJibri, "jibri", "action", action, "recording_mode", "file")
	}
	if breakoutRooms.Check(f.room, f.iq(bob, "set", jibri("stop"))) == nil || breakoutRooms.Check(f.room, f.iq(alice, "set", jibri("start"))) == nil {
		t.Error("a participant may stop it, or a moderator start one")
	}
	for _, action := range []string{"start", "pause", "stop"} {
		if _, refusal := breakoutRooms.Handle(f.room, f.iq(bob, "set", jibri(action))); describe(refusal) != forbidden {
			t.Errorf("%s through a node that does not check it: %s", action, describe(refusal))
		}
	}
	f.request(alice, jibri("stop"), accepted)
	f.wantListed(`"outputs":{"broadcast":"on"}`, true)
}
