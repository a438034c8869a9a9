package bwe

import "time"

// window is the time in which arriving bytes are counted.
const window = 300 * time.Millisecond

const (
	sliceTime = int64(window/time.Microsecond) / 10 // us
	clockSpan = 1 << 24 * 64_000                    // us after which the receiver's clock begins anew: 12 days
	standing  = 80_000                              // us without a packet that was on its way: the line stood still
)

// arrivals counts the bytes that came in a window, by the receiver's clock. Time in which the line stood still is left out: radio links do
// that, and carry as much as before when they go on.
type arrivals struct {
	slices [10]int32
	newest int   // slice
	slice  int64 // when the newest began
	bytes  int   // in all
	clock  int64 // when the last packet came
	stood  int64 // us that are left out

	behind int   // bytes of the last packets, which stood before the line one behind the other
	took   int64 // us in which they came
}

// busy counts a packet that came so long after the one before and stood before the line, or one that did not. Between the former the line carried all
// that it does.
func (a *arrivals) busy(stood bool, after int64, size int) {
	switch {
	case !stood:
		a.behind, a.took = 0, 0
		return
	case a.took > window.Microseconds():
		a.behind, a.took = a.behind/2, a.took/2
	}
	a.behind, a.took = a.behind+size, a.took+max(after, 0)
}

// busyRate returns how many bits a second the line carries, 0 when no packets stood before it for long.
func (a *arrivals) busyRate() float64 {
	if a.took < lasting.Microseconds()/2 {
		return 0
	}
	return 8e6 * float64(a.behind) / float64(a.took)
}

// goesOn returns the time at of the receiver's clock as one that never begins anew.
func (a *arrivals) goesOn(at int64) int64 {
	if back := a.clock - at; back > clockSpan/2 {
		at += (back + clockSpan/2) / clockSpan * clockSpan
	}
	a.clock = at
	return at
}

// arrived counts bytes that came at the time at.
func (a *arrivals) arrived(at int64, size int) {
	at -= a.stood
	if at < a.slice || at >= a.slice+sliceTime {
		a.turn(at - at%sliceTime)
	}
	a.slices[a.newest] += int32(size)
	a.bytes += size
}

// turn begins the slice that begins at the time at. One of before is not gone back to: what is late by so little counts as new.
func (a *arrivals) turn(at int64) {
	if at < a.slice && a.slice-at < int64(len(a.slices))*sliceTime {
		return
	}
	steps := (at - a.slice) / sliceTime
	if steps < 0 || steps > int64(len(a.slices)) {
		steps = int64(len(a.slices)) // it begins, or the clock was set
	}
	for range steps {
		a.newest = (a.newest + 1) % len(a.slices)
		a.bytes -= int(a.slices[a.newest])
		a.slices[a.newest] = 0
	}
	a.slice = at
}

// rate returns how many bits a second arrive.
func (a *arrivals) rate() float64 { return float64(8*a.bytes) / window.Seconds() }

// recentRate returns how many bits a second arrived in the later half of the window.
func (a *arrivals) recentRate() float64 {
	const half = int64(len(a.slices)) / 2
	bytes := int32(0)
	for i := range half {
		bytes += a.slices[(a.newest+len(a.slices)-int(i))%len(a.slices)]
	}
	return 8e6 * float64(bytes) / float64((half-1)*sliceTime+max(a.clock-a.stood-a.slice, sliceTime/2))
}
