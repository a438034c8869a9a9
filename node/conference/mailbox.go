package conference

import (
	"math"
	"sync"
	"sync/atomic"
	"time"
)

// event is one thing that happened to a conference. It runs on the conference's loop.
type event func(c *Conference, now time.Time)

// maxQueuedEvents bounds what waits for the loop of one conference. Every sender is bounded by itself (a stream by its
// rate, a leg by its two events, a bridge channel by its rate); the limit catches many of them at once and a loop that
// stands still.
const maxQueuedEvents = 1 << 16

// mailbox is the queue in front of a loop: put never blocks, so that no socket's goroutine waits for a room.
type mailbox struct {
	ready  chan struct{} // one token when there is something to take
	urgent atomic.Pointer[event]

	mu      sync.Mutex
	queue   []event
	closed  bool
	news    bool   // something has happened since the last look
	stirred func() // is called when that becomes so, and must not block
}

func newMailbox(stirred func()) *mailbox {
	return &mailbox{ready: make(chan struct{}, 1), stirred: stirred}
}

// put appends l and reports whether it will run: false when the loop has ended or too much waits for it.
func (m *mailbox) put(l event) bool { return m.append(l, maxQueuedEvents) }

// add is put without the limit, for the end of something that the loop holds: there are no more of these than of what ends,
// and one that got lost would leave a ghost.
func (m *mailbox) add(l event) bool { return m.append(l, math.MaxInt) }

func (m *mailbox) append(l event, limit int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || len(m.queue) >= limit {
		return false
	}
	m.stir()
	m.push(l)
	return true
}

func (m *mailbox) push(l event) {
	m.queue = append(m.queue, l)
	if len(m.queue) == 1 {
		m.wake()
	}
}

func (m *mailbox) stir() {
	if !m.news && !m.closed {
		m.news = true
		m.stirred()
	}
}

// touch says that something has happened without a letter.
func (m *mailbox) touch() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stir()
}

// look puts a letter that changes nothing. With first it sees all that is news until now.
func (m *mailbox) look(l event, first bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if first {
		m.news = false
	}
	switch {
	case m.closed:
	case len(m.queue) >= maxQueuedEvents:
		m.stir() // another time
	default:
		m.push(l)
	}
}

// jump puts l ahead of everything that waits, also of what the loop has taken already.
func (m *mailbox) jump(l event) {
	m.urgent.Store(&l)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.wake()
}

// jumped returns the letter of the last jump, once, nil when there was none.
func (m *mailbox) jumped() event {
	if m.urgent.Load() == nil {
		return nil
	}
	return *m.urgent.Swap(nil)
}

// wake lets the loop know.
func (m *mailbox) wake() {
	select {
	case m.ready <- struct{}{}:
	default:
	}
}

// take returns everything that waits, oldest first, into the spare slice of the caller.
func (m *mailbox) take(spare []event) []event {
	m.mu.Lock()
	defer m.mu.Unlock()
	batch := m.queue
	m.queue = spare[:0]
	return batch
}

// closeIfEmpty ends the mailbox when nothing waits, and reports whether it did.
func (m *mailbox) closeIfEmpty() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.queue) > 0 {
		return false
	}
	m.closed = true
	return true
}

// close ends the mailbox and drops what waits.
func (m *mailbox) close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed, m.queue = true, nil
}
