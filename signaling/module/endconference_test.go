package module_test

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func TestModeratorEndsTheMeetingAlsoForNodesWhoseClockIsAhead(t *testing.T) {
	for _, ahead := range []time.Duration{-time.Second, time.Second} {
		f := NewFixture(t, module.EndConference)
		f.Occupants[1].Joined = room.At(f.Now.Add(ahead))
		end := stanza.New(stanza.Client, "end_conference")
		f.Request(Bob, end, Forbidden)
		f.Request(Alice, stanza.New(stanza.Client, "body"), "bad-request: want end_conference")
		f.Request(Alice, end, Accepted)
		want := room.Destruction{At: room.At(f.Now.Add(max(ahead, 0))), Reason: "The meeting has been terminated"}
		if got := room.FieldDestroyed.Get(f.Room.State); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
