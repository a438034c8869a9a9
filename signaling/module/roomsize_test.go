package module_test

import (
	"testing"

	"github.com/atoll-mesh/atoll/signaling/module"
	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
)

func TestLowestOfConcurrentRoomSizesWins(t *testing.T) {
	for _, sizes := range [][]int{{9, 40}, {40, 9}} {
		if got := module.FieldRoomSize.Get(Merge(module.FieldRoomSize.Set(sizes[0]), module.FieldRoomSize.Set(sizes[1]))); got != 9 {
			t.Errorf("%v merge to %d", sizes, got)
		}
	}
}
