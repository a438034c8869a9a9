package edge

import (
	"sync/atomic"
	"time"
)

const (
	tickInterval = 20 * time.Millisecond
	// A wake-up costs more than a round of ticks. While media arrives, a round therefore begins with a datagram if one comes within these
	// bounds. The rounds then fall into step with a sender's audio.
	maxTickAdvance = time.Millisecond
	maxTickDelay   = 10 * time.Millisecond
	// minTickBatch is the minimum number of transports that are ticked before the socket is read again.
	minTickBatch = 64
)

// ticker runs the timers of a shard's members in rounds, on the goroutine of its reader.
type ticker struct {
	shard      *shard
	since      time.Time    // when the round began
	mediaAt    time.Time    // when the socket last had some
	transports []*Transport // of the round; empty once it has ended
	next       int          // index into transports
	counted    int32
	connecting atomic.Int32 // transports that were connecting in the last round
}

// due returns the time until the next tick.
func (k *ticker) due(now time.Time) time.Duration {
	if len(k.transports) > 0 {
		return 0
	}
	return k.since.Add(tickInterval).Sub(now)
}

// timeout returns how long the reader may wait.
func (k *ticker) timeout(now time.Time) time.Duration {
	if len(k.transports) == 0 && k.since.Sub(k.mediaAt) < tickInterval {
		return k.due(now) + maxTickDelay
	}
	return k.due(now)
}

// run continues the round, or begins one if it is time.
func (k *ticker) run(now time.Time) {
	if k.due(now) > maxTickAdvance {
		return
	}
	k.shard.egress.beginBatch()
	defer k.shard.egress.endBatch()
	if len(k.transports) == 0 {
		m, at := k.shard.members.Load(), k.shard.edge.instant(now)
		for _, s := range m.sessions {
			if at >= s.due.Load() {
				s.tick(now)
			}
		}
		for _, t := range m.transports {
			if !t.isResting(at) {
				k.transports = append(k.transports, t)
			}
		}
		k.since, k.next, k.counted = now, 0, 0
	}
	// The transports are ticked in proportion to the elapsed part of the interval.
	due := int(int64(len(k.transports)) * int64(now.Sub(k.since)) / int64(tickInterval))
	end := min(max(k.next+minTickBatch, due), len(k.transports))
	prefetchTicks(k.transports[k.next:end])
	for ; k.next < end; k.next++ {
		t := k.transports[k.next]
		t.tick(now)
		if t.isConnecting(now) {
			k.counted++
		}
	}
	if k.next == len(k.transports) {
		k.endRound(now)
	}
}

func (k *ticker) endRound(now time.Time) {
	clear(k.transports)
	k.transports = k.transports[:0]
	k.connecting.Store(k.counted)
	if e := k.shard.edge; k.shard.index == 0 {
		total := 0
		for _, s := range e.shards {
			total += int(s.reader.ticker.connecting.Load())
		}
		e.joinBurst.update(total, now)
	}
}

// stop forgets the last round of a shard that has no members left.
func (k *ticker) stop() {
	k.transports = nil
	k.connecting.Store(0)
}
