package edge

import (
	"sync/atomic"
	"testing"
	"time"
)

// However many transports there are and however long the packets in between take, every transport is ticked within one
// interval, in small batches while those suffice.
func TestEveryTransportIsTickedWithinAnInterval(t *testing.T) {
	e := new(Edge)
	s := &shard{edge: e, index: 1}
	all := make([]*Transport, 100*minTickBatch)
	for i := range all {
		all[i] = &Transport{edge: e, phase: ended}
	}
	s.members.Store(&members{transports: all})
	k, begin := ticker{shard: s}, time.Now()
	k.run(begin)
	if k.next != minTickBatch {
		t.Errorf("%d at first, want %d", k.next, minTickBatch)
	}
	k.run(begin.Add(tickInterval / 2))
	if k.next != len(all)/2 {
		t.Errorf("%d after half of the time, want %d", k.next, len(all)/2)
	}
	k.run(begin.Add(tickInterval))
	if k.transports != nil {
		t.Errorf("%d are left", len(all)-k.next)
	}
}

// tickCounter is a Receiver that counts its ticks.
type tickCounter struct {
	forwarder
	times atomic.Int64
}

func (r *tickCounter) Tick(time.Time) { r.times.Add(1) }

// Every shard ticks its transports, and none more often than once per interval.
func TestTickRoundsDoNotOverlap(t *testing.T) {
	e, begin := listen(t), time.Now()
	var all []*tickCounter
	for range 3 * minTickBatch {
		r := new(tickCounter)
		connectDirectly(t, e, r)
		all = append(all, r)
	}
	for _, r := range all {
		eventually(t, "five ticks each", func() bool { return r.times.Load() >= 5 })
		if times, limit := r.times.Load(), int64(time.Since(begin)/tickInterval)+2; times > limit {
			t.Fatalf("%d ticks in %d intervals", times, limit)
		}
	}
}
