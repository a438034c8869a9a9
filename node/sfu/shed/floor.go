package shed

import (
	"slices"
	"time"
)

// floor is the minimum of the budget over the last two to three seconds.
type floor struct {
	seconds [3]int // the newest first
	rotated time.Time
}

func (f *floor) update(now time.Time, budget int) int {
	if f.rotated.IsZero() {
		f.seconds = [3]int{budget, budget, budget}
	}
	if now.Sub(f.rotated) >= time.Second {
		copy(f.seconds[1:], f.seconds[:])
		f.seconds[0], f.rotated = budget, now
	}
	f.seconds[0] = min(f.seconds[0], budget)
	return slices.Min(f.seconds[:])
}
