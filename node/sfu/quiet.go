package sfu

import (
	"slices"
	"sync/atomic"
	"time"
)

const (
	// quietDelay, less one activityStep, outlasts the timers that an assignment or a packet starts.
	quietDelay = 5 * time.Second
	// activityStep is how often activity is written down, so that most packets only read.
	activityStep = time.Second
)

// roomActivity is when a room last had something to forward or to decide. Both sides use it.
type roomActivity struct {
	at   atomic.Int64 // an instant
	wake func()       // may be nil
}

func (a *roomActivity) isQuiet(now time.Time) bool {
	return instant(a.at.Load()).age(now) >= quietDelay
}

// note reports whether the room was quiet, or may be by the control side's clock.
func (a *roomActivity) note(now time.Time) (wasQuiet bool) {
	age := instant(a.at.Load()).age(now)
	if age >= activityStep {
		a.at.Store(int64(instantOf(now)))
	}
	return age >= quietDelay-activityStep
}

// notePacket is note for the packet side.
func (a *roomActivity) notePacket(now time.Time) {
	if a.note(now) && a.wake != nil {
		a.wake()
	}
}

// IsQuiet reports whether a Tick every two seconds is enough, until another call or [Config].Wake.
func (r *Room) IsQuiet(now time.Time) bool { return r.settings.activity.isQuiet(now) }

// followActivity counts video that is not muted even without packets, because shedding may have stopped them.
func (r *Room) followActivity(now time.Time) {
	if slices.ContainsFunc(r.videoSources, func(s *source) bool { return !s.muted }) {
		r.settings.activity.note(now)
	}
	isQuiet := r.IsQuiet(now)
	if r.settings.quiet.Load() == isQuiet {
		return
	}
	r.settings.quiet.Store(isQuiet)
	for _, p := range r.list {
		p.downlinkIdle.wake()
	}
}

// Resting returns a flag that is set while one Tick a second is enough.
func (p *Participant) Resting() *atomic.Bool { return &p.resting }

// rest sets the flag first, so that a concurrent wake is not lost.
func (p *Participant) rest() {
	p.resting.Store(true)
	if p.uplinkIdle.isWoken() || p.downlinkIdle.isWoken() || !p.settings.quiet.Load() {
		p.resting.Store(false)
	}
}
