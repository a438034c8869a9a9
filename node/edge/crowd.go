package edge

import (
	"sync/atomic"
	"time"
)

const (
	// joinBurstSize is how many connecting transports make a join burst.
	crowdSize = 2
	// connectWindow is how long a new transport counts as connecting; a client that takes longer is assumed not to
	// come.
	comingTime = 5 * time.Second
	// joinBurstHold is how long a burst stays active after it was last seen, since clients that have just connected
	// cause work too.
	crowdStays = time.Second
)

// joinBurst detects that many clients join at once. Only the read loop calls its methods.
type crowd struct {
	coming int // transports counted in this round
	seen   time.Time
	here   atomic.Bool
}

// count considers a transport. It is called at most once per transport and round.
func (c *crowd) count(l *Transport, now time.Time) {
	if !l.open.Load() && now.Sub(l.born) < comingTime {
		c.coming++
	}
}

// endRound updates active from the round's count.
func (c *crowd) judge(now time.Time) {
	if c.coming >= crowdSize {
		c.seen = now
	}
	c.coming = 0
	if here := now.Sub(c.seen) < crowdStays; here != c.here.Load() {
		c.here.Store(here)
	}
}

// InJoinBurst reports whether many clients are joining at once.
func (e *Edge) InJoinBurst() bool { return e.crowd.here.Load() }
