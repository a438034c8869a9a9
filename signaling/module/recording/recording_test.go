package recording

import (
	"testing"
	"time"

	. "github.com/atoll-mesh/atoll/signaling/module/moduletest"
)

func TestRecordingsAfterAPartition(t *testing.T) {
	on, other := Session{ID: "1", Status: On, Nodes: "a b"}, Session{ID: "2", Status: On}
	stopped, failed := on.Ended(time.Unix(1, 0), "aaaaaaaa", ""), on.Ended(time.Unix(1, 0), "", "error")
	field := Field.Of(string(File))
	for _, c := range []struct{ winner, loser Session }{{stopped, on}, {on, failed}, {stopped, failed}, {other, stopped}} {
		winner, loser := field.Set(c.winner), field.Set(c.loser)
		if a, b := field.Get(Merge(winner, loser)), field.Get(Merge(loser, winner)); a != c.winner || b != c.winner {
			t.Errorf("%+v and %+v merge to %+v or %+v", c.winner, c.loser, a, b)
		}
	}
}

func TestPauseWinsAfterAPartition(t *testing.T) {
	paused, resumed := FieldPause.Set(pause{ID: "1", Paused: true, Count: 1}), FieldPause.Set(pause{ID: "1", Count: 2})
	if !FieldPause.Get(Merge(paused, resumed)).Paused || !FieldPause.Get(Merge(resumed, paused)).Paused {
		t.Error("those who were told of a pause are recorded")
	}
}
