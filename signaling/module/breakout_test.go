package module

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const toMainRoom = `{"event":"features/breakout-rooms/move-to-room","roomJid":"` + roomJID + `"}`

func breakoutRequest(action string, attrs ...string) *stanza.Element {
	return stanza.New(stanza.Client, "breakout_rooms", append(attrs, "type", "features/breakout-rooms/"+action)...)
}

func breakoutJID(id string) string { return id + ".demo@breakout.meet.test" }

func toBreakoutRoom(id, name string) string {
	return fmt.Sprintf(`{"event":"features/breakout-rooms/move-to-room","name":%q,"roomJid":%q}`, name, breakoutJID(id))
}

func moveTo(participant, address string) *stanza.Element {
	return breakoutRequest("move-to-room", "participantJid", participant, "roomJid", address)
}

// newBreakoutFixture has breakout rooms with the names, and returns their ids.
func newBreakoutFixture(t *testing.T, names ...string) (*fixture, []string) {
	f := newFixture(t, breakoutRooms)
	for _, name := range names {
		f.request(alice, breakoutRequest("add", "subject", name), accepted)
	}
	return f, breakoutIDs(f.room.State)
}

func TestBreakoutRequests(t *testing.T) {
	const (
		longName   = "resource-constraint: the name of a breakout room has at most 100 characters"
		badTimer   = "not-acceptable: want 0 to 86400 seconds"
		noBreakout = "item-not-found: no such breakout room"
	)
	letters := func(n int) string { return strings.Repeat("ж", n) }
	_, ids := newBreakoutFixture(t, "Red")
	red := breakoutJID(ids[0])
	for _, c := range []struct {
		name    string
		request *stanza.Element
		want    string
	}{
		{"name of 100 characters", breakoutRequest("add", "subject", letters(100)), accepted},
		{"name of 101 characters", breakoutRequest("add", "subject", letters(101)), longName},
		{"new name of 100 characters", breakoutRequest("rename", "breakoutRoomJid", red, "subject", letters(100)), accepted},
		{"new name of 101 characters", breakoutRequest("rename", "breakoutRoomJid", red, "subject", letters(101)), longName},
		{"rename an unknown room", breakoutRequest("rename", "breakoutRoomJid", breakoutJID("00000000")), noBreakout},
		{"remove the main room", breakoutRequest("remove", "breakoutRoomJid", roomJID), noBreakout},
		{"remove a room of another meeting", breakoutRequest("remove", "breakoutRoomJid", ids[0]+".other@breakout.meet.test"), noBreakout},
		{"move to another meeting", moveTo(bob.JID, "other@conference.meet.test"), "item-not-found: no such room"},
		{"move a stranger", moveTo("d@meet.test/4", red), "item-not-found: no such participant"},
		{"timer of a day", breakoutRequest("timer", "seconds", "86400"), accepted},
		{"longer timer", breakoutRequest("timer", "seconds", "86401"), badTimer},
		{"negative timer", breakoutRequest("timer", "seconds", "-1"), badTimer},
		{"timer without a number", breakoutRequest("timer"), badTimer},
		{"broadcast of 1000 characters", breakoutRequest("broadcast", "text", letters(1000)), accepted},
		{"broadcast of 1001 characters", breakoutRequest("broadcast", "text", letters(1001)), "resource-constraint: a message to all rooms has at most 1000 characters"},
		{"blank broadcast", breakoutRequest("broadcast", "text", " "), "bad-request: the text is missing"},
		{"unknown type", breakoutRequest("shuffle"), "bad-request: unknown type"},
		{"another element", stanza.New(stanza.Client, "rooms"), "bad-request: want breakout_rooms"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f, _ := newBreakoutFixture(t, "Red")
			f.request(bob, c.request, forbidden)
			f.request(alice, c.request, c.want)
		})
	}
}

func TestMeetingHoldsFiftyBreakoutRooms(t *testing.T) {
	f, ids := newBreakoutFixture(t, make([]string, 50)...)
	f.request(alice, breakoutRequest("add"), "resource-constraint: a meeting has at most 50 breakout rooms")
	f.request(alice, breakoutRequest("remove", "breakoutRoomJid", breakoutJID(ids[7])), accepted)
	f.request(alice, breakoutRequest("add"), accepted)
}

func TestMoveReachesOnlyTheNamedOccupant(t *testing.T) {
	for _, participant := range []string{bob.JID, roomJID + "/bob"} {
		f, ids := newBreakoutFixture(t, "Red")
		f.request(alice, moveTo(participant, breakoutJID(ids[0])), accepted)
		f.wantNotices(bob, toBreakoutRoom(ids[0], "Red"))
		f.wantNotices(carol)
	}
}

func TestAssignFillsTheSmallestRoomsAndSkipsModerators(t *testing.T) {
	names := []string{"Red", "Green", "Blue"}
	for _, c := range []struct {
		name          string
		inMain, inRed int
		want          []int // how many are sent to each room
	}{
		{"fewer people than rooms", 2, 0, []int{1, 1, 0}},
		{"with a remainder", 7, 0, []int{3, 2, 2}},
		{"some are in a room already", 5, 3, []int{0, 3, 2}},
		{"more than one field holds", 1500, 0, []int{500, 500, 500}},
	} {
		t.Run(c.name, func(t *testing.T) {
			f, ids := newBreakoutFixture(t, names...)
			f.occupants = []Occupant{alice, {Nick: "visitor", Moderator: true, Place: ids[1]}}
			for i, place := range append(make([]string, c.inMain), slices.Repeat(ids[:1], c.inRed)...) {
				f.occupants = append(f.occupants, Occupant{Nick: fmt.Sprintf("%08x", i), Place: place})
			}
			f.request(alice, breakoutRequest("assign"), accepted)
			got := make([]int, len(ids))
			for _, notices := range f.inbox {
				for i, id := range ids {
					if slices.Equal(notices, []string{toBreakoutRoom(id, names[i])}) {
						got[i]++
					}
				}
			}
			if !slices.Equal(got, c.want) || len(f.inbox) != c.inMain {
				t.Errorf("%d are moved, as %v; want %v", len(f.inbox), got, c.want)
			}
		})
	}
	newFixture(t, breakoutRooms).request(alice, breakoutRequest("assign"), "item-not-found: there are no breakout rooms")
}

func TestTimerRecallsEverybody(t *testing.T) {
	f, ids := newBreakoutFixture(t, "Red")
	start := f.now
	f.request(alice, breakoutRequest("timer", "seconds", "60"), accepted)
	f.request(alice, moveTo(bob.JID, breakoutJID(ids[0])), accepted)
	f.occupants[1].Place = ids[0]

	f.tick() // the move expires
	f.wantNotices(bob)
	f.tick()
	if elapsed := f.now.Sub(start); elapsed != time.Minute {
		t.Errorf("recalled after %v", elapsed)
	}
	f.wantNotices(bob, toMainRoom)
	f.wantNotices(carol)

	f.tick()
	if due := breakoutRooms.Next(f.room); !due.IsZero() || len(allMoves(f.room.State)) > 0 || !HasBreakoutRoom(f.room.State, ids[0]) {
		t.Errorf("timer at %v, state %q", due, f.room.State)
	}
}

func TestRequestsThatEndTheTimer(t *testing.T) {
	for request, want := range map[*stanza.Element][]string{breakoutRequest("timer", "seconds", "0"): nil, breakoutRequest("recall"): {toMainRoom}} {
		f, ids := newBreakoutFixture(t, "Red")
		f.occupants[1].Place = ids[0]
		f.request(alice, breakoutRequest("timer", "seconds", "60"), accepted)
		f.request(alice, request, accepted)
		f.wantNotices(bob, want...)
		if summary := f.roomList(f.now); strings.Contains(summary, "remainingMs") {
			t.Errorf("after %s: %s", request.Bytes(), summary)
		}
	}
}

func TestRemovedRoomSendsItsOccupantsToTheMainRoom(t *testing.T) {
	f, ids := newBreakoutFixture(t, "Red", "Green")
	f.occupants[1].Place, f.occupants[2].Place = ids[0], ids[1]
	f.request(alice, breakoutRequest("remove", "breakoutRoomJid", breakoutJID(ids[0])), accepted)
	f.wantNotices(bob, toMainRoom)
	f.wantNotices(carol)
	if left := breakoutIDs(f.room.State); !slices.Equal(left, ids[1:]) {
		t.Errorf("rooms %v, want %v", left, ids[1:])
	}
}

func TestGreetingRepeatsAMoveThatMayHaveBeenMissed(t *testing.T) {
	f, ids := newBreakoutFixture(t, "Red", "Green")
	f.request(alice, moveTo(bob.JID, breakoutJID(ids[1])), accepted)
	f.request(alice, moveTo(bob.JID, breakoutJID(ids[0])), accepted)
	f.request(alice, moveTo(carol.JID, breakoutJID(ids[1])), accepted)
	f.request(alice, breakoutRequest("remove", "breakoutRoomJid", breakoutJID(ids[1])), accepted)
	arrived := bob
	arrived.Place = ids[0]

	f.now = f.now.Add(10*time.Second - time.Millisecond)
	f.wantGreeting(bob, Resumed, toBreakoutRoom(ids[0], "Red"))
	for _, o := range []Occupant{alice, arrived, carol} {
		f.wantGreeting(o, Resumed)
	}
	f.now = f.now.Add(time.Millisecond)
	f.wantGreeting(bob, Resumed)
}

func TestBroadcastArrivesOnceAsEventAndAsChat(t *testing.T) {
	f, _ := newBreakoutFixture(t, "Red")
	for range 2 {
		f.now = f.now.Add(time.Second)
		f.request(alice, breakoutRequest("broadcast", "text", "Come back"), accepted)
		f.wantNotices(bob, `{"event":"features/breakout-rooms/broadcast","senderName":"Alice","text":"Come back"}`, "chat of alice: Come back")
	}
	f.request(alice, breakoutRequest("add"), accepted)
	f.wantNotices(bob)
}

func TestSummaryListsWhoIsInWhichRoom(t *testing.T) {
	f, ids := newBreakoutFixture(t, "Red")
	f.occupants[1].Place, f.occupants[2].Place = ids[0], InTransit
	f.request(alice, breakoutRequest("rename", "breakoutRoomJid", breakoutJID(ids[0]), "subject", "Blue"), accepted)
	f.request(alice, breakoutRequest("timer", "seconds", "60"), accepted)
	want := strings.ReplaceAll(`{"event":"features/breakout-rooms/update","remainingMs":58500,"roomCounter":1,"rooms":{`+
		`"ID.demo":{"id":"ID.demo","jid":"ID.demo@breakout.meet.test","name":"Blue","number":1,"participants":{`+
		`"ID.demo@breakout.meet.test/bob":{"displayName":"Bob","jid":"b@meet.test/2","role":"participant"}}},`+
		`"demo":{"id":"demo","isMainRoom":true,"jid":"demo@conference.meet.test","participants":{`+
		`"demo@conference.meet.test/alice":{"displayName":"Alice","jid":"a@meet.test/1","role":"moderator"}}}}}`, "ID", ids[0])
	content, _ := jsonCodec[object]().Decode(want) // sorts the rooms by their ids
	if got := f.roomList(f.now.Add(1500 * time.Millisecond)); got != encodeJSON(content) {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestBreakoutRoomNamesItsMainRoomAndLobby(t *testing.T) {
	r := newFixture(t, breakoutInfo).room
	if features, info := breakoutInfo.Features(r), breakoutInfo.Info(r); features != nil || info != nil {
		t.Errorf("the main room has the features %v and the form %v", features, info)
	}
	r.JID, r.Lobby = r.Names.Breakout(roomJID, "0000000a"), true
	want := []FormField{
		{"muc#roominfo_lobbyroom", "text-single", lobbyJID},
		{"muc#roominfo_isbreakout", "boolean", "1"},
		{"muc#roominfo_breakout_main_room", "text-single", roomJID},
	}
	if features, info := breakoutInfo.Features(r), breakoutInfo.Info(r); !slices.Equal(features, []string{"muc_membersonly"}) || !slices.Equal(info, want) {
		t.Errorf("features %v, form %v", features, info)
	}
}

func (f *fixture) roomList(now time.Time) string {
	_, list := RoomList(now, f.room)
	return f.content(list)
}
