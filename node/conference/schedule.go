package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/part"
)

// idleInterval is how often the timers run while nothing is due.
const idleInterval = time.Minute

// tickPhase returns by how much the SFU of the n-th room ticks after [part.NextTick], beside some other rooms. A few
// rooms share a wake-up, but hundreds at once would delay the media.
func tickPhase(n, others uint) time.Duration {
	const roomsPerPhase, maxPhases = 10, 10
	phases := min(1+others/roomsPerPhase, maxPhases)
	return time.Duration(n%phases) * part.TickInterval / maxPhases
}

// schedule says when a room's parts run.
type schedule struct {
	routine []part.Part

	tickedAt  time.Time
	wakeAt    time.Time // of the next tick; zero until the loop knows the room
	roundAt   time.Time // when a part is due that is not routine
	isIdle    bool      // nothing is due at wakeAt
	hasEvents bool      // since the last tick
}

// tick runs the parts that may have work, and reports whether the room has closed.
func (c *Conference) tick(now time.Time) (closed bool) {
	c.hasChanged = false
	needsRound := c.hasEvents || !c.hasTransports || !now.Before(c.roundAt)
	if !needsRound {
		c.runRoutine(now)
	}
	if needsRound || c.hasChanged {
		c.runRound(now)
		if c.mayClose(now) && c.rooms.close(c) {
			c.withdraw(now)
			c.loop.detach(c)
			return true
		}
		c.roundAt = c.nextRound(now)
	}
	sleep := max(c.nextTick(now).Sub(now), time.Millisecond)
	c.tickedAt = now
	c.wakeAt = now.Add(sleep)
	c.isIdle = sleep >= idleInterval
	return false
}

func (c *Conference) runRoutine(now time.Time) {
	for _, p := range c.routine {
		if part.IsDue(p.Next(c.tickedAt), now) {
			p.Tick(now)
		}
	}
}

func (c *Conference) runRound(now time.Time) {
	c.hasEvents = false
	c.hasChanged = false
	if c.stopping && len(c.roster.byJID) > 0 { // joins that were queued at the shutdown
		c.shutdown(now)
	}
	for _, p := range c.all {
		p.Tick(now)
	}
	c.hasTransports = c.roster.anyTransport()
}

func (c *Conference) nextRound(now time.Time) time.Time {
	next := now.Add(idleInterval)
	if c.hasChanged && c.hasTransports { // the earlier parts have not seen what the later ones did
		next = part.NextTick(now)
	}
	for _, p := range c.all {
		due := p.Next(now)
		if !due.IsZero() && !slices.Contains(c.routine, p) {
			next = part.Earliest(next, due)
		}
	}
	return next
}

// nextTick returns until when the room may sleep if no event arrives.
func (c *Conference) nextTick(now time.Time) time.Time {
	deadline := c.opening.Next(now)
	if !deadline.IsZero() {
		return part.Earliest(deadline, c.Replica.Next())
	}
	isEmpty := len(c.roster.local) == 0 && !c.isHolding()
	if isEmpty && !c.exchange.IsReceiving() && !c.departures.inProgress(now) {
		return now.Add(time.Hour)
	}
	next := c.roundAt
	for _, p := range c.routine {
		next = part.Earliest(next, p.Next(now))
	}
	return next
}
