package edge

import (
	"sync/atomic"
	"time"
)

const (
	// crowdSize is how many legs that wait for their client are a crowd.
	crowdSize = 2
	// comingTime is how long a client is taken to be on its way: who has not come after that does not come.
	comingTime = 5 * time.Second
	// crowdStays is how long a crowd, or somebody, is taken to be there after it was seen: there is work for who came, too.
	crowdStays = time.Second
)

// crowd tells when many join at once. Its functions are the reader's.
type crowd struct {
	coming int // legs seen in this round
	seen   time.Time
	here   atomic.Bool
}

// count looks at a leg, at most once a round.
func (c *crowd) count(l *Transport, now time.Time) {
	if !l.open.Load() && now.Sub(l.born) < comingTime {
		c.coming++
	}
}

// judge ends a round.
func (c *crowd) judge(now time.Time) {
	if c.coming >= crowdSize {
		c.seen = now
	}
	c.coming = 0
	if here := now.Sub(c.seen) < crowdStays; here != c.here.Load() {
		c.here.Store(here)
	}
}

// InJoinBurst says that many join at once.
func (e *Edge) InJoinBurst() bool { return e.crowd.here.Load() }
