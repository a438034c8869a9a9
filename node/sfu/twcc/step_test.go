package twcc

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/clocktest"
)

// TestTheClockIsSet sets the clock between two packets that came 10 ms apart.
func TestTheClockIsSet(t *testing.T) {
	for _, seconds := range []int64{1, -1, 3600, -3600} {
		r, now := New(7), time.Now()
		r.Record(0, now)
		r.Record(1, clocktest.Step(t, now.Add(10*time.Millisecond), seconds))
		got := &reader{facts: map[uint16]fact{}}
		got.read(t, r.AppendFeedback(nil, 8, now))
		if apart := got.facts[1].us - got.facts[0].us; !got.facts[1].received || apart < 9_500 || apart > 10_500 {
			t.Errorf("a step of %d s: the packets are told to have come %d us apart, want 10000", seconds, apart)
		}
	}
}
