package actor

import "time"

// Nobody is the role of silence, and of video that shows none of the [Roles].
const Nobody = -1

// Script says who speaks when. The first People roles take turns from Origin on.
type Script struct {
	Origin time.Time
	Turn   time.Duration
	People int
}

// Speaker returns the role that speaks at a time.
func (s Script) Speaker(at time.Time) int {
	if at.Before(s.Origin) {
		return Nobody
	}
	return int(at.Sub(s.Origin)/s.Turn) % s.People
}

// Interval is a span of wall-clock time.
type Interval struct{ From, To time.Time }

// Length returns how long the interval lasts.
func (i Interval) Length() time.Duration { return i.To.Sub(i.From) }

// Contains reports whether a time lies in the interval.
func (i Interval) Contains(at time.Time) bool { return !at.Before(i.From) && at.Before(i.To) }
