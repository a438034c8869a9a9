package bwe

import "time"

const (
	rising  = 35 * time.Millisecond // more than the quickest, and more and more
	full    = 75 * time.Millisecond // more than the quickest
	baseAge = 5 * time.Second       // of the quickest packet, at least
	few     = 4                     // packets of which the quickest counts
	fewTime = 40 * time.Millisecond // in which they come at most
)

// queue tells how long packets stand before the line, from how long they take.
type queue struct {
	passage uint16 // how long the last packet took, from the clock here to that of the receiver, in 1/4096 s
	passed  int64  // the same, counted on beyond 16 s

	near   [2]time.Duration // least transit of the last few packets and of the few before
	few    int32
	turned int64            // when the first of them came
	base   [2]time.Duration // least transit of the present and of the last span
	based  time.Time
	delay  time.Duration // of the packets of the last feedback, above the least
	shrank bool          // since the feedback before

	mark     time.Duration // about the delay for some time
	marked   time.Time     // since then
	markRate float64       // that arrived in the first window of it
}

// transit returns how long a packet took that was sent at the time sent and came at the time at, in us by the receiver's clock. The clocks
// differ: only the differences between packets mean anything.
func (q *queue) transit(sent uint16, at int64) time.Duration {
	passage := uint16(at*second/1e6) - sent
	q.passed += int64(int16(passage - q.passage))
	q.passage = passage
	return time.Duration(q.passed) * time.Second / second
}

// transited notes how long a packet took that came at the time at, in us. Of a few only the quickest counts: on a radio link each takes as long as it
// likes.
func (q *queue) transited(transit time.Duration, at int64) {
	switch q.few++; {
	case q.based.IsZero() && q.few == 1:
		q.near, q.turned = [2]time.Duration{transit, transit}, at
	case q.few > few || q.few > 2 && at-q.turned > fewTime.Microseconds():
		q.near[1], q.near[0], q.few, q.turned = q.near[0], transit, 1, at
	}
	q.near[0] = min(q.near[0], transit)
}

// waits finds out how long packets stood before the line, while so many bits a second arrive. The clocks of both ends differ and drift: only the
// least of some seconds counts. It reports whether the way has got longer instead.
func (q *queue) waits(rate float64, now time.Time) (longer bool) {
	transit := min(q.near[0], q.near[1])
	switch {
	case q.based.IsZero():
		q.base, q.based = [2]time.Duration{transit, transit}, now
	case now.Sub(q.based) > baseAge:
		q.base[1], q.base[0], q.based = q.base[0], transit, now
	}
	q.base[0] = min(q.base[0], transit)
	delay := transit - min(q.base[0], q.base[1])
	q.delay, q.shrank = delay, delay < q.delay-rising/3
	switch {
	case q.delay < rising || (q.delay-q.mark).Abs() > max(rising, q.mark)/4:
		q.mark, q.marked, q.markRate = q.delay, now, rate
	case now.Sub(q.marked) <= window: // what came before counts too
		q.markRate = rate
	case rate < 0.7*q.markRate: // less comes, and takes as long: the way got longer
		q.base, q.based, q.delay = [2]time.Duration{transit, transit}, now, 0
		return true
	}
	return false
}

// stands reports whether the last packets stood before the line.
func (q *queue) stands() bool {
	return !q.based.IsZero() && min(q.near[0], q.near[1])-min(q.base[0], q.base[1]) > rising
}
