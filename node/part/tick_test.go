package part

import (
	"testing"
	"time"
)

func TestRoomsTickInGroups(t *testing.T) {
	phases := make(map[time.Duration]bool)
	for offset := time.Duration(0); offset < 3*TickInterval; offset += 731 * time.Microsecond {
		now := time.Unix(1_700_000_000, 0).Add(offset)
		next := NextTick(now)
		if wait := next.Sub(now); wait > TickInterval || wait <= TickInterval-TickInterval/tickPhases {
			t.Fatalf("the next tick is after %v", wait)
		}
		if after := NextTick(next.Add(time.Millisecond)); after.Sub(next) != TickInterval {
			t.Fatalf("a late tick is followed by one %v after its time", after.Sub(next))
		}
		phases[time.Duration(next.UnixNano())%TickInterval] = true
	}
	if len(phases) != tickPhases {
		t.Errorf("rooms tick in %d phases, want %d", len(phases), tickPhases)
	}
}
