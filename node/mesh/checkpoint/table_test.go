package checkpoint

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

func at(d time.Duration) time.Time { return time.Unix(1_800_000_000, 0).Add(d) }

func TestLatestCheckpointCountsUntilItExpires(t *testing.T) {
	var table table
	ended := wire.Checkpoint{Meeting: 1, At: room.At(at(time.Second)), Phase: wire.Ended}
	table.Add(at(0), ended)
	table.Add(at(0), wire.Checkpoint{Meeting: 1, At: room.At(at(0))})
	table.Add(at(0), wire.Checkpoint{Meeting: 1, At: room.At(at(time.Hour))})
	if got := table.Get(at(lifetime), 1); got != ended {
		t.Errorf("got %+v", got)
	}
	late := at(lifetime + time.Second)
	if got := table.Get(late, 1); got.At != 0 {
		t.Errorf("got %+v after its lifetime", got)
	}
	if table.Expire(late); len(table.byMeeting) != 0 {
		t.Error("an expired checkpoint is kept")
	}
}

func TestCheckpointsAreBounded(t *testing.T) {
	var table table
	for i := range uint64(maxCheckpoints + 1) {
		table.Add(at(0), wire.Checkpoint{Meeting: i, At: room.At(at(0))})
	}
	latest := table.Latest(wire.MaxCheckpoints)
	if len(table.byMeeting) != maxCheckpoints || table.Get(at(0), 0).At != 0 || len(latest) != wire.MaxCheckpoints || latest[len(latest)-1].Meeting != maxCheckpoints {
		t.Errorf("%d checkpoints are kept, and %d sent", len(table.byMeeting), len(latest))
	}
}
