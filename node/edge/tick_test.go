package edge

import (
	"math/rand/v2"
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
	if len(k.transports) > 0 {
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

// wakeUps drives a ticker for 10 s as its reader would, with media arriving after each of the intervals that next returns. It counts the
// rounds and the wake-ups that only the timer causes, and finds the longest time between two rounds.
func wakeUps(next func() time.Duration) (rounds, timeouts int, longest time.Duration) {
	s := &shard{edge: new(Edge), index: 1}
	s.members.Store(new(members))
	begin := time.Now()
	k, arrival := ticker{shard: s, since: begin}, begin.Add(7*time.Millisecond)
	for now := begin; now.Sub(begin) < 10*time.Second; {
		if now = now.Add(k.timeout(now)); now.Before(arrival) {
			timeouts++
		} else {
			now, k.mediaAt, arrival = arrival, arrival, arrival.Add(next())
		}
		last := k.since
		if k.run(now); k.since != last {
			rounds, longest = rounds+1, max(longest, now.Sub(last))
		}
	}
	return rounds, timeouts, longest
}

func TestTicksShareTheWakeUpsOfMedia(t *testing.T) {
	const ms = time.Millisecond
	random := rand.New(rand.NewPCG(1, 2))
	for name, c := range map[string]struct {
		next                 func() time.Duration
		minRounds, maxRounds int
		maxTimeouts          int
	}{
		"silence":           {func() time.Duration { return time.Hour }, 498, 500, 500},
		"audio":             {func() time.Duration { return 20 * ms }, 498, 500, 2},
		"audio with jitter": {func() time.Duration { return 19*ms + time.Duration(random.Int64N(int64(2*ms))) }, 490, 510, 2},
		"video":             {func() time.Duration { return time.Second / 30 }, 333, 500, 400},
		"a busy shard":      {func() time.Duration { return ms / 10 }, 500, 527, 0},
	} {
		rounds, timeouts, longest := wakeUps(c.next)
		if rounds < c.minRounds || rounds > c.maxRounds || timeouts > c.maxTimeouts || longest > 30*ms {
			t.Errorf("%s: %d rounds, at most %v apart; %d wake-ups by the timer", name, rounds, longest, timeouts)
		}
	}
}
