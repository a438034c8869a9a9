package edge

import (
	"math"
	"time"
)

// maxIdleWait bounds how long the reader of an edge without transports goes without a tick.
const maxIdleWait = time.Second

// waitWhileIdle lets the first shard's reader skip ticks while the edge has no transports, as at a standby. It returns when an ICE session
// is due, a datagram arrives or the edge gets a member.
func (r *reader) waitWhileIdle(now time.Time) {
	e := r.edge
	if !e.isIdle() {
		return
	}
	e.idleUntil.Store(math.MaxInt64) // first, so that a change interrupts the wait unless it is read below
	defer e.idleUntil.Store(0)
	until := e.instant(now.Add(maxIdleWait))
	for _, s := range r.shard.members.Load().sessions {
		until = min(until, s.due.Load())
	}
	e.idleUntil.Store(until)
	if wait := time.Duration(until - e.instant(now)); wait > tickInterval && e.isIdle() {
		r.shard.sock.Wait(wait)
	}
}

func (e *Edge) isIdle() bool {
	for _, s := range e.shards {
		if len(s.members.Load().transports) > 0 {
			return false
		}
	}
	return !e.InJoinBurst()
}

// wakeBy ends an idle wait that would last beyond an instant.
func (e *Edge) wakeBy(at int64) {
	if at < e.idleUntil.Load() {
		e.sock.Interrupt()
	}
}
