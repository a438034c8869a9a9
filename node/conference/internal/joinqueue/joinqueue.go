// Package joinqueue paces the joins of a large room. Each joining client is sent everybody's presence, which is
// megabytes in a large room; many joins at once would queue gigabytes.
//
// A join waits while the room is congested, for 30 seconds at most. Joins are admitted in the order of their arrival.
// Later events of a waiting stream wait behind its join, in order.
package joinqueue

import (
	"slices"
	"time"
)

const (
	// MaxDelay is the longest time that a join waits.
	MaxDelay     = 30 * time.Second
	pollInterval = 20 * time.Millisecond
)

// Queue holds the streams that wait to join one room. The room's loop owns it.
type Queue struct {
	congested func() bool
	waiting   []entry // oldest first
}

type entry struct {
	stream   string
	deadline time.Time
	tasks    []func(time.Time) // the join first
}

// New returns an empty queue that admits nobody while congested reports true.
func New(congested func() bool) *Queue { return &Queue{congested: congested} }

// Len returns the number of waiting streams.
func (q *Queue) Len() int { return len(q.waiting) }

// Delay queues a stream's join if the room is congested or other streams wait, and reports whether it did.
func (q *Queue) Delay(now time.Time, stream string, join func(time.Time)) bool {
	if len(q.waiting) == 0 && !q.congested() {
		return false
	}
	q.waiting = append(q.waiting, entry{stream, now.Add(MaxDelay), []func(time.Time){join}})
	return true
}

// Append queues a task behind its stream's join if that is waiting, and reports whether it did.
func (q *Queue) Append(stream string, task func(time.Time)) bool {
	i := slices.IndexFunc(q.waiting, func(e entry) bool { return e.stream == stream })
	if i >= 0 {
		q.waiting[i].tasks = append(q.waiting[i].tasks, task)
	}
	return i >= 0
}

// Next returns when to call Tick, or the zero time if no stream waits.
func (q *Queue) Next(now time.Time) time.Time {
	if len(q.waiting) == 0 {
		return time.Time{}
	}
	return now.Add(pollInterval)
}

// Tick admits waiting streams one by one, while the room is not congested or their deadline has passed.
func (q *Queue) Tick(now time.Time) {
	for len(q.waiting) > 0 && (!q.congested() || !now.Before(q.waiting[0].deadline)) {
		first := q.waiting[0]
		q.waiting = slices.Delete(q.waiting, 0, 1)
		for _, task := range first.tasks {
			task(now)
		}
	}
}
