package wire

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/atoll-mesh/atoll/cascade/room"
)

func TestRoomStateRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var want []room.State
		for range rapid.IntRange(0, 3).Draw(t, "parts") {
			m, _ := constrainMessage(t, drawAs(t, room.State{})).(room.State)
			want = append(want, m)
		}
		got, err := ParseRoomState(AppendRoomState([]byte(nil), want))
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); err != nil || diff != "" {
			t.Fatal(err, diff)
		}
	})
}

func TestRoomStateLimits(t *testing.T) {
	large := room.State{Parts: 1}
	for range 9 {
		large.Registers = append(large.Registers, room.Register{Key: "k", Value: strings.Repeat("x", maxText), Dot: room.Dot{Term: room.Term{Node: nodeA}, Seq: 1}})
	}
	if b := AppendRoomState([]byte("before"), []room.State{large}); string(b) != "before" {
		t.Errorf("encoded %d bytes, want none", len(b))
	}
	if b := AppendRoomState([]byte("before"), []room.State{{Parts: 0}}); string(b) != "before" {
		t.Errorf("encoded %q, want nothing", b)
	}
	for what, b := range map[string][]byte{
		"empty":     nil,
		"version 0": {0, 0},
		"cut":       {1, 1},
		"large":     append([]byte{1, 0}, make([]byte, MaxRoomState)...),
	} {
		if got, err := ParseRoomState(b); err == nil {
			t.Errorf("%s: %+v", what, got)
		}
	}
}

// Tickets hold a room's state in the version of the node that issued them.
func TestRoomStateWithoutVacant(t *testing.T) {
	register := body("k", "v", 1, string(nodeA), 1, 0)
	got, err := ParseRoomState(body(10, 1, string(body(0, 0, 1, 1, string(register)))))
	dot := room.Dot{Term: room.Term{Since: 1, Node: nodeA}, Seq: 1}
	want := []room.State{{Parts: 1, Registers: []room.Register{{Key: "k", Value: "v", Dot: dot}}}}
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); err != nil || diff != "" {
		t.Error(err, diff)
	}
}
