package module_test

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
)

func TestOnlyModeratorsGetTheAttendance(t *testing.T) {
	const (
		speakers   = `{"users":{"b":{"displayName":"Bob","totalDominantSpeakerTime":1500}}}`
		attendance = `{"users":{"b":{"attended":9000,"displayName":"Bob","joined":1000,"totalDominantSpeakerTime":1500},` +
			`"c":{"attended":3000,"displayName":"Carol","joined":2000,"left":5000,"totalDominantSpeakerTime":0}}}`
	)
	at := func(seconds int64) room.Time { return room.At(time.Unix(seconds, 0)) }
	attendees := []room.Attendee{{ID: "c", Name: "Carol", Joined: at(2), Left: at(5), Attended: 3 * time.Second}}
	f := NewFixture(t, module.SpeakerStats)
	f.Room.Attendees = func(time.Time) []room.Attendee { return attendees }
	f.WantGreeting(Alice, module.Entered)

	attendees = append(attendees, room.Attendee{ID: "b", Name: "Bob", Joined: at(1), Attended: 9 * time.Second, Spoke: 1500 * time.Millisecond})
	f.WantGreeting(Alice, module.Entered, speakers)
	f.WantGreeting(Alice, module.Resumed)
	for from, want := range map[module.Occupant]string{Alice: attendance, Bob: speakers} {
		req := f.IQ(from, "get", nil)
		if refusal, got := module.SpeakerStats.Check(f.Room, req), f.Content(req.Result); refusal != nil || got != want {
			t.Errorf("%s gets %s, want %s", from.Nick, got, want)
		}
	}
}

func TestOneUserIsOneAttendee(t *testing.T) {
	got := module.ByUser([]room.Attendee{
		{ID: "a", Name: "Ann", User: "ann", Joined: 1, Left: 5, Attended: 4, Spoke: 1},
		{ID: "g", Name: "Ann", Joined: 2},
		{ID: "h", Name: "Ann", Joined: 3},
		{ID: "b", Name: "Anna", User: "ann", Joined: 7, Left: 9, Attended: 2, Spoke: 2},
	})
	if want := (room.Attendee{ID: "a", Name: "Anna", User: "ann", Joined: 1, Left: 9, Attended: 6, Spoke: 3}); len(got) != 3 || got[0] != want {
		t.Errorf("%+v, want two guests and %+v", got, want)
	}
}
