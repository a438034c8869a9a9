package sfu

import (
	"sync/atomic"
	"time"
)

// idleTimer lets an idle uplink or downlink skip ticks.
type idleTimer struct {
	since   atomic.Int64 // an instant; 0 when woken
	resting *atomic.Bool // the participant's
}

// due reports whether a tick is needed, because the timer was woken or maxIdle has passed. If so it restarts the timer,
// so that a wake during the tick is not lost.
func (r *idleTimer) due(now time.Time, maxIdle time.Duration) bool {
	if instant(r.since.Load()).age(now) < maxIdle {
		return false
	}
	r.since.Store(int64(instantOf(now)))
	return true
}

// wake makes the next tick due.
func (r *idleTimer) wake() {
	if !r.isWoken() {
		r.since.Store(0)
		r.resting.Store(false)
	}
}

func (r *idleTimer) isWoken() bool { return r.since.Load() == 0 }
