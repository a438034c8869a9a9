package assign

import "time"

const (
	firstRestartDelay = 500 * time.Millisecond
	maxRestarts       = 4
	// readyTimeout is short, because participants must learn soon that they are no longer recorded.
	readyTimeout = 3 * time.Second
)

// Restarts decides when a member starts its recorder again. The zero value has seen no failure.
type Restarts struct {
	count     int // since a recorder last ran for stableAfter
	startedAt time.Time
	failedAt  time.Time // zero unless a restart is pending
}

// Started notes that a recorder has started.
func (r *Restarts) Started(now time.Time) { r.startedAt = now }

// Failed notes that the recorder has failed, and reports whether a restart is pending.
func (r *Restarts) Failed(now time.Time) bool {
	if now.Sub(r.startedAt) >= stableAfter {
		r.count = 0
	}
	if r.count == maxRestarts {
		return false
	}
	r.count++
	r.failedAt = now
	return true
}

// IsPending reports whether a recorder must wait.
func (r *Restarts) IsPending() bool { return !r.failedAt.IsZero() }

// Tick ends the wait when it is due and the node is ready to record. It reports whether the node gives up instead.
func (r *Restarts) Tick(now time.Time, ready bool) (givesUp bool) {
	waited := now.Sub(r.failedAt)
	if !r.IsPending() || waited < firstRestartDelay<<(r.count-1) {
		return false
	}
	if !ready && waited < readyTimeout {
		return false
	}
	r.failedAt = time.Time{}
	return !ready
}
