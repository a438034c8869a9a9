package link

import (
	"container/heap"
	"sync"
	"sync/atomic"
	"time"
)

// timers runs the timers of all links on one goroutine, with one alarm.
type timers struct {
	alarm alarm
	epoch time.Time // before the start, so that a deadline at the start is not 0

	mu      sync.Mutex
	pending timerHeap
	armed   int64 // the alarm's deadline, or 0
	firing  bool  // the alarm will be set afterwards
}

// timer calls fire, which must not block, at its deadline. Its owner serialises the calls of its methods.
type timer struct {
	timers   *timers
	fire     func()
	deadline atomic.Int64 // since the epoch; 0 unless it is pending
	index    int          // into pending
}

func newTimers(a alarm) *timers { return &timers{alarm: a, epoch: time.Now().Add(-time.Second)} }

func (ts *timers) newTimer(fire func()) *timer { return &timer{timers: ts, fire: fire} }

// instant maps the zero time, and no other, to 0.
func (ts *timers) instant(at time.Time) int64 {
	if at.IsZero() {
		return 0
	}
	return max(int64(at.Sub(ts.epoch)), 1)
}

// advance is set for a deadline that is earlier than the current one, and otherwise does nothing.
func (t *timer) advance(at time.Time) {
	current := t.deadline.Load()
	if !at.IsZero() && (current == 0 || t.timers.instant(at) < current) {
		t.set(at)
	}
}

// set replaces the deadline. The zero time stops the timer, but not a call of fire that is about to begin.
func (t *timer) set(at time.Time) {
	ts := t.timers
	deadline := ts.instant(at)
	if deadline == t.deadline.Load() {
		return
	}
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if t.deadline.Load() != 0 {
		heap.Remove(&ts.pending, t.index)
	}
	t.deadline.Store(deadline)
	if deadline != 0 {
		heap.Push(&ts.pending, t)
	}
	ts.arm()
}

// arm sets the alarm for the first timer. The lock is held.
func (ts *timers) arm() {
	if ts.firing || len(ts.pending) == 0 || ts.pending[0].deadline.Load() == ts.armed {
		return
	}
	ts.armed = ts.pending[0].deadline.Load()
	ts.alarm.set(time.Duration(ts.armed) - time.Since(ts.epoch))
}

// run fires timers until the alarm is closed.
func (ts *timers) run() {
	ts.alarm.run(func() {
		for t := ts.takeDue(); t != nil; t = ts.takeDue() {
			t.fire()
		}
	})
}

// takeDue stops and returns a timer that is due. If there is none, it sets the alarm.
func (ts *timers) takeDue() *timer {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.armed = 0
	ts.firing = len(ts.pending) > 0 && ts.pending[0].deadline.Load() <= ts.instant(time.Now())
	if !ts.firing {
		ts.arm()
		return nil
	}
	t := ts.pending[0]
	heap.Pop(&ts.pending)
	t.deadline.Store(0)
	return t
}

// timerHeap implements [heap.Interface].
type timerHeap []*timer

func (h *timerHeap) Len() int           { return len(*h) }
func (h *timerHeap) Less(i, j int) bool { return (*h)[i].deadline.Load() < (*h)[j].deadline.Load() }

func (h *timerHeap) Swap(i, j int) {
	all := *h
	all[i], all[j] = all[j], all[i]
	all[i].index = i
	all[j].index = j
}

func (h *timerHeap) Push(x any) {
	t, _ := x.(*timer)
	t.index = len(*h)
	*h = append(*h, t)
}

func (h *timerHeap) Pop() any {
	last := len(*h) - 1
	t := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	return t
}
