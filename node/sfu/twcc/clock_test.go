package twcc

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/clocktest"
)

// The system clock steps between two packets that arrive 10 ms apart.
func TestClockStepDoesNotAffectDeltas(t *testing.T) {
	for _, seconds := range []int64{1, -1, 3600, -3600} {
		r, now := New(7), time.Now()
		r.Record(0, now)
		r.Record(1, clocktest.Step(t, now.Add(10*time.Millisecond), seconds))
		got := &reader{statuses: map[uint16]status{}}
		got.read(t, r.AppendFeedback(nil, 8, now))
		if apart := got.statuses[1].us - got.statuses[0].us; !got.statuses[1].received || apart < 9_500 || apart > 10_500 {
			t.Errorf("a step of %d s: the packets are reported %d us apart, want 10000", seconds, apart)
		}
	}
}
