package edge

import "time"

const (
	codelTarget   = 5 * time.Millisecond
	codelInterval = 100 * time.Millisecond
	minLateReads  = 4
)

// codelMeter tells a standing queue from a burst, by the rule of CoDel (RFC 8289): a queue is overloaded once its delay
// has stayed above 5 ms for 100 ms without the queue ever being empty. Delay needs no calibration, and it shows a slow
// processor, steal time, a CPU quota and one hot core alike. A single pause of the process is no overload, however long
// it is, because the delay must also have been high at four reads in a row.
//
// Times are durations since any fixed moment. The consumer brackets its work with Begin and End. The zero value is
// an empty queue.
type codelMeter struct {
	lateSince, lateAt time.Duration // the first and the last of lateReads
	lateReads         int
	busySince, endAt  time.Duration
	busy              time.Duration
	windowEnd         time.Duration
	windowMin, delay  time.Duration
}

// Begin reports that the consumer reads at now, and that the oldest item that it gets has waited since arrived. If it gets
// none, arrived is now.
func (m *codelMeter) Begin(arrived, now time.Duration) {
	waited := now - arrived
	if wasEmpty := arrived > m.endAt; wasEmpty || waited <= codelTarget {
		m.lateReads = 0
	}
	if waited > codelTarget {
		if m.lateReads == 0 {
			m.lateSince = now
		}
		m.lateReads++
		m.lateAt = now
	}
	m.busySince = max(arrived, m.endAt)
	m.sample(waited, now)
}

// End reports that the consumer is ready to read again. After more work it may report that anew.
func (m *codelMeter) End(now time.Duration) {
	m.busy += max(now-m.busySince, 0)
	m.busySince, m.endAt = now, now
}

func (m *codelMeter) sample(waited, now time.Duration) {
	m.windowMin = min(m.windowMin, waited)
	if now >= m.windowEnd {
		m.delay, m.windowMin, m.windowEnd = m.windowMin, waited, now+codelInterval
	}
}

// Overloaded reports whether there is a standing queue.
func (m *codelMeter) Overloaded() bool {
	return m.lateReads >= minLateReads && m.lateAt-m.lateSince >= codelInterval
}

// Delay returns the minimum delay of the last whole interval.
func (m *codelMeter) Delay() time.Duration { return m.delay }

// Busy returns the total time during which an item was waiting or being handled.
func (m *codelMeter) Busy() time.Duration { return m.busy }
