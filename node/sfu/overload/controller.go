package overload

import (
	"math"
	"time"
)

const (
	cutInterval   = 200 * time.Millisecond // in which a cut takes effect
	cutShare      = 0.5
	raiseInterval = 700 * time.Millisecond
	minRaiseSteps = 10 // from nothing to everything
	maxRaise      = 4
	// A rise aims at this share of busy time, and of the CPU time that the node got while it was overloaded. Above it there is none.
	targetUse   = 0.7
	probation   = 3 * time.Second
	reliefShare = 0.7
	minBackoff  = 30 * time.Second
	maxBackoff  = 4 * time.Minute
	// exhaustedHold bridges the moments in which an exhausted node's queue is short.
	exhaustedHold = 2 * time.Second
	smoothing     = 0.25
)

// State is what an overload means for newcomers.
type State uint8

// The states.
const (
	Calm      State = iota
	Strained        // only probes and retransmissions are shed
	Full            // video is shed
	Exhausted       // packets queue even without video
)

// Sample is the state of the node's queues. It is taken about every 100 ms.
type Sample struct {
	Standing bool    // a queue is standing, or has been since the last sample
	Dropping bool    // video keeps being dropped for its delay, which may be all that keeps a queue from standing
	Busy     float64 // the share of time in which the busiest queue had work
	CPU      float64 // the cores that the process used
}

// Controller sheds and restores. The zero value is calm.
type Controller struct {
	state        State
	budget       int
	busy, cpu    float64
	capacity     float64 // the cores that the process got while it was overloaded; 0 if that says nothing any more
	overloadedAt time.Time
	exhaustedAt  time.Time
	changedAt    time.Time
	raisedAt     time.Time
	raisedFrom   int
	failed       bool // the last rise was undone
	hold         hold
	backoff      time.Duration
}

// hold is a budget that stays as it is, with the conditions under which it was found to be the limit.
type hold struct {
	since  time.Time // zero if there is no hold
	demand int
	busy   float64
}

// State returns the state as of the last Update.
func (c *Controller) State() State { return c.state }

// Update returns the level of each room. Rooms of equal cost are shed in the order given.
func (c *Controller) Update(now time.Time, s Sample, rooms []Costs) []Level {
	c.busy += smoothing * (s.Busy - c.busy)
	c.cpu += smoothing * (s.CPU - c.cpu)
	_, demand, _ := allocate(math.MaxInt, rooms)
	overloaded := s.Standing || s.Dropping
	if c.state == Exhausted && now.Sub(c.exhaustedAt) >= exhaustedHold {
		c.state = Full
	}
	switch {
	case !overloaded:
		c.relax(now, rooms, demand)
	case c.state == Calm:
		*c = Controller{state: Strained, budget: math.MaxInt, changedAt: now, busy: s.Busy, cpu: s.CPU, backoff: minBackoff}
	case now.Sub(c.changedAt) >= cutInterval:
		c.cut(now, s, rooms)
	}
	if overloaded {
		c.overloadedAt, c.capacity = now, max(c.cpu, s.CPU)
	}
	if c.state == Calm {
		return make([]Level, len(rooms))
	}
	levels, _, _ := allocate(c.budget, rooms)
	return levels
}

func (c *Controller) cut(now time.Time, s Sample, rooms []Costs) {
	_, cost, _ := allocate(c.budget, rooms)
	switch {
	case now.Sub(c.raisedAt) < probation:
		c.budget, c.raisedAt, c.failed = c.raisedFrom, time.Time{}, true
	case cost == 0 && c.state >= Full && s.Standing:
		c.state, c.exhaustedAt = Exhausted, now
	default:
		c.state, c.budget, c.failed = max(c.state, Full), int(cutShare*float64(cost)), false
	}
	c.changedAt, c.hold = now, hold{}
}

func (c *Controller) relax(now time.Time, rooms []Costs, demand int) {
	if c.state == Calm || c.state == Exhausted || now.Sub(c.overloadedAt) < raiseInterval || now.Sub(c.changedAt) < raiseInterval {
		return
	}
	_, cost, next := allocate(c.budget, rooms)
	switch {
	case cost == demand && now.Sub(c.raisedAt) >= probation:
		c.state = Calm
	case cost < demand && c.mayRaise(now, demand):
		use := max(c.busy, targetUse/maxRaise)
		if c.capacity > 0 {
			use = max(use, c.cpu/c.capacity)
		}
		c.raisedAt, c.raisedFrom, c.changedAt = now, c.budget, now
		c.budget = max(next, c.budget+demand/minRaiseSteps, int(targetUse/use*float64(cost)))
	}
}

// mayRaise reports whether a rise could succeed. Otherwise it begins a hold.
func (c *Controller) mayRaise(now time.Time, demand int) bool {
	h := c.hold
	switch {
	case h.since.IsZero() && !c.failed && (c.capacity == 0 || c.cpu < targetUse*c.capacity):
		return true
	case h.since.IsZero():
		c.hold = hold{now, demand, c.busy}
		return false
	case now.Sub(h.since) >= c.backoff:
		c.backoff = min(2*c.backoff, maxBackoff)
	case c.busy >= reliefShare*h.busy && float64(demand) >= reliefShare*float64(h.demand):
		return false
	}
	c.hold, c.failed, c.capacity = hold{}, false, 0
	return true
}
