package bwe

import "time"

const (
	tolerableQueue  = 60 * time.Millisecond
	drainTime       = 400 * time.Millisecond
	minDrainFactor  = 0.6
	maxDrainFactor  = 0.85
	slowDrainFactor = 0.94 // for what the sender cannot do without

	// A queue belongs to another flow if the slope of its delay lies between these bounds while packets are sent at the
	// drain rate for as long as the queue is, within these limits.
	drainTest       = 400 * time.Millisecond
	maxDrainTest    = 650 * time.Millisecond
	minForeignSlope = -0.02
	maxForeignSlope = 0.08
)

// queueMeter measures the queuing delay, and the part of it that this sender can drain.
type queueMeter struct {
	baseDelay  minFilter
	total      time.Duration
	foreign    time.Duration
	busyGroups int // in a row that found a queue of this sender alone

	drainingSince time.Duration // 0 while the own queue is tolerable
	testStart     time.Duration // send time of the first group of the running test, or 0
	testDelay     time.Duration // the total delay then
}

// add takes the one-way delay of the packets that were sent at the given time.
func (q *queueMeter) add(delay, sentAt, now time.Duration) {
	q.baseDelay.add(delay, now)
	q.total = delay - q.baseDelay.value()
	if q.total < tolerableQueue/2 {
		q.foreign = 0
	}
	q.busyGroups++
	if q.total < tolerableQueue/2 || q.shared() {
		q.busyGroups = 0
	}
	switch elapsed := sentAt - q.testStart; {
	case !q.draining():
		q.drainingSince, q.testStart = 0, 0
	case q.drainingSince == 0:
		q.drainingSince = now
	case sentAt < q.drainingSince:
	case q.testStart == 0:
		q.testStart, q.testDelay = sentAt, q.total
	case elapsed >= max(drainTest, min(q.testDelay, maxDrainTest)):
		switch slope := float64(q.total-q.testDelay) / float64(elapsed); {
		case slope < -maxForeignSlope:
			q.foreign = 0
		case minForeignSlope < slope && slope < maxForeignSlope:
			q.foreign = q.total
		}
		q.testStart, q.testDelay = sentAt, q.total
	}
}

func (q *queueMeter) own() time.Duration { return max(q.total-q.foreign, 0) }

// shared reports whether another flow keeps the queue filled.
func (q *queueMeter) shared() bool { return q.foreign > 0 }

// draining reports whether the own queue is too long.
func (q *queueMeter) draining() bool { return q.own() > tolerableQueue }

// drainFactor returns the share of the throughput at which to send so that the own queue drains.
func (q *queueMeter) drainFactor() float64 {
	return min(1-(q.own()-tolerableQueue).Seconds()/drainTime.Seconds(), maxDrainFactor)
}
