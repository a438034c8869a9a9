// Package mailbox is the event queue in front of a conference's loop. Adding an event never blocks, so no socket's
// goroutine waits for a room.
//
// A mailbox also tracks whether anything has happened since its owner's last snapshot, so that idle rooms are not
// snapshotted again.
package mailbox

import (
	"math"
	"sync"
	"sync/atomic"
)

// Mailbox queues events of type E for one consumer. Any goroutine may add events.
type Mailbox[E any] struct {
	limit    int
	onChange func()
	ready    chan struct{} // holds one token while there is something to take
	urgent   atomic.Pointer[E]

	mu      sync.Mutex
	queue   []E
	closed  bool
	changed bool // something has happened since the last snapshot
}

// New returns a mailbox that holds up to limit events. It calls onChange, which must not block, at the first change
// after each snapshot.
func New[E any](limit int, onChange func()) *Mailbox[E] {
	return &Mailbox[E]{limit: limit, onChange: onChange, ready: make(chan struct{}, 1)}
}

// Ready signals that there is something to take.
func (m *Mailbox[E]) Ready() <-chan struct{} { return m.ready }

// Put appends e and reports whether it did. It fails when the mailbox is closed or full.
func (m *Mailbox[E]) Put(e E) bool { return m.put(e, m.limit) }

// PutUnbounded is Put without the limit. It is for events that end something which the loop holds: their number is
// bounded by what the loop holds, and losing one would leak that state.
func (m *Mailbox[E]) PutUnbounded(e E) bool { return m.put(e, math.MaxInt) }

func (m *Mailbox[E]) put(e E, limit int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || len(m.queue) >= limit {
		return false
	}
	m.markChanged()
	m.push(e)
	return true
}

// PutReadOnly appends an event that does not count as a change. A full mailbox drops it and is marked as changed
// instead, so that the next snapshot tries again.
func (m *Mailbox[E]) PutReadOnly(e E) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.putReadOnly(e)
}

// PutSnapshot is PutReadOnly for an event that sees all changes made so far.
func (m *Mailbox[E]) PutSnapshot(e E) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.changed = false
	m.putReadOnly(e)
}

func (m *Mailbox[E]) putReadOnly(e E) {
	switch {
	case m.closed:
	case len(m.queue) >= m.limit:
		m.markChanged()
	default:
		m.push(e)
	}
}

// PutUrgent puts e ahead of all queued events, including those that the loop has taken already.
func (m *Mailbox[E]) PutUrgent(e E) {
	m.urgent.Store(&e)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.wake()
}

// MarkChanged records a change that happened without an event.
func (m *Mailbox[E]) MarkChanged() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.markChanged()
}

func (m *Mailbox[E]) markChanged() {
	if !m.changed && !m.closed {
		m.changed = true
		m.onChange()
	}
}

func (m *Mailbox[E]) push(e E) {
	m.queue = append(m.queue, e)
	if len(m.queue) == 1 {
		m.wake()
	}
}

func (m *Mailbox[E]) wake() {
	select {
	case m.ready <- struct{}{}:
	default:
	}
}

// Take returns all queued events, oldest first, and reuses spare for the next ones.
func (m *Mailbox[E]) Take(spare []E) []E {
	m.mu.Lock()
	defer m.mu.Unlock()
	batch := m.queue
	m.queue = spare[:0]
	return batch
}

// TakeUrgent returns the event of the last PutUrgent, once.
func (m *Mailbox[E]) TakeUrgent() (e E, ok bool) {
	if m.urgent.Load() == nil {
		return e, false
	}
	return *m.urgent.Swap(nil), true
}

// CloseIfEmpty closes the mailbox if no event is queued, and reports whether it did.
func (m *Mailbox[E]) CloseIfEmpty() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.queue) > 0 {
		return false
	}
	m.closed = true
	return true
}

// Close closes the mailbox and drops the queued events.
func (m *Mailbox[E]) Close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed, m.queue = true, nil
}
