package stage

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

const ann, bob, cat = "aaaaaaaa", "bbbbbbbb", "cccccccc"

// occupant has a microphone and a camera, which may be "muted", and may share a "screen".
func occupant(id room.EndpointID, has ...string) room.Occupant {
	name := room.SourceName(id)
	o := room.Occupant{Endpoint: id, Sources: []room.Source{{Name: name + "-a0"}, {Name: name + "-v0", VideoType: room.Camera, Muted: slices.Contains(has, "muted")}}}
	if slices.Contains(has, "screen") {
		o.Sources = append(o.Sources, room.Source{Name: name + "-v1", VideoType: room.Desktop})
	}
	return o
}

func TestStage(t *testing.T) {
	var s Stage
	now := time.Unix(1, 0)
	for _, step := range []struct {
		name      string
		occupants []room.Occupant
		speaker   room.EndpointID
		want      room.SourceName
	}{
		{"nobody has spoken", []room.Occupant{occupant(ann, "muted"), occupant(bob), occupant(cat)}, "", bob + "-v0"},
		{"the speaker", []room.Occupant{occupant(ann, "muted"), occupant(bob), occupant(cat)}, cat, cat + "-v0"},
		{"a speaker without a camera", []room.Occupant{occupant(ann, "muted"), occupant(bob), occupant(cat)}, ann, ""},
		{"a screen", []room.Occupant{occupant(ann), occupant(bob), occupant(cat, "screen")}, ann, cat + "-v1"},
		{"a later screen", []room.Occupant{occupant(ann), occupant(bob, "screen"), occupant(cat, "screen")}, cat, bob + "-v1"},
		{"the earlier screen again", []room.Occupant{occupant(ann), occupant(cat, "screen")}, ann, cat + "-v1"},
		{"the speaker has left", []room.Occupant{occupant(cat)}, ann, cat + "-v0"},
		{"nobody", nil, ann, ""},
	} {
		now = now.Add(time.Minute)
		if s.Update(now, step.occupants, step.speaker); s.Current() != step.want {
			t.Errorf("%s: %q, want %q", step.name, s.Current(), step.want)
		}
	}
}

func TestFormerSourceIsReceivedDuringTheTransition(t *testing.T) {
	var s Stage
	now, all := time.Unix(1, 0), []room.Occupant{occupant(ann), occupant(bob)}
	want := func(received string) {
		t.Helper()
		if got := fmt.Sprint(s.Received()); got != received {
			t.Errorf("received %s, want %s", got, received)
		}
	}
	s.Update(now, all, ann)
	s.Update(now, all, bob)
	want("[bbbbbbbb-v0 aaaaaaaa-v0]")
	s.Update(s.Next(), all, bob)
	want("[bbbbbbbb-v0]")
	if !s.Next().IsZero() {
		t.Errorf("due at %v", s.Next())
	}

	s.Update(now, all, ann)
	s.Update(now, all[:1], ann) // bob may no longer be recorded
	want("[aaaaaaaa-v0]")
}
