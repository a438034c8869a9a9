package module

import (
	"testing"
	"time"
)

func TestRecordingsAfterAPartition(t *testing.T) {
	on, other := Recording{ID: "1", Status: RecordingOn, Nodes: "a b"}, Recording{ID: "2", Status: RecordingOn}
	stopped, failed := on.Ended(time.Unix(1, 0), "aaaaaaaa", ""), on.Ended(time.Unix(1, 0), "", "error")
	field := FieldRecording.Of(string(File))
	for _, c := range []struct{ winner, loser Recording }{{stopped, on}, {on, failed}, {stopped, failed}, {other, stopped}} {
		winner, loser := field.Set(c.winner), field.Set(c.loser)
		if a, b := field.Get(merge(winner, loser)), field.Get(merge(loser, winner)); a != c.winner || b != c.winner {
			t.Errorf("%+v and %+v merge to %+v or %+v", c.winner, c.loser, a, b)
		}
	}
}

func TestPauseWinsAfterAPartition(t *testing.T) {
	paused, resumed := fieldPause.Set(pause{ID: "1", Paused: true, Count: 1}), fieldPause.Set(pause{ID: "1", Count: 2})
	if !fieldPause.Get(merge(paused, resumed)).Paused || !fieldPause.Get(merge(resumed, paused)).Paused {
		t.Error("those who were told of a pause are recorded")
	}
}
