// Package outbox decides which webhook is sent when. It is an engine.
//
// Rooms take turns, and each has at most one attempt in flight, so a room's events are first tried in their order. A
// failed event waits for its retry apart from the others: one that the receiver always refuses holds nothing up. It is
// given up after [MaxAttempts]. An outbox that holds [Capacity] events refuses new ones.
package outbox

import (
	"hash/crc32"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/webhook/event"
)

// Limits of an outbox.
const (
	Capacity    = 10_000
	MaxInFlight = 8
	MaxAttempts = len(backoff) + 1
)

// backoff holds the pauses between attempts. Each is up to a quarter longer, so that retries do not come in waves.
var backoff = [...]time.Duration{time.Second, 5 * time.Second, 15 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute, maxDelay}

const maxDelay = 10 * time.Minute

// Item is an event on its way.
type Item struct {
	event.Event
	attempts int
	retryAt  time.Time
}

// Outbox holds the events that are not delivered yet. The zero value is empty.
type Outbox struct {
	lanes    map[string][]*Item // by room; a room with an attempt in flight has an entry
	turns    []string           // the rooms with waiting events and no attempt in flight
	retries  []*Item            // sorted by retryAt
	size     int
	inFlight int
}

// Len returns the number of events, including those in flight.
func (o *Outbox) Len() int { return o.size }

// Busy reports whether an event is in flight or could be sent now.
func (o *Outbox) Busy() bool { return len(o.lanes) > 0 }

// Add queues an event, unless the outbox is full.
func (o *Outbox) Add(e event.Event) bool {
	if o.size == Capacity {
		return false
	}
	o.size++
	o.enqueue(&Item{Event: e})
	return true
}

func (o *Outbox) enqueue(item *Item) {
	if o.lanes == nil {
		o.lanes = make(map[string][]*Item)
	}
	room := item.Data.Room
	lane, known := o.lanes[room]
	if !known {
		o.turns = append(o.turns, room)
	}
	o.lanes[room] = append(lane, item)
}

// Take returns the next event to send, or nil. The caller reports the result to [Outbox.Finish] or [Outbox.Retry].
func (o *Outbox) Take(now time.Time) *Item {
	for len(o.retries) > 0 && !now.Before(o.retries[0].retryAt) {
		o.enqueue(o.retries[0])
		o.retries = o.retries[1:]
	}
	if len(o.turns) == 0 || o.inFlight == MaxInFlight {
		return nil
	}
	room := o.turns[0]
	item := o.lanes[room][0]
	o.turns = o.turns[1:]
	o.lanes[room] = o.lanes[room][1:]
	o.inFlight++
	item.attempts++
	return item
}

// Expedite makes all retries due.
func (o *Outbox) Expedite() {
	for _, item := range o.retries {
		o.enqueue(item)
	}
	o.retries = nil
}

// Next returns when the next retry is due, or the zero time.
func (o *Outbox) Next() time.Time {
	if len(o.retries) == 0 {
		return time.Time{}
	}
	return o.retries[0].retryAt
}

// Finish removes an event that was taken.
func (o *Outbox) Finish(item *Item) {
	o.size--
	o.land(item)
}

// Retry schedules another attempt, no sooner than the receiver has asked for. It returns false if the event is given up.
func (o *Outbox) Retry(now time.Time, item *Item, retryAfter time.Duration) bool {
	if item.attempts == MaxAttempts {
		o.Finish(item)
		return false
	}
	o.land(item)
	delay := max(backoff[item.attempts-1], min(retryAfter, maxDelay))
	item.retryAt = now.Add(delay + delay/1024*time.Duration(crc32.ChecksumIEEE([]byte(item.ID))%256))
	at, _ := slices.BinarySearchFunc(o.retries, item.retryAt, func(other *Item, t time.Time) int { return other.retryAt.Compare(t) })
	o.retries = slices.Insert(o.retries, at, item)
	return true
}

func (o *Outbox) land(item *Item) {
	o.inFlight--
	if room := item.Data.Room; len(o.lanes[room]) > 0 {
		o.turns = append(o.turns, room)
	} else {
		delete(o.lanes, room)
	}
}
