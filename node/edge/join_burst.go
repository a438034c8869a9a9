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

// joinBurst detects that many clients join or are taken over at once. Only the first shard's reader updates it.
type joinBurst struct {
	lastSeen time.Time
	imports  atomic.Int32 // since the last update
	active   atomic.Bool
	began    chan struct{}
}

func (t *Transport) isConnecting(now time.Time) bool {
	return !t.delivering.Load() && now.Sub(t.created) < connectWindow
}

// update takes the number of connecting transports.
func (b *joinBurst) update(connecting int, now time.Time) {
	if connecting+int(b.imports.Swap(0)) >= joinBurstSize {
		b.lastSeen = now
	}
	if active := now.Sub(b.lastSeen) < joinBurstHold; active != b.active.Load() {
		b.active.Store(active)
		if active {
			signal(b.began)
		}
	}
}

// InJoinBurst reports whether many clients are joining at once.
func (e *Edge) InJoinBurst() bool { return e.joinBurst.active.Load() }

// JoinBursts is signalled when a burst begins.
func (e *Edge) JoinBursts() <-chan struct{} { return e.joinBurst.began }
