package edge

import (
	"sync/atomic"
	"testing"
	"time"
)

// However many transports there are and however long the packets in between take, every transport is ticked within one
// interval, in small batches while those suffice.
func TestEveryTransportIsTickedWithinAnInterval(t *testing.T) {
	e := &Edge{transports: make(map[*Transport]struct{})}
	for range 100 * minTickBatch {
		e.transports[&Transport{edge: e, phase: ended}] = struct{}{}
	}
	begin := time.Now()
	e.tick(begin)
	if n := e.ticking.next; n != minTickBatch {
		t.Errorf("%d at first, want %d", n, minTickBatch)
	}
	e.tickTransports(begin.Add(tickInterval / 2))
	if n := e.ticking.next; n != len(e.transports)/2 {
		t.Errorf("%d after half of the time, want %d", n, len(e.transports)/2)
	}
	e.tickTransports(begin.Add(tickInterval))
	if n := len(e.ticking.transports); n != 0 {
		t.Errorf("%d are left", n-e.ticking.next)
	}
}

// tickCounter is a Receiver that counts its ticks and records the longest tick queue.
type tickCounter struct {
	forwarder
	edge     *Edge
	times    atomic.Int64
	maxQueue int // owned by the read loop
}

func (r *tickCounter) Tick(time.Time) {
	r.maxQueue = max(r.maxQueue, len(r.edge.ticking.transports))
	r.times.Add(1)
}

// The read loop finishes one round of ticks before it starts the next.
func TestTickRoundsDoNotOverlap(t *testing.T) {
	e := listen(t)
	const transports = 3 * minTickBatch
	var all []*tickCounter
	for range transports {
		r := &tickCounter{edge: e}
		connectDirectly(t, e, r)
		all = append(all, r)
	}
	for i, r := range all {
		eventually(t, "five ticks each", func() bool { return r.times.Load() >= 5 })
		if i == len(all)-1 {
			e.Close()
		}
	}
	for _, r := range all {
		if r.maxQueue > transports {
			t.Fatalf("%d ticks are queued for %d transports", r.maxQueue, transports)
		}
	}
}
