package breakout

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const toMainRoom = `{"event":"features/breakout-rooms/move-to-room","roomJid":"` + RoomJID + `"}`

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
func newBreakoutFixture(t *testing.T, names ...string) (*Fixture, []string) {
	f := NewFixture(t, Module)
	for _, name := range names {
		f.Request(Alice, breakoutRequest("add", "subject", name), Accepted)
	}
	return f, roomIDs(f.Room.State)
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
		{"name of 100 characters", breakoutRequest("add", "subject", letters(100)), Accepted},
		{"name of 101 characters", breakoutRequest("add", "subject", letters(101)), longName},
		{"new name of 100 characters", breakoutRequest("rename", "breakoutRoomJid", red, "subject", letters(100)), Accepted},
		{"new name of 101 characters", breakoutRequest("rename", "breakoutRoomJid", red, "subject", letters(101)), longName},
		{"rename an unknown room", breakoutRequest("rename", "breakoutRoomJid", breakoutJID("00000000")), noBreakout},
		{"remove the main room", breakoutRequest("remove", "breakoutRoomJid", RoomJID), noBreakout},
		{"remove a room of another meeting", breakoutRequest("remove", "breakoutRoomJid", ids[0]+".other@breakout.meet.test"), noBreakout},
		{"move to another meeting", moveTo(Bob.JID, "other@conference.meet.test"), "item-not-found: no such room"},
		{"move a stranger", moveTo("d@meet.test/4", red), "item-not-found: no such participant"},
		{"timer of a day", breakoutRequest("timer", "seconds", "86400"), Accepted},
		{"longer timer", breakoutRequest("timer", "seconds", "86401"), badTimer},
		{"negative timer", breakoutRequest("timer", "seconds", "-1"), badTimer},
		{"timer without a number", breakoutRequest("timer"), badTimer},
		{"broadcast of 1000 characters", breakoutRequest("broadcast", "text", letters(1000)), Accepted},
		{"broadcast of 1001 characters", breakoutRequest("broadcast", "text", letters(1001)), "resource-constraint: a message to all rooms has at most 1000 characters"},
		{"blank broadcast", breakoutRequest("broadcast", "text", " "), "bad-request: the text is missing"},
		{"unknown type", breakoutRequest("shuffle"), "bad-request: unknown type"},
		{"another element", stanza.New(stanza.Client, "rooms"), "bad-request: want breakout_rooms"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f, _ := newBreakoutFixture(t, "Red")
			f.Request(Bob, c.request, Forbidden)
			f.Request(Alice, c.request, c.want)
		})
	}
}

func TestMeetingHoldsFiftyBreakoutRooms(t *testing.T) {
	f, ids := newBreakoutFixture(t, make([]string, 50)...)
	f.Request(Alice, breakoutRequest("add"), "resource-constraint: a meeting has at most 50 breakout rooms")
	f.Request(Alice, breakoutRequest("remove", "breakoutRoomJid", breakoutJID(ids[7])), Accepted)
	f.Request(Alice, breakoutRequest("add"), Accepted)
}

func TestMoveReachesOnlyTheNamedOccupant(t *testing.T) {
	for _, participant := range []string{Bob.JID, RoomJID + "/bob"} {
		f, ids := newBreakoutFixture(t, "Red")
		f.Request(Alice, moveTo(participant, breakoutJID(ids[0])), Accepted)
		f.WantNotices(Bob, toBreakoutRoom(ids[0], "Red"))
		f.WantNotices(Carol)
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
			f.Occupants = []module.Occupant{Alice, {Nick: "visitor", Moderator: true, Place: ids[1]}}
			for i, place := range append(make([]string, c.inMain), slices.Repeat(ids[:1], c.inRed)...) {
				f.Occupants = append(f.Occupants, module.Occupant{Nick: fmt.Sprintf("%08x", i), Place: place})
			}
			f.Request(Alice, breakoutRequest("assign"), Accepted)
			got := make([]int, len(ids))
			for _, notices := range f.Inbox {
				for i, id := range ids {
					if slices.Equal(notices, []string{toBreakoutRoom(id, names[i])}) {
						got[i]++
					}
				}
			}
			if !slices.Equal(got, c.want) || len(f.Inbox) != c.inMain {
				t.Errorf("%d are moved, as %v; want %v", len(f.Inbox), got, c.want)
			}
		})
	}
	NewFixture(t, Module).Request(Alice, breakoutRequest("assign"), "item-not-found: there are no breakout rooms")
}

func TestTimerRecallsEverybody(t *testing.T) {
	f, ids := newBreakoutFixture(t, "Red")
	start := f.Now
	f.Request(Alice, breakoutRequest("timer", "seconds", "60"), Accepted)
	f.Request(Alice, moveTo(Bob.JID, breakoutJID(ids[0])), Accepted)
	f.Occupants[1].Place = ids[0]

	f.Tick() // the move expires
	f.WantNotices(Bob)
	f.Tick()
	if elapsed := f.Now.Sub(start); elapsed != time.Minute {
		t.Errorf("recalled after %v", elapsed)
	}
	f.WantNotices(Bob, toMainRoom)
	f.WantNotices(Carol)

	f.Tick()
	if due := Module.Next(f.Room); !due.IsZero() || len(allMoves(f.Room.State)) > 0 || !HasRoom(f.Room.State, ids[0]) {
		t.Errorf("timer at %v, state %q", due, f.Room.State)
	}
}

func TestRequestsThatEndTheTimer(t *testing.T) {
	for request, want := range map[*stanza.Element][]string{breakoutRequest("timer", "seconds", "0"): nil, breakoutRequest("recall"): {toMainRoom}} {
		f, ids := newBreakoutFixture(t, "Red")
		f.Occupants[1].Place = ids[0]
		f.Request(Alice, breakoutRequest("timer", "seconds", "60"), Accepted)
		f.Request(Alice, request, Accepted)
		f.WantNotices(Bob, want...)
		if summary := roomList(f, f.Now); strings.Contains(summary, "remainingMs") {
			t.Errorf("after %s: %s", request.Bytes(), summary)
		}
	}
}

func TestRemovedRoomSendsItsOccupantsToTheMainRoom(t *testing.T) {
	f, ids := newBreakoutFixture(t, "Red", "Green")
	f.Occupants[1].Place, f.Occupants[2].Place = ids[0], ids[1]
	f.Request(Alice, breakoutRequest("remove", "breakoutRoomJid", breakoutJID(ids[0])), Accepted)
	f.WantNotices(Bob, toMainRoom)
	f.WantNotices(Carol)
	if left := roomIDs(f.Room.State); !slices.Equal(left, ids[1:]) {
		t.Errorf("rooms %v, want %v", left, ids[1:])
	}
}

func TestGreetingRepeatsAMoveThatMayHaveBeenMissed(t *testing.T) {
	f, ids := newBreakoutFixture(t, "Red", "Green")
	f.Request(Alice, moveTo(Bob.JID, breakoutJID(ids[1])), Accepted)
	f.Request(Alice, moveTo(Bob.JID, breakoutJID(ids[0])), Accepted)
	f.Request(Alice, moveTo(Carol.JID, breakoutJID(ids[1])), Accepted)
	f.Request(Alice, breakoutRequest("remove", "breakoutRoomJid", breakoutJID(ids[1])), Accepted)
	arrived := Bob
	arrived.Place = ids[0]

	f.Now = f.Now.Add(10*time.Second - time.Millisecond)
	f.WantGreeting(Bob, module.Resumed, toBreakoutRoom(ids[0], "Red"))
	for _, o := range []module.Occupant{Alice, arrived, Carol} {
		f.WantGreeting(o, module.Resumed)
	}
	f.Now = f.Now.Add(time.Millisecond)
	f.WantGreeting(Bob, module.Resumed)
}

func TestBroadcastArrivesOnceAsEventAndAsChat(t *testing.T) {
	f, _ := newBreakoutFixture(t, "Red")
	for range 2 {
		f.Now = f.Now.Add(time.Second)
		f.Request(Alice, breakoutRequest("broadcast", "text", "Come back"), Accepted)
		f.WantNotices(Bob, `{"event":"features/breakout-rooms/broadcast","senderName":"Alice","text":"Come back"}`, "chat of alice: Come back")
	}
	f.Request(Alice, breakoutRequest("add"), Accepted)
	f.WantNotices(Bob)
}

func TestSummaryListsWhoIsInWhichRoom(t *testing.T) {
	f, ids := newBreakoutFixture(t, "Red")
	f.Occupants[1].Place, f.Occupants[2].Place = ids[0], module.InTransit
	f.Request(Alice, breakoutRequest("rename", "breakoutRoomJid", breakoutJID(ids[0]), "subject", "Blue"), Accepted)
	f.Request(Alice, breakoutRequest("timer", "seconds", "60"), Accepted)
	want := strings.ReplaceAll(`{"event":"features/breakout-rooms/update","remainingMs":58500,"roomCounter":1,"rooms":{`+
		`"ID.demo":{"id":"ID.demo","jid":"ID.demo@breakout.meet.test","name":"Blue","number":1,"participants":{`+
		`"ID.demo@breakout.meet.test/bob":{"displayName":"Bob","jid":"b@meet.test/2","role":"participant"}}},`+
		`"demo":{"id":"demo","isMainRoom":true,"jid":"demo@conference.meet.test","participants":{`+
		`"demo@conference.meet.test/alice":{"displayName":"Alice","jid":"a@meet.test/1","role":"moderator"}}}}}`, "ID", ids[0])
	content, _ := module.JSONCodec[module.Object]().Decode(want) // sorts the rooms by their ids
	if got := roomList(f, f.Now.Add(1500*time.Millisecond)); got != module.EncodeJSON(content) {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestBreakoutRoomNamesItsMainRoomAndLobby(t *testing.T) {
	r := NewFixture(t, Info).Room
	if features, info := Info.Features(r), Info.Info(r); features != nil || info != nil {
		t.Errorf("the main room has the features %v and the form %v", features, info)
	}
	r.JID, r.Lobby = r.Names.Breakout(RoomJID, "0000000a"), true
	want := []module.FormField{
		{Name: "muc#roominfo_lobbyroom", Type: "text-single", Value: "demo@lobby.meet.test"},
		{Name: "muc#roominfo_isbreakout", Type: "boolean", Value: "1"},
		{Name: "muc#roominfo_breakout_main_room", Type: "text-single", Value: RoomJID},
	}
	if features, info := Info.Features(r), Info.Info(r); !slices.Equal(features, []string{"muc_membersonly"}) || !slices.Equal(info, want) {
		t.Errorf("features %v, form %v", features, info)
	}
}

func roomList(f *Fixture, now time.Time) string {
	_, list := RoomList(now, f.Room)
	return f.Content(list)
}
