package edge

import "sync/atomic"

// Rester is a [Receiver] that needs only one Tick a second while its flag is set. A flag costs a round less than a call,
// whose memory is cold.
type Rester interface{ Resting() *atomic.Bool }

func (t *Transport) findRestingFlag() {
	r, ok := t.receiver.(Rester)
	if ok && t.resting.Load() == nil {
		t.callReceiver(func() { t.resting.Store(r.Resting()) })
	}
}

// isResting reports whether the round at an instant may leave the transport out.
func (t *Transport) isResting(at int64) bool {
	flag := t.resting.Load()
	hasTimers := at-t.lastIdleCheck.Load() >= int64(idleCheckInterval) || t.contest.Load() != nil || t.hasCopies.Load()
	return !hasTimers && flag != nil && flag.Load()
}
