package edge

import (
	"sync"
	"sync/atomic"
	"time"
)

// wakeInterval is the granularity of [Transport.WakeAt]. All transports share its multiples, so a shard wakes up at
// most once per interval and sends their packets in one batch.
const wakeInterval = 5 * time.Millisecond

// WakeAt asks for one call of Receiver.Pace at about the given time: at the nearest multiple of 5 ms that is still to
// come. Of several pending requests only the earliest counts, so a receiver that needs a later call asks again in Pace.
// Any goroutine may call it. It does not block, allocate or call the receiver.
func (t *Transport) WakeAt(at time.Time) {
	due := max(time.Duration(t.edge.instant(at)).Round(wakeInterval), wakeInterval)
	if pending := t.wake.due.Load(); pending == 0 || int64(due) < pending {
		t.shard.waker.schedule(t, due)
	}
}

// wakeRequest is a transport's entry in the waker's list. It is written under the waker's lock.
type wakeRequest struct {
	due  atomic.Int64 // instant; 0 if the transport is not listed
	next *Transport
}

// waker serves a shard's requests of [Transport.WakeAt] with one timer, which runs only while a request is pending.
type waker struct {
	edge  *Edge
	timer *time.Timer
	due   []*Transport // scratch space of pace

	mu       sync.Mutex
	first    *Transport    // of the list of pending requests
	armedFor time.Duration // instant at which the timer expires; 0 if it is stopped
}

func newWaker(e *Edge) *waker {
	w := &waker{edge: e, timer: time.NewTimer(time.Hour)}
	w.timer.Stop()
	return w
}

func (w *waker) schedule(t *Transport, due time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Duration(w.edge.instant(time.Now()))
	due = max(due, now.Truncate(wakeInterval)+wakeInterval)
	switch pending := time.Duration(t.wake.due.Load()); {
	case pending == 0:
		t.wake.next, w.first = w.first, t
	case pending <= due:
		return
	}
	t.wake.due.Store(int64(due))
	if w.armedFor == 0 || due < w.armedFor {
		w.armedFor = due
		w.timer.Reset(due - now)
	}
}

// pace calls the receivers that are due.
func (w *waker) pace(g *egress) {
	now := time.Now()
	w.due = w.takeDue(w.due[:0], time.Duration(w.edge.instant(now)))
	g.beginBatch()
	for _, t := range w.due {
		t.pace(now)
	}
	g.endBatch()
	clear(w.due)
}

// takeDue moves the transports that are due from the list to batch, and arms the timer for the rest.
func (w *waker) takeDue(batch []*Transport, now time.Duration) []*Transport {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.armedFor = 0
	for link := &w.first; *link != nil; {
		t := *link
		due := time.Duration(t.wake.due.Load())
		if due <= now {
			*link, t.wake.next = t.wake.next, nil
			t.wake.due.Store(0)
			batch = append(batch, t)
			continue
		}
		if w.armedFor == 0 || due < w.armedFor {
			w.armedFor = due
		}
		link = &t.wake.next
	}
	if w.armedFor != 0 {
		w.timer.Reset(w.armedFor - now)
	}
	return batch
}

func (t *Transport) pace(now time.Time) {
	if t.delivering.Load() && t.HasRoute() {
		t.callReceiver(func() { t.receiver.Pace(now) })
	}
}
