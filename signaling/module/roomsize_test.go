package module

import "testing"

func TestLowestOfConcurrentRoomSizesWins(t *testing.T) {
	for _, sizes := range [][]int{{9, 40}, {40, 9}} {
		if got := fieldRoomSize.Get(merge(fieldRoomSize.Set(sizes[0]), fieldRoomSize.Set(sizes[1]))); got != 9 {
			t.Errorf("%v merge to %d", sizes, got)
		}
	}
}
