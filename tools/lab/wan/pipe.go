package wan

import (
	"math/rand/v2"
	"time"
)

// Pipe is one direction between two sites. It is not safe for concurrent use.
type Pipe struct {
	impairment Impairment
	random     *rand.Rand
	stats      Stats
	outageEnd  time.Time // of the present or next outage

	queued   fifo      // at the bottleneck; the head is being sent
	finished time.Time // when the head is sent
	inFlight fifo      // in the delay line; no packet is due before the one ahead of it
}

// NewPipe returns a pipe whose randomness derives from seed.
func NewPipe(i Impairment, seed uint64) *Pipe {
	return &Pipe{impairment: i, random: rand.New(rand.NewPCG(seed, 0x9e3779b97f4a7c15))}
}

// Push takes ownership of a packet, and returns false if it is dropped at once. now must not decrease between calls.
func (l *Pipe) Push(now time.Time, packet []byte) bool {
	l.advance(now)
	l.stats.Offered++
	i := l.impairment
	switch {
	case i.Down:
		l.stats.Cut++
		return false
	case i.MTU > 0 && len(packet) > i.MTU:
		l.stats.TooLarge++
		return false
	case i.Loss > 0 && l.loses(now):
		l.stats.Lost++
		return false
	case i.Rate > 0 && !l.queued.empty() && l.queued.bytes+len(packet) > l.queueLimit():
		l.stats.Overflow++
		return false
	case l.inFlight.bytes+len(packet) > maxInFlight:
		l.stats.Overflow++
		return false
	case i.Rate == 0 && l.queued.empty():
		l.startDelay(now, packet)
		return true
	}
	if l.queued.empty() {
		l.finished = now.Add(sendTime(len(packet), i.Rate))
	}
	l.queued.push(packet, now)
	return true
}

// loses reports whether a packet that is sent now is lost.
func (l *Pipe) loses(now time.Time) bool {
	i := l.impairment
	if i.Outage == 0 {
		return l.random.Float64() < i.Loss
	}
	if l.outageEnd.IsZero() {
		l.outageEnd = now
	}
	for !l.outageEnd.After(now) {
		pause := l.random.ExpFloat64() * float64(i.Outage) * (1 - i.Loss) / i.Loss
		l.outageEnd = l.outageEnd.Add(time.Duration(pause) + i.Outage)
	}
	return l.outageEnd.Sub(now) <= i.Outage
}

// Pop takes the next packet that is due at time now.
func (l *Pipe) Pop(now time.Time) ([]byte, bool) {
	l.advance(now)
	if l.inFlight.empty() || l.inFlight.head().due.After(now) {
		return nil, false
	}
	packet := l.inFlight.pop().packet
	l.stats.Delivered++
	l.stats.Bytes += uint64(len(packet))
	return packet, true
}

// Next returns when Pop is due, or the zero time if the pipe is empty.
func (l *Pipe) Next() time.Time {
	var next time.Time
	if !l.inFlight.empty() {
		next = l.inFlight.head().due
	}
	// A packet at the bottleneck is never due before those in flight, so it matters only if there are none.
	if next.IsZero() && !l.queued.empty() {
		next = l.finished
	}
	return next
}

// Set replaces the impairment.
func (l *Pipe) Set(now time.Time, i Impairment) {
	l.advance(now)
	old := l.impairment
	l.impairment = i
	l.outageEnd = time.Time{}
	if i.Down {
		l.stats.Cut += uint64(l.queued.len() + l.inFlight.len())
		l.queued, l.inFlight = fifo{}, fifo{}
		return
	}
	if l.queued.empty() || i.Rate == old.Rate {
		return
	}
	if i.Rate == 0 {
		for !l.queued.empty() {
			l.startDelay(now, l.queued.pop().packet)
		}
		return
	}
	// The rest of the current packet is sent at the new rate.
	left := float64(l.finished.Sub(now)) * float64(old.Rate) / float64(i.Rate)
	l.finished = now.Add(time.Duration(left))
}

// Impairment returns the current impairment.
func (l *Pipe) Impairment() Impairment { return l.impairment }

// Stats returns the counters.
func (l *Pipe) Stats() Stats { return l.stats }

// advance moves every packet that the bottleneck has sent by now into the delay line.
func (l *Pipe) advance(now time.Time) {
	for !l.queued.empty() && !l.finished.After(now) {
		sent := l.finished
		l.startDelay(sent, l.queued.pop().packet)
		if !l.queued.empty() {
			l.finished = sent.Add(sendTime(len(l.queued.head().packet), l.impairment.Rate))
		}
	}
}

// startDelay puts a packet into the delay line at time at.
func (l *Pipe) startDelay(at time.Time, packet []byte) {
	due := at.Add(l.impairment.Delay)
	if j := l.impairment.Jitter; j > 0 {
		due = due.Add(time.Duration(l.random.Int64N(int64(j) + 1)))
	}
	if !l.inFlight.empty() && due.Before(l.inFlight.tail().due) {
		due = l.inFlight.tail().due
	}
	l.inFlight.push(packet, due)
}

func (l *Pipe) queueLimit() int {
	if l.impairment.Queue > 0 {
		return l.impairment.Queue
	}
	return DefaultQueue
}

func sendTime(bytes int, rate int64) time.Duration {
	return time.Duration(int64(bytes) * 8 * int64(time.Second) / rate)
}
