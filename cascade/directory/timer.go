package directory

import (
	"cmp"
	"container/heap"
	"time"
)

// timer is an entry of a timerHeap.
type timer struct {
	at    time.Time
	key   string // orders timers with the same deadline
	fire  func(now time.Time) []Effect
	index int // position in the heap plus 1; 0 if not scheduled
}

// timerHeap is a min-heap of timers. It implements heap.Interface.
type timerHeap struct{ timers []*timer }

// set schedules or reschedules d.
func (a *timerHeap) set(d *timer, at time.Time) {
	d.at = at
	if d.index == 0 {
		heap.Push(a, d)
		return
	}
	heap.Fix(a, d.index-1)
}

func (a *timerHeap) remove(d *timer) {
	if d.index != 0 {
		heap.Remove(a, d.index-1)
	}
}

// next returns the earliest deadline, or the zero time.
func (a *timerHeap) next() time.Time {
	if len(a.timers) == 0 {
		return time.Time{}
	}
	return a.timers[0].at
}

// tick fires the expired timers. They may only set deadlines after now.
func (a *timerHeap) tick(now time.Time) (out []Effect) {
	for len(a.timers) > 0 && !a.timers[0].at.After(now) {
		d := a.timers[0]
		a.remove(d)
		out = append(out, d.fire(now)...)
	}
	return out
}

func (a *timerHeap) Len() int { return len(a.timers) }

func (a *timerHeap) Less(i, j int) bool {
	return cmp.Or(a.timers[i].at.Compare(a.timers[j].at), cmp.Compare(a.timers[i].key, a.timers[j].key)) < 0
}

func (a *timerHeap) Swap(i, j int) {
	a.timers[i], a.timers[j] = a.timers[j], a.timers[i]
	a.timers[i].index = i + 1
	a.timers[j].index = j + 1
}

func (a *timerHeap) Push(x any) {
	d, _ := x.(*timer)
	a.timers = append(a.timers, d)
	d.index = len(a.timers)
}

func (a *timerHeap) Pop() any {
	last := len(a.timers) - 1
	d := a.timers[last]
	a.timers[last] = nil
	a.timers = a.timers[:last]
	d.index = 0
	return d
}
