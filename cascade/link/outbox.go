package link

import (
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Class is the priority of a media datagram on a congested link.
type Class uint8

// The classes, from highest to lowest priority.
const (
	Audio Class = iota
	Speaker
	Video
	Discardable
	Classes // the number of classes
)

// dropHoldTime is how long the outbox refuses a class that it has dropped.
const dropHoldTime = 200 * time.Millisecond

type outboxLimits struct {
	bytes      int
	delay      time.Duration
	audioDelay time.Duration
}

var (
	// On the plain carrier, dropping from the outbox is the only answer to congestion.
	plainLimits = outboxLimits{bytes: 256 << 10, delay: 40 * time.Millisecond, audioDelay: 150 * time.Millisecond}
	// On the repaired carrier, senders keep to the budget, and the outbox holds keyframes and bridges slow start.
	repairedLimits = outboxLimits{bytes: 4 << 20, delay: 400 * time.Millisecond, audioDelay: 500 * time.Millisecond}
)

// outbox holds the media datagrams that wait to be sent to one peer.
type outbox struct {
	stats *peerStats
	wake  chan struct{} // the carrier may have something to send

	mu           sync.Mutex
	limits       outboxLimits
	order        uint64
	bytes        int
	queues       [Classes]queue
	refusedUntil [Classes]time.Time
}

type item struct {
	data  *[]byte
	at    time.Time
	order uint64
}

// queue is the FIFO of one class.
type queue struct {
	items []item
	head  int
}

func (q *queue) len() int { return len(q.items) - q.head }

func (q *queue) push(i item) { q.items = append(q.items, i) }

func (q *queue) first() *item { return &q.items[q.head] }

func (q *queue) pop() item {
	i := q.items[q.head]
	q.items[q.head] = item{}
	q.head++
	if 2*q.head >= len(q.items) {
		rest := copy(q.items, q.items[q.head:])
		clear(q.items[rest:])
		q.items = q.items[:rest]
		q.head = 0
	}
	return i
}

func newOutbox(t *peerStats) *outbox {
	return &outbox{stats: t, wake: make(chan struct{}, 1), limits: plainLimits}
}

func (o *outbox) setLimits(limits outboxLimits) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.limits = limits
}

var payloads = sync.Pool{New: func() any { b := make([]byte, 0, wire.MaxDatagram); return &b }}

// put copies a datagram into the outbox. It returns false when it is dropped at once.
func (o *outbox) put(now time.Time, class Class, datagram []byte) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.shed(now, len(datagram))
	if len(datagram) == 0 || len(datagram) > wire.MaxDatagram || now.Before(o.refusedUntil[class]) {
		o.stats.dropped(class, len(datagram))
		return false
	}
	o.order++
	o.bytes += len(datagram)
	o.queues[class].push(item{pooledCopy(datagram), now, o.order})
	signal(o.wake)
	return true
}

// get dequeues the next datagram of the classes below limit, or returns nil. The caller passes the datagram to release.
func (o *outbox) get(now time.Time, limit Class) (data *[]byte, class Class) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.shed(now, 0)
	best := Classes
	for c := range limit {
		if o.queues[c].len() > 0 && (best == Classes || best != Audio && o.queues[c].first().order < o.queues[best].first().order) {
			best = c
		}
	}
	if best == Classes {
		return nil, 0
	}
	i := o.queues[best].pop()
	o.bytes -= len(*i.data)
	return i.data, best
}

func (o *outbox) isEmpty() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.bytes == 0
}

func pooledCopy(b []byte) *[]byte {
	data, _ := payloads.Get().(*[]byte)
	*data = append((*data)[:0], b...)
	return data
}

func release(data *[]byte) { payloads.Put(data) }

// shed drops datagrams until more bytes fit and none is too old.
func (o *outbox) shed(now time.Time, more int) {
	for c := Discardable; o.overLimit(now, more); c-- {
		if c == Audio {
			break
		}
		if o.queues[c].len() > 0 {
			o.refusedUntil[c] = now.Add(dropHoldTime)
		}
		for o.queues[c].len() > 0 {
			o.drop(c)
		}
	}
	for q := &o.queues[Audio]; q.len() > 0 && (o.bytes+more > o.limits.bytes || now.Sub(q.first().at) > o.limits.audioDelay); {
		o.drop(Audio)
	}
}

// overLimit reports whether the size or the delay limit is exceeded.
func (o *outbox) overLimit(now time.Time, more int) bool {
	if o.bytes+more > o.limits.bytes {
		return o.bytes > 0
	}
	for c := range Classes {
		if q := &o.queues[c]; q.len() > 0 && now.Sub(q.first().at) > o.limits.delay {
			return true
		}
	}
	return false
}

func (o *outbox) drop(c Class) {
	i := o.queues[c].pop()
	o.bytes -= len(*i.data)
	o.stats.dropped(c, len(*i.data))
	release(i.data)
}

// dropAll empties the outbox when a link starts or ends.
func (o *outbox) dropAll() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for c := range Classes {
		for o.queues[c].len() > 0 {
			o.drop(c)
		}
	}
	o.refusedUntil = [Classes]time.Time{}
}
