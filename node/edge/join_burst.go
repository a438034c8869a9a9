package edge

import (
	"sync/atomic"
	"time"
)

const (
	// joinBurstSize is how many connecting transports make a join burst.
	joinBurstSize = 2
	// connectWindow is how long a new transport counts as connecting; a client that takes longer is assumed not to
	// come.
	connectWindow = 5 * time.Second
	// joinBurstHold is how long a burst stays active after it was last seen, since clients that have just connected
	// cause work too.
	joinBurstHold = time.Second
)

// joinBurst detects that many clients join at once. Only the read loop calls its methods.
type joinBurst struct {
	connecting int // transports counted in this round
	lastSeen   time.Time
	active     atomic.Bool
}

// count considers a transport. It is called at most once per transport and round.
func (b *joinBurst) count(t *Transport, now time.Time) {
	if !t.delivering.Load() && now.Sub(t.created) < connectWindow {
		b.connecting++
	}
}

// endRound updates active from the round's count.
func (b *joinBurst) endRound(now time.Time) {
	if b.connecting >= joinBurstSize {
		b.lastSeen = now
	}
	b.connecting = 0
	if active := now.Sub(b.lastSeen) < joinBurstHold; active != b.active.Load() {
		b.active.Store(active)
	}
}

// InJoinBurst reports whether many clients are joining at once.
func (e *Edge) InJoinBurst() bool { return e.joinBurst.active.Load() }
