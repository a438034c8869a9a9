// Package part is the seam between a conference (node/conference) and its parts. It is an engine.
//
// A [Part] is one job of a room at this node, such as its recordings. The conference lists each part once, and calls it
// from its event loop only. A part reaches the conference through a [Room], so it can live in the package of its subject.
//
// A feature gives the conference a [Factory], and the conference knows nothing else of it. Its parts receive what they
// need by optional interfaces: frames ([FrameReceiver]), peers ([PeerObserver]), stanzas ([StanzaHandler]), departures
// ([OccupantObserver]) and the others in events.go. They may speak for an [Occupant], and they reach each other by [Find].
// The feature's goroutines reach a room through [Rooms].
package part

import "time"

// TickInterval is how often the SFU's timers run while media flows.
const TickInterval = 100 * time.Millisecond

// NextTick returns the next multiple of TickInterval.
func NextTick(now time.Time) time.Time { return InStep(now, TickInterval) }

// InStep returns the end of a periodic job's interval, shortened to a multiple of TickInterval. All rooms share these,
// because a wake-up costs a node more than the job.
func InStep(now time.Time, interval time.Duration) time.Time {
	return now.Add(interval - time.Duration(now.UnixNano())%TickInterval)
}

// Part is one job of a room, which the conference's loop runs.
type Part interface {
	// Next returns when Tick has work to do, or the zero time if it needs no wake-up.
	Next(now time.Time) time.Time
	// Tick does what is due. The loop also calls it whenever the room may have changed, so Next need not cover
	// that. It must cover the passing of time: media alone causes no call.
	Tick(now time.Time)
	// StateChanged is called with the changed keys of the room state, after the MUC has applied them.
	StateChanged(now time.Time, keys []string)
	// IsHolding reports whether the part keeps this node in the room without a participant.
	IsHolding() bool
	// Stop is called when the node stops, before the participants are removed.
	Stop(now time.Time)
	// Abandon releases what the part holds after a panic. It must call none of the engines.
	Abandon()
}

// Base is a Part that does nothing. Parts embed it.
type Base struct{}

func (Base) Next(time.Time) time.Time         { return time.Time{} }
func (Base) Tick(time.Time)                   {}
func (Base) StateChanged(time.Time, []string) {}
func (Base) IsHolding() bool                  { return false }
func (Base) Stop(time.Time)                   {}
func (Base) Abandon()                         {}

// Timer returns a Part for the timers of an engine, or for a second timed job of a part.
func Timer(next func() time.Time, tick func(now time.Time)) Part {
	return &timer{next: next, tick: tick}
}

type timer struct {
	Base
	next func() time.Time
	tick func(now time.Time)
}

func (t *timer) Next(time.Time) time.Time { return t.next() }

func (t *timer) Tick(now time.Time) { t.tick(now) }

// Earliest returns the earlier of two deadlines. The zero time means no deadline.
func Earliest(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// IsDue reports whether a deadline is set and has been reached.
func IsDue(deadline, now time.Time) bool { return !deadline.IsZero() && !now.Before(deadline) }
