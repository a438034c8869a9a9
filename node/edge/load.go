package edge

import (
	"sync/atomic"
	"time"
)

// maxVideoDelay is how long video may wait in an overloaded queue. Dropping a packet costs a fraction of forwarding it, so this also
// bounds the delay of the audio behind it.
const maxVideoDelay = 20 * time.Millisecond

// QueueLoad is the state of one of the edge's queues. Each shard has two: its socket and its tasks.
type QueueLoad struct {
	// Overloaded says that there is a standing queue.
	Overloaded bool
	// Delay is the minimum queue delay of the last 100 ms.
	Delay time.Duration
	// Busy is the total time during which something was waiting or being handled.
	Busy time.Duration
	// Late counts the video that was dropped because it had waited too long.
	Late uint64
}

// Load returns the state of every queue, always in the same order.
func (e *Edge) Load() []QueueLoad {
	all := make([]QueueLoad, 0, 2*len(e.shards))
	for _, s := range e.shards {
		all = append(all, s.reader.load.read(), s.inbox.load.read())
	}
	return all
}

// Overloads is signalled when a queue becomes overloaded.
func (e *Edge) Overloads() <-chan struct{} { return e.overloads }

// SetOverloaded makes every shard read in larger batches, and drop late video even without a standing queue. Dropping empties a queue, so
// a node that stays overloaded would otherwise let the delay build up again and again.
func (e *Edge) SetOverloaded(on bool) { e.overloaded.Store(on) }

// Shards returns the number of shards.
func (e *Edge) Shards() int { return len(e.shards) }

// queueLoad measures a queue for its consumer, and publishes the result. Its times are instants.
type queueLoad struct {
	meter       codelMeter
	overloaded  atomic.Bool
	delay, busy atomic.Int64
	late        atomic.Uint64
}

func (q *queueLoad) begin(e *Edge, arrived, now int64) {
	q.meter.Begin(time.Duration(arrived), time.Duration(now))
	q.delay.Store(int64(q.meter.Delay()))
	if overloaded := q.meter.Overloaded(); overloaded != q.overloaded.Load() {
		q.overloaded.Store(overloaded)
		if overloaded && e.sheds {
			signal(e.overloads)
		}
	}
}

// empty reports that nothing waits, and that the consumer may not read again for long.
func (q *queueLoad) empty(e *Edge, now int64) {
	q.begin(e, now, now)
	q.end(now)
	q.delay.Store(0)
}

func (q *queueLoad) end(now int64) {
	q.meter.End(time.Duration(now))
	q.busy.Store(int64(q.meter.Busy()))
}

// isLate reports whether video that arrived at the given time is to be dropped.
func (q *queueLoad) isLate(e *Edge, arrived, now int64) bool {
	return time.Duration(now-arrived) > maxVideoDelay && e.sheds && (q.meter.Overloaded() || e.overloaded.Load())
}

func (q *queueLoad) read() QueueLoad {
	return QueueLoad{q.overloaded.Load(), time.Duration(q.delay.Load()), time.Duration(q.busy.Load()), q.late.Load()}
}
