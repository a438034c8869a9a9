package sfu

import (
	"sync/atomic"
	"time"
)

// idleTimer is since when one side of a participant has had nothing to do.
type idleTimer struct{ since atomic.Int64 } // a stamp

// due reports whether a tick is needed at now, after so long a rest at most. Then the next begins: what stirs meanwhile counts.
func (r *idleTimer) due(now time.Time, maxIdle time.Duration) bool {
	if instant(r.since.Load()).age(now) < maxIdle {
		return false
	}
	r.since.Store(int64(instantOf(now)))
	return true
}

// wake says that the next tick may have something to do.
func (r *idleTimer) wake() {
	if r.since.Load() != 0 {
		r.since.Store(0)
	}
}
