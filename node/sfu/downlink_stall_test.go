package sfu

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// A downlink that stalls for up to 0.3 s every second, as radio links do, has its full capacity afterwards. Video must
// not be reduced.
func testStallingDownlink(t *testing.T, where placement) {
	taken, shown, freezes := 0, 0, 0
	for seed := range tier.Pick[uint64](5, 20) {
		rnd := rand.New(rand.NewPCG(seed+10, 7))
		r := where.rig(t)
		a, b, c := r.joinSender(1, 3), r.joinSender(2, 3), r.join(3, 1)
		v := newViewer(newSimDownlink(c, 4e6, 100_000))
		v.delay, v.jitter = 5*time.Millisecond, 10*time.Millisecond
		c.rtt.Store(int64(oneWayDelay + 2*v.delay + v.jitter/2))
		r.runWithViewer(v, 5*time.Second, a, b)
		v.takeStats()
		for range 15 {
			taken += r.runWithViewer(v, time.Duration(500+rnd.IntN(1000))*time.Millisecond, a, b)
			v.stalledUntil = r.now.Add(time.Duration(100+rnd.IntN(200)) * time.Millisecond)
			some, frozen := v.takeStats()
			shown += some
			if frozen > time.Second {
				freezes++
			}
		}
	}
	t.Logf("%d of %d frames shown, %d freezes of over a second", shown, taken, freezes)
	if float64(shown) < 0.97*float64(taken) || freezes > 0 {
		t.Error("too few frames, or a freeze")
	}
}
