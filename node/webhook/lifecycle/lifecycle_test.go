package lifecycle

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/webhook/event"
)

var (
	start         = time.Unix(1e9, 0)
	first, second = room.DeriveID("first"), room.DeriveID("second")
	ann           = event.Data{Room: "r", Meeting: first, Participant: "0000000a", Session: room.DeriveID("ann")}
)

func wantTypes(t *testing.T, events []event.Event, want ...event.Type) {
	t.Helper()
	var got []event.Type
	for _, e := range events {
		got = append(got, e.Type)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
}

// run polls once a second, and returns the first events and their time.
func run(tr *Tracker, answer func(second int) Poll) ([]event.Event, int) {
	for s := range 600 {
		now, p := start.Add(time.Duration(s)*time.Second), answer(s)
		p.Subjects = tr.Due(now, 100, false)
		if events := tr.Resolve(now, p); len(events) > 0 {
			return events, s
		}
	}
	return nil, -1
}

func TestWhenAVacatedMeetingCloses(t *testing.T) {
	b := []identity.Name{"b"}
	for name, c := range map[string]struct {
		company []identity.Name
		answer  func(second int) Poll
		want    int
	}{
		"alone":                  {nil, func(int) Poll { return Poll{} }, 3},
		"the other has left too": {b, func(int) Poll { return Poll{Answered: b} }, 3},
		"the other stays":        {b, func(int) Poll { return Poll{Answered: b, Served: map[string]bool{first: true}} }, -1},
		"the other is moving":    {b, func(s int) Poll { return Poll{Answered: b, Served: map[string]bool{first: s > 1}} }, -1},
		"the other node is dead": {b, func(int) Poll { return Poll{} }, 88},
		"the other resumes late": {b, func(s int) Poll { return Poll{Served: map[string]bool{first: s > 59}} }, -1},
		"a peer is busy":         {nil, func(s int) Poll { return Poll{Failed: s < 10} }, 13},
		"a peer never answers":   {nil, func(int) Poll { return Poll{Failed: true} }, 63},
	} {
		tr := NewTracker()
		tr.Apply(start, Change{Kind: Joined, Data: ann})
		tr.Apply(start, Change{Kind: Left, Data: ann, Company: c.company})
		if events, at := run(tr, c.answer); at != c.want || len(tr.checks)+len(tr.served)+len(tr.meetings) > 0 {
			t.Errorf("%s: %v after %d s, want %d s; state %+v", name, events, at, c.want, tr)
		}
	}
}

func TestMergedMeetingsAreEachOpenedAndClosed(t *testing.T) {
	tr := NewTracker()
	wantTypes(t, tr.Apply(start, Change{Kind: Joined, Data: ann}), event.RoomOpened, event.ParticipantJoined)
	wantTypes(t, tr.Apply(start, Change{Kind: Renamed, Data: event.Data{Room: "r", Meeting: second}}), event.RoomOpened)
	events, _ := run(tr, func(int) Poll { return Poll{} })
	wantTypes(t, events, event.RoomClosed)
	if left := tr.Apply(start, Change{Kind: Left, Data: ann}); events[0].Data.Meeting != first || left[0].Data.Meeting != second {
		t.Errorf("%v, then %v", events, left)
	}
}

func TestWitnessClosesTheMeetingOfALostParticipant(t *testing.T) {
	witness, nobody := NewTracker(), func(int) Poll { return Poll{} }
	witness.Witness(start, []Lease{{Data: ann}, {}})
	events, _ := run(witness, nobody)
	wantTypes(t, events, event.ParticipantLeft)
	events, _ = run(witness, nobody)
	wantTypes(t, events, event.RoomClosed)
}
