package module

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

func TestModeratorEndsTheMeetingAlsoForNodesWhoseClockIsAhead(t *testing.T) {
	for _, ahead := range []time.Duration{-time.Second, time.Second} {
		f := newFixture(t, endConference)
		f.occupants[1].Joined = room.At(f.now.Add(ahead))
		end := stanza.New(stanza.Client, "end_conference")
		f.request(bob, end, forbidden)
		f.request(alice, stanza.New(stanza.Client, "body"), "bad-request: want end_conference")
		f.request(alice, end, accepted)
		want := room.Destruction{At: room.At(f.now.Add(max(ahead, 0))), Reason: "The meeting has been terminated"}
		if got := room.FieldDestroyed.Get(f.room.State); got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
