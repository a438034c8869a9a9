package edge

import (
	"testing"
	"time"
)

const ms = time.Millisecond

// serveQueue simulates a consumer that takes one item at a time. It returns when the queue first was overloaded, or 0.
func serveQueue(m *codelMeter, every, length time.Duration, work func(start time.Duration) time.Duration) (overloadedAt time.Duration) {
	now := time.Duration(0)
	for arrived := every; arrived < length; arrived += every {
		now = max(now, arrived)
		m.Begin(arrived, now)
		if m.Overloaded() && overloadedAt == 0 {
			overloadedAt = now
		}
		now += work(now)
		m.End(now)
	}
	return overloadedAt
}

func TestStandingQueue(t *testing.T) {
	var m codelMeter
	if at := serveQueue(&m, ms, time.Second, func(time.Duration) time.Duration { return 2 * ms }); at < 100*ms || at > 120*ms {
		t.Errorf("twice the capacity is an overload after %v", at)
	}
	if m.Delay() < 500*ms || m.Busy() < 1990*ms {
		t.Errorf("the delay is %v, busy for %v", m.Delay(), m.Busy())
	}
	if m.Begin(3*time.Second, 3*time.Second); m.Overloaded() {
		t.Error("an empty queue is overloaded")
	}
}

func TestPauseIsNoOverload(t *testing.T) {
	var m codelMeter
	at := serveQueue(&m, ms, 3*time.Second, func(start time.Duration) time.Duration {
		if start == time.Second {
			return 500 * ms
		}
		return ms / 10
	})
	if at != 0 || m.Delay() != 0 {
		t.Errorf("overloaded at %v, with a delay of %v", at, m.Delay())
	}
}

func TestTwoPausesAreNoOverload(t *testing.T) {
	var m codelMeter
	for now := time.Second; now < 4*time.Second; now += time.Second {
		m.Begin(now-time.Second, now)
		m.End(now + time.Second)
	}
	if m.Overloaded() {
		t.Error("three late reads are an overload")
	}
}

// A consumer that is woken late, but then empties the queue, keeps up.
func TestLateWakeUpsAreNoOverload(t *testing.T) {
	var m codelMeter
	for arrived := 20 * ms; arrived <= time.Second; arrived += 20 * ms {
		m.Begin(arrived, arrived+9*ms)
		m.End(arrived + 10*ms)
	}
	if m.Overloaded() || m.Busy() != 500*ms || m.Delay() != 9*ms {
		t.Errorf("overloaded %v, busy for %v, delay %v", m.Overloaded(), m.Busy(), m.Delay())
	}
}
