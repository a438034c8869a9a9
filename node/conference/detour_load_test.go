package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestCongestionDoesNotFlap: the room's own traffic overloads the direct link.
func TestCongestionDoesNotFlap(t *testing.T) {
	tier.Sim(t)
	inWAN(t, []string{"eu", "west", "us"}, func(t *testing.T, w *wan) {
		w.packets = [3]int{1, 1, 4}
		w.meet(1, 2)
		w.impair(0, 1, simnet.Link{Rate: 1_000_000})
		changes := w.routeChanges(5 * time.Minute)
		t.Logf("%d route changes in 5 minutes", changes)
		if changes > 2 {
			t.Error("want one detour and its return at most")
		}
	})
}

func TestSlowLinkIsAvoidedInTransit(t *testing.T) {
	tier.Sim(t)
	testSlowLink(t, 1)
}

// TestLossyLinkIsAvoided: no packet is lost.
func TestLossyLinkIsAvoided(t *testing.T) {
	tier.Sim(t)
	inWAN(t, []string{"eu", "west", "us"}, func(t *testing.T, w *wan) {
		w.meet(1, 2)
		w.impair(0, 1, simnet.Link{Loss: 0.09})
		p := w.during(func() {
			begun := time.Now()
			for len(w.path(1)) == 2 && time.Since(begun) < time.Minute {
				w.play(time.Second)
			}
			t.Logf("detour after %v", time.Since(begun))
			w.play(2 * time.Second)
		})
		shed := w.nodes[0].mesh.Shed(w.nodes[1].key.Name()).Total
		t.Logf("%v; %d layers shed", p, shed)
		if p.lostVideo+p.lostAudio+p.duplicates > 0 {
			t.Error("want every packet once")
		}
		w.returns(simnet.Link{})
	})
}

// TestBackupCarriesNineMegabits: the links of a backup are ready for full load, although they have carried little.
func TestBackupCarriesNineMegabits(t *testing.T) {
	tier.Sim(t)
	inWAN(t, []string{"eu", "west", "us"}, func(t *testing.T, w *wan) {
		w.packets = [3]int{1, 1, 25}
		w.meet(1)
		w.play(10 * time.Second)
		w.cut(0, 1)
		p := w.lossless("cut", 3*time.Second)
		t.Log(p)
		if p.freeze > 300*time.Millisecond {
			t.Error("want a freeze of at most 300 ms")
		}
	})
}

func TestTransitBottleneckIsShared(t *testing.T) {
	tier.Sim(t)
	testTransitBottleneck(t, 0, 2e6, true)
}

func TestTransitBottleneckOnBothLinks(t *testing.T) {
	tier.Sim(t)
	testTransitBottleneck(t, 3e6, 1e6, false)
}
