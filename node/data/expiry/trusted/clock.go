// Package trusted decides how far a node believes its wall clock. It is an engine.
//
// # Trusted time
//
// The trusted time advances with the time that the node runs. It follows steps of the wall clock, and the time between
// two runs, while they add up to at most [MaxDrift]; that sum fades at a hundredth of the running time. Any other step
// is a jump, and opens a gap between the two. A clock without memory knows nothing of the time before its birth.
//
// The doubt ends when the wall clock returns, when a peer that has witnessed the period agrees, when the operator
// accepts the clock, or after [Probation]. No absence explains a clock that is behind a proven one, so it has no
// probation.
//
// # Ages
//
// An age is a lower bound. It counts neither a gap nor the time before the birth, and a stamp that the clock may have
// made while it was wrong counts from the moment at which it was set.
package trusted

import (
	"slices"
	"time"
)

const (
	// MaxDrift covers a reboot, but not a wrong time zone.
	MaxDrift = 30 * time.Minute
	// Probation is the running time in which an operator can correct a clock.
	Probation = 7 * 24 * time.Hour
	// MaxSkew is the difference of clocks at which nodes refuse each other.
	MaxSkew = time.Minute

	driftFading = 100
	maxSpans    = 16
)

// Clock is what a node remembers of its wall clock. Its times have no monotonic reading.
type Clock struct {
	Wall    time.Time     `json:"wall"` // the last reading
	Trusted time.Time     `json:"trusted"`
	Birth   time.Time     `json:"birth,omitzero"` // zero once the clock is proven
	Drift   time.Duration `json:"drift"`

	Steady time.Time `json:"steady"` // the first reading after the last jump
	Peak   time.Time `json:"peak"`   // the highest reading
	Behind []Span    `json:"behind,omitempty"`

	Pending time.Duration `json:"pending"` // the part of the gap that is on probation
	Served  time.Duration `json:"served"`

	Standing Standing `json:"standing"`
}

// Span is what the wall clock of this node or a peer has shown while it was behind, and when that ended.
type Span struct {
	From  time.Time `json:"from"`
	To    time.Time `json:"to"`
	Ended time.Time `json:"ended"`
}

func (s Span) isWithin(o Span) bool {
	return !s.From.Before(o.From) && !s.To.After(o.To) && !s.Ended.After(o.Ended)
}

// New returns a clock without memory. That of a node which joins a cluster yields to the cluster's.
func New(wall time.Time, isJoining bool) Clock {
	return Clock{Wall: wall, Trusted: wall, Birth: wall, Steady: wall, Peak: wall, Standing: Standing{Yields: isJoining}}
}

// Gap returns how far the wall clock is ahead of the trusted time.
func (c *Clock) Gap() time.Duration { return c.Wall.Sub(c.Trusted) }

// IsProven reports whether the time before the clock's birth counts.
func (c *Clock) IsProven() bool { return c.Birth.IsZero() }

// Advance takes a reading of the wall clock, and the time that the node has run since the last.
func (c *Clock) Advance(wall time.Time, ran time.Duration) {
	c.Wall = c.Wall.Add(ran)
	c.Trusted = c.Trusted.Add(ran)
	c.Peak = later(c.Peak, later(c.Wall, wall))
	c.Drift -= min(max(c.Drift, -ran/driftFading), ran/driftFading)
	step := wall.Sub(c.Wall)
	c.Standing.Stepped += step
	c.Standing.Uptime += ran
	if !c.follow(step) {
		c.jump(wall)
	}
	c.Wall = wall
	c.follow(c.Gap())
}

func (c *Clock) follow(step time.Duration) bool {
	if (c.Drift + step).Abs() > MaxDrift {
		return false
	}
	c.Drift += step
	c.Trusted = c.Trusted.Add(step)
	return true
}

func (c *Clock) jump(wall time.Time) {
	if c.Gap() < 0 { // with a margin, because a crash may have lost the last readings
		c.remember(Span{c.Steady.Add(-MaxDrift), c.Wall.Add(MaxDrift), later(wall, c.Trusted)})
	}
	if c.Pending == 0 || wall.Before(c.Wall) {
		c.Served = 0
	}
	c.Steady = wall
}

// remember makes room by joining the two spans that ended first. It leaves the former slice to its readers.
func (c *Clock) remember(s Span) {
	if slices.ContainsFunc(c.Behind, s.isWithin) {
		return
	}
	all := slices.Concat(c.Behind, []Span{s})
	slices.SortFunc(all, func(a, b Span) int { return a.Ended.Compare(b.Ended) })
	if len(all) > maxSpans {
		all[1].From = earlier(all[0].From, all[1].From)
		all[1].To = later(all[0].To, all[1].To)
		all = all[1:]
	}
	c.Behind = all
}

// Serve counts running time towards the probation. What a gap grows by meanwhile waits for the next.
func (c *Clock) Serve(ran time.Duration) {
	if c.Gap() <= 0 && c.IsProven() {
		c.Served = 0
		return
	}
	if c.Served == 0 {
		c.Pending = c.Gap()
	}
	c.Served += ran
	if c.Served >= Probation {
		c.Trusted = earlier(c.Trusted.Add(c.Pending), c.Wall)
		c.Birth = time.Time{}
		c.Served = 0
	}
}

// Accept takes the operator's word that the wall clock is right.
func (c *Clock) Accept() {
	c.Trusted = c.Wall
	c.Birth = time.Time{}
	c.Served = 0
	c.Standing = Standing{Uptime: c.Standing.Uptime}
}

// Now returns a time that has certainly come, or the zero time if the clock is not proven.
func (c *Clock) Now() time.Time {
	if !c.IsProven() {
		return time.Time{}
	}
	return earlier(c.Trusted, c.Wall)
}

// Date returns the latest time, by the present wall clock, at which a stamp may have been made.
func (c *Clock) Date(stamp time.Time) time.Time {
	date := stamp
	for _, s := range c.Behind {
		if !stamp.Before(s.From) && !stamp.After(s.To) {
			date = later(date, s.Ended)
		}
	}
	switch future := c.Wall.Add(2 * MaxDrift); {
	case !date.After(future), date.Sub(c.Peak) > MaxDrift: // or of a future that this clock has never shown
		return date
	case stamp.After(future):
		return c.Steady
	}
	return later(stamp, c.Steady)
}

// Age returns how much time has passed at least since a stamp was made.
func (c *Clock) Age(stamp time.Time) time.Duration {
	date := c.Date(stamp)
	if !date.Before(c.Steady) {
		return c.Wall.Sub(date)
	}
	return earlier(c.Trusted, c.Wall).Sub(later(date, c.Birth))
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
