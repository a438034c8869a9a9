package plan

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/link/liveness"
)

const (
	// fenceDelay outlasts a pause of 150 ms, the 40 ms between a heartbeat and the next echo, and two lost ones. On a
	// path without recent loss, it is 50 ms and one.
	fenceDelay = 230 * time.Millisecond
	// claimDelay leaves a live holder 170 ms to fence its clients first, which takes an ICE restart in Firefox.
	claimDelay = 400 * time.Millisecond
	// watchedClaimDelay applies to a client with an idle socket, which it closes one round trip after a fence.
	watchedClaimDelay = 300 * time.Millisecond
	// suspectedClaimDelay applies to a client that has lost the holder too.
	suspectedClaimDelay = 100 * time.Millisecond
	// maxLateness is how late a check may come before the node counts as having been paused.
	maxLateness     = 100 * time.Millisecond
	recheckInterval = 10 * time.Millisecond
)

// Verdict is what a node does about a peer's silence.
type Verdict struct {
	Fence          bool // the peer is no longer the standby of this node's clients
	Claim          bool // this node claims the peer's clients
	ClaimWatched   bool // it claims those that have an idle socket here
	ClaimSuspected bool // it claims those that have lost the peer too
}

// Lease judges the silence between a node and a peer, each of which may be the other's standby.
//
// A holder counts from the moment when it sent the last heartbeat that its standby has echoed. The standby counts from the
// arrival of that heartbeat or a later one, and for longer. A live holder therefore fences before its standby claims,
// without a common clock. A holder that was paused has missed that moment, and its clients may be at the standby. It
// starts to count anew, so that it hears of that first.
type Lease struct {
	since   time.Time // when fast heartbeats were requested
	awakeAt time.Time
	next    time.Time
}

// NewLease returns the lease with a peer that has just been asked for fast heartbeats.
func NewLease(now time.Time) *Lease { return &Lease{since: now, awakeAt: now, next: now} }

// Next returns when Check is due.
func (l *Lease) Next() time.Time { return l.next }

// Check judges the latest contact. suspected says that a client has lost the peer.
func (l *Lease) Check(now time.Time, c liveness.Contact, suspected bool) Verdict {
	if now.Sub(l.next) > maxLateness {
		l.awakeAt = now
	}
	l.next = now.Add(fenceDelay)
	expired := func(deadline time.Time) bool {
		if now.Before(deadline) {
			l.next = earlier(l.next, deadline)
			return false
		}
		l.next = earlier(l.next, now.Add(recheckInterval))
		return !c.Alive // the detector reads what has arrived before it says so
	}
	heard := later(c.Heard, l.since)
	return Verdict{
		Fence:          expired(later(c.Confirmed, l.awakeAt).Add(fenceDelay + c.RTT)),
		Claim:          expired(heard.Add(claimDelay + c.RTT/2)),
		ClaimWatched:   expired(heard.Add(watchedClaimDelay + c.RTT/2)),
		ClaimSuspected: suspected && expired(heard.Add(suspectedClaimDelay)),
	}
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
