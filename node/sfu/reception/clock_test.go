package reception

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/clocktest"
)

// Evenly spaced packets have no jitter, even if the system clock steps.
func TestClockStepIsNotJitter(t *testing.T) {
	for _, seconds := range []int64{1, -1, 3600, -3600} {
		s, now := NewStream(48000), time.Now()
		for i := range 100 {
			at := now.Add(time.Duration(i) * 20 * time.Millisecond)
			if i >= 50 {
				at = clocktest.Step(t, at, seconds)
			}
			s.Receive(uint16(i), uint32(i*960), at, false)
		}
		if got, _ := s.Report(now); got.Jitter > 1 {
			t.Errorf("a step of %d s is a jitter of %d ticks", seconds, got.Jitter)
		}
	}
}
