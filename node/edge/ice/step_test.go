package ice

import (
	"math/rand/v2"
	"testing"
	"time"
)

// Whenever fifty clients responded, their next consent checks come about a second later, at a few shared times.
func TestChecksLeaveTogether(t *testing.T) {
	begun := time.Unix(1e9, 0)
	random := rand.New(rand.NewPCG(1, 2))
	p := NewAgent(Config{Random: random.Uint64})
	times, after := map[time.Time]bool{}, map[time.Duration]bool{}
	for range 50 {
		now := begun.Add(time.Duration(random.Int64N(int64(time.Second))))
		var q pair
		p.settle(now, &q)
		if d := q.next.Sub(now); d < 600*time.Millisecond || d > 1200*time.Millisecond {
			t.Errorf("checked again after %v", d)
		}
		times[q.next] = true
		after[q.next.Sub(now).Round(100*time.Millisecond)] = true
	}
	if len(times) > 8 || len(after) < 3 {
		t.Errorf("at %d times, after %d different pauses", len(times), len(after))
	}
}
