package part

import (
	"testing"
	"time"
)

func TestRoomsTickTogether(t *testing.T) {
	for offset := time.Duration(0); offset < 3*TickInterval; offset += 731 * time.Microsecond {
		now := time.Unix(1_700_000_000, 0).Add(offset)
		for _, interval := range []time.Duration{TickInterval, 2 * time.Second} {
			got := InStep(now, interval)
			if !got.Equal(now.Truncate(TickInterval).Add(interval)) {
				t.Fatalf("%v after %v ends at %v", interval, now, got)
			}
		}
	}
}
