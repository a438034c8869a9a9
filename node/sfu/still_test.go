package sfu

import (
	"math/rand/v2"
	"testing"
	"time"
)

// testALineThatStandsStill for up to 0.3 s every second, as radio links do, carries as much as before when it goes on: pictures do too.
func testALineThatStandsStill(t *testing.T, where placement) {
	taken, shown, stood := 0, 0, 0
	for seed := range uint64(6) {
		rnd := rand.New(rand.NewPCG(seed+10, 7))
		r := where.rig(t)
		a, b, c := r.sender(1, 3), r.sender(2, 3), r.join(3, 1)
		v := newViewer(newThinLine(c, 4e6, 100_000))
		v.delay, v.jitter = 5*time.Millisecond, 10*time.Millisecond
		c.rtt.Store(int64(oneWay + 2*v.delay + v.jitter/2))
		r.film(v, 5*time.Second, a, b)
		v.look()
		for range 15 {
			taken += r.film(v, time.Duration(500+rnd.IntN(1000))*time.Millisecond, a, b)
			v.still = r.now.Add(time.Duration(100+rnd.IntN(200)) * time.Millisecond)
			some, frozen := v.look()
			if shown += some; frozen > time.Second {
				stood++
			}
		}
	}
	t.Logf("%d of %d pictures shown, one stood for a second in %d of 90 s", shown, taken, stood)
	if float64(shown) < 0.97*float64(taken) || stood > 0 {
		t.Error("too few")
	}
}
