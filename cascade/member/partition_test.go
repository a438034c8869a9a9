package member

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestPartitionsHeal(t *testing.T) {
	tier.Sim(t)
	for _, c := range []struct {
		size, cut int
		lasts     time.Duration
		seeded    bool
	}{
		{5, 2, time.Minute, true},
		{5, 2, 10 * time.Minute, true},
		{many(), many() / 4, time.Minute, true},
		{many(), many() / 4, 10 * time.Minute, true},
		{5, 2, 2 * time.Hour, false},
	} {
		if testing.Short() && c.lasts > 10*time.Minute || !tier.Long() && c.size > 10 && c.lasts > time.Minute {
			continue
		}
		t.Run(fmt.Sprintf("%d of %d for %v, seeds %v", c.cut, c.size, c.lasts, c.seeded), func(t *testing.T) {
			simulate(t, 7, func(w *world) {
				nodes := w.cluster(c.size)
				if !c.seeded { // the stored members must suffice
					for _, n := range nodes {
						time.Sleep(6 * time.Second)
						n.stop()
						n.start(nil)
						w.within(10*time.Second, "back without seeds", converged(nodes...))
					}
				}
				side, other := nodes[:c.cut], nodes[c.cut:]
				w.net.Partition(sites(side), sites(other))
				// Memberlist's detection time is not guaranteed: it probes one member a second, and lets each refute the suspicion.
				w.within(30*time.Second+6*time.Second*time.Duration(c.size), "two clusters", func() bool { return converged(side...)() && converged(other...)() })
				time.Sleep(c.lasts)
				if !converged(side...)() || !converged(other...)() {
					t.Fatal("a side of the partition split further")
				}
				w.net.Heal()
				w.within(20*time.Second, "one cluster again", converged(nodes...))
				time.Sleep(time.Minute)
				if !converged(nodes...)() {
					t.Error("not one cluster a minute later")
				}
			})
		})
	}
}
