package link

import "time"

// deadlineTimer calls fire at the earliest deadline set. Its owner's lock guards it. It needs no stop method, because the engines run out
// of deadlines soon after their last packet.
type deadlineTimer struct {
	fire  func()
	timer *time.Timer
	at    time.Time
}

func (a *deadlineTimer) set(now, deadline time.Time) {
	if deadline.IsZero() || !a.at.IsZero() && !deadline.Before(a.at) {
		return
	}
	a.at = deadline
	if a.timer == nil {
		a.timer = time.AfterFunc(deadline.Sub(now), a.fire)
		return
	}
	a.timer.Reset(deadline.Sub(now))
}

func (a *deadlineTimer) clear() { a.at = time.Time{} }
