// Package mailbox is the event queue in front of a meeting's loop. Each room has a [Mailbox], and one [Queue] keeps the
// events of all of them in order. Adding an event never blocks, so no socket's goroutine waits for a room.
//
// A mailbox also tracks whether anything has happened since its owner's last snapshot, so that idle rooms are not
// snapshotted again.
package mailbox

import (
	"math"
	"sync"
)

// Queue holds the events of type E for one consumer. Their recipients are of type R.
type Queue[R, E any] struct {
	ready chan struct{} // holds one token while there is something to take

	mu      sync.Mutex
	letters []Letter[R, E]
	closed  bool
}

// Letter is a queued event. Event is zero after [Mailbox.Wake].
type Letter[R, E any] struct {
	*Mailbox[R, E]
	Event      E
	IsReadOnly bool
}

// NewQueue returns a queue without mailboxes.
func NewQueue[R, E any]() *Queue[R, E] { return &Queue[R, E]{ready: make(chan struct{}, 1)} }

// Ready signals that there is something to take.
func (q *Queue[R, E]) Ready() <-chan struct{} { return q.ready }

// Take returns all queued events, oldest first, and reuses spare for the next ones.
func (q *Queue[R, E]) Take(spare []Letter[R, E]) []Letter[R, E] {
	q.mu.Lock()
	defer q.mu.Unlock()
	batch := q.letters
	q.letters = spare[:0]
	for _, l := range batch {
		l.queued = 0
	}
	return batch
}

// Close closes all mailboxes and drops the queued events.
func (q *Queue[R, E]) Close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	q.letters = nil
}

// Mailbox adds the events of one recipient to a queue. Any goroutine may use it.
type Mailbox[R, E any] struct {
	Owner R

	q        *Queue[R, E]
	limit    int
	onChange func()

	// The queue's lock guards the rest.
	queued  int
	closed  bool
	changed bool // something has happened since the last snapshot
}

// Add returns a mailbox that holds up to limit events. It calls onChange, which must not block, at the first change
// after each snapshot.
func (q *Queue[R, E]) Add(owner R, limit int, onChange func()) *Mailbox[R, E] {
	return &Mailbox[R, E]{Owner: owner, q: q, limit: limit, onChange: onChange}
}

// Put appends e and reports whether it did. It fails when the mailbox is closed or full.
func (m *Mailbox[R, E]) Put(e E) bool { return m.put(e, m.limit) }

// PutUnbounded is Put without the limit. It is for events that end something which the loop holds: their number is
// bounded by what the loop holds, and losing one would leak that state.
func (m *Mailbox[R, E]) PutUnbounded(e E) bool { return m.put(e, math.MaxInt) }

// Wake records a change, and makes sure that the consumer takes a letter for the owner.
func (m *Mailbox[R, E]) Wake() {
	if !m.put(*new(E), 1) {
		m.MarkChanged()
	}
}

func (m *Mailbox[R, E]) put(e E, limit int) bool {
	m.q.mu.Lock()
	defer m.q.mu.Unlock()
	if m.isClosed() || m.queued >= limit {
		return false
	}
	m.markChanged()
	m.push(e, false)
	return true
}

// PutReadOnly appends an event that does not count as a change. A full mailbox drops it and is marked as changed
// instead, so that the next snapshot tries again.
func (m *Mailbox[R, E]) PutReadOnly(e E) {
	m.q.mu.Lock()
	defer m.q.mu.Unlock()
	m.putReadOnly(e)
}

// PutSnapshot is PutReadOnly for an event that sees all changes made so far.
func (m *Mailbox[R, E]) PutSnapshot(e E) {
	m.q.mu.Lock()
	defer m.q.mu.Unlock()
	m.changed = false
	m.putReadOnly(e)
}

func (m *Mailbox[R, E]) putReadOnly(e E) {
	if m.queued >= m.limit {
		m.markChanged()
	} else if !m.isClosed() {
		m.push(e, true)
	}
}

// MarkChanged records a change that happened without an event.
func (m *Mailbox[R, E]) MarkChanged() {
	m.q.mu.Lock()
	defer m.q.mu.Unlock()
	m.markChanged()
}

func (m *Mailbox[R, E]) markChanged() {
	if !m.changed && !m.isClosed() {
		m.changed = true
		m.onChange()
	}
}

func (m *Mailbox[R, E]) push(e E, isReadOnly bool) {
	m.queued++
	m.q.letters = append(m.q.letters, Letter[R, E]{m, e, isReadOnly})
	select {
	case m.q.ready <- struct{}{}:
	default:
	}
}

// CloseIfEmpty closes the mailbox if none of its events is queued, and reports whether it did.
func (m *Mailbox[R, E]) CloseIfEmpty() bool {
	m.q.mu.Lock()
	defer m.q.mu.Unlock()
	m.closed = m.queued == 0
	return m.closed
}

func (m *Mailbox[R, E]) isClosed() bool { return m.closed || m.q.closed }
