package module

import (
	"testing"

	"github.com/atoll-mesh/atoll/cascade/room"
)

func TestLowestOfConcurrentRoomSizesWins(t *testing.T) {
	for _, sizes := range [][]int{{9, 40}, {40, 9}} {
		state := room.State{Context: room.Context{}, Parts: 1}
		for i, size := range sizes {
			term, w := room.Term{Since: room.Time(i + 1), Node: "n"}, fieldRoomSize.Set(size)
			state.Context[term] = 1
			state.Registers = append(state.Registers, room.Register{Key: w.Key, Value: w.Value, Dot: room.Dot{Term: term, Seq: 1}})
		}
		if got := fieldRoomSize.Get(state.Read(All.Schema)); got != 9 {
			t.Errorf("%v merge to %d", sizes, got)
		}
	}
}
