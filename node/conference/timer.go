package conference

import "time"

// timer is a part with time-driven work.
type timer interface {
	// Next returns when Tick has work to do, or the zero time if it needs no wake-up.
	Next(now time.Time) time.Time
	// Tick does what is due. The loop calls it after every batch of events, whatever Next returned.
	Tick(now time.Time)
}

// timerFuncs makes a timer of an engine, or of a second timed job of a part. Without next it never wakes the loop.
type timerFuncs struct {
	next func() time.Time
	tick func(now time.Time)
}

func (t timerFuncs) Next(time.Time) time.Time {
	if t.next == nil {
		return time.Time{}
	}
	return t.next()
}

func (t timerFuncs) Tick(now time.Time) { t.tick(now) }

// earliest returns the earlier of two deadlines. The zero time means no deadline.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// isDue reports whether a deadline is set and has been reached.
func isDue(deadline, now time.Time) bool { return !deadline.IsZero() && !now.Before(deadline) }
