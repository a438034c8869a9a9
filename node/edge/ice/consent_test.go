package ice

import (
	"math/rand/v2"
	"testing"
	"time"
)

// Whenever fifty clients responded, their next consent checks come about a second later, at a few shared times.
func TestConsentChecksAreAligned(t *testing.T) {
	begun := time.Unix(1e9, 0)
	random := rand.New(rand.NewPCG(1, 2))
	a := NewAgent(Config{Random: random.Uint64})
	times, after := map[time.Time]bool{}, map[time.Duration]bool{}
	for range 50 {
		now := begun.Add(time.Duration(random.Int64N(int64(time.Second))))
		var p pair
		a.scheduleConsentCheck(now, &p)
		if d := p.nextCheck.Sub(now); d < 600*time.Millisecond || d > 1200*time.Millisecond {
			t.Errorf("checked again after %v", d)
		}
		times[p.nextCheck] = true
		after[p.nextCheck.Sub(now).Round(100*time.Millisecond)] = true
	}
	if len(times) > 8 || len(after) < 3 {
		t.Errorf("%d distinct check times, %d distinct delays", len(times), len(after))
	}
}
