package conference

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh/exchange"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// cuts cuts the last link of a viewer's path count times, every fourth time in one direction only. It returns the 95th
// percentile of the worst viewer's freeze, and the sum of all losses.
func (w *wan) cuts(what string, count int, viewers ...int) (p95 playback) {
	random := rand.New(rand.NewPCG(1, 2))
	var freezes, gaps []time.Duration
	for i := range count {
		path := w.path(viewers[i%len(viewers)])
		from, to := path[len(path)-2], path[len(path)-1]
		time.AfterFunc(time.Duration(random.Int64N(int64(100*time.Millisecond))), func() {
			w.net.Cut(w.nodes[from].host, w.nodes[to].host)
			if i%4 != 3 {
				w.net.Cut(w.nodes[to].host, w.nodes[from].host)
			}
		})
		p := w.during(func() {
			w.play(1500 * time.Millisecond)
			w.net.Heal()
			for end := time.Now().Add(time.Minute); !slices.Equal(w.path(to), path) && time.Now().Before(end); {
				w.play(500 * time.Millisecond)
			}
			w.play(500 * time.Millisecond)
		})
		w.wantPath(path...)
		if p.freeze > 300*time.Millisecond || p.lostVideo+p.lostAudio > 0 {
			w.t.Logf("%s: cut %d of path %v: %v", what, i, path, p)
		}
		freezes, gaps = append(freezes, p.freeze), append(gaps, p.audioGap)
		p95.lostVideo += p.lostVideo
		p95.lostAudio += p.lostAudio
		p95.duplicates = p.duplicates
	}
	slices.Sort(freezes)
	slices.Sort(gaps)
	at := (count*95+99)/100 - 1
	p95.freeze, p95.audioGap = freezes[at], gaps[at]
	w.t.Logf("%s: %d cuts, median freeze %v, max %v; p95: %v", what, count, freezes[count/2], freezes[count-1], p95)
	return p95
}

// testCuts sends a camera of 2 Mbit/s. The control runs without backups.
func testCuts(t *testing.T, regions []string, count, controlCount int) {
	run := func(what string, count int, backups bool) (p playback) {
		inWAN(t, regions, func(_ *testing.T, w *wan) {
			w.locked(func() { w.dropBackups = !backups })
			w.packets = [3]int{1, 1, 4}
			w.meet(w.otherNodes()...)
			p = w.cuts(what, count, w.otherNodes()...)
		})
		return p
	}
	if p := run("backups", count, true); p.freeze > 300*time.Millisecond || p.lostVideo+p.lostAudio+p.duplicates > 0 {
		t.Error("want a freeze of at most 300 ms, and every packet once")
	}
	if p := run("control", controlCount, false); p.lostAudio == 0 {
		t.Error("the cuts lose no audio without backups")
	}
}

func TestBackupBridgesCuts(t *testing.T) {
	tier.Sim(t)
	testCuts(t, []string{"eu", "us", "ap", "west"}, 4, 1)
}

// TestTransitNode: a node that does not hold the room carries it, also after the cut link's connections have timed out.
func TestTransitNode(t *testing.T) {
	inWAN(t, []string{"eu", "west", "us"}, func(t *testing.T, w *wan) {
		w.meet(1)
		w.cut(0, 1)
		p := w.lossless("cut", 30*time.Second)
		t.Log(p)
		if p.freeze > 300*time.Millisecond || p.audioGap > 2*frameTime {
			t.Error("want a freeze of at most 300 ms, and no gap in the speaker's audio")
		}
		w.wantPath(0, 2, 1)
		if len(w.nodes[2].rooms.Reports(t.Context())) > 0 {
			t.Error("the transit node holds the room")
		}
		w.net.Heal()
		w.lossless("return", 10*time.Second)
		w.wantPath(0, 1)
	})
}

// testSlowLink: routes leave a link of 300 ms RTT for a detour of 140 ms, and return, without losing or repeating a packet.
func testSlowLink(t *testing.T, viewers ...int) {
	inWAN(t, []string{"eu", "au", "us"}, func(_ *testing.T, w *wan) {
		w.meet(viewers...)
		w.wantPath(0, 1)
		faster := simnet.Link{Delay: -80 * time.Millisecond}
		w.impair(2, 1, faster)
		if p := w.lossless("leave", 6*time.Second); p.freeze > 2*frameTime {
			w.t.Errorf("the change of route stalls the video: %v", p)
		}
		w.returns(faster)
	})
}

func TestFasterDetourIsTaken(t *testing.T) {
	tier.Sim(t)
	testSlowLink(t, 1, 2)
}

// TestRelayClosesAfterAnUnfinishedHandOver: the relay closes the room, while the other nodes list its participant for
// another minute.
func TestRelayClosesAfterAnUnfinishedHandOver(t *testing.T) {
	inWAN(t, []string{"eu", "au", "us"}, func(t *testing.T, w *wan) {
		w.meet(1, 2)
		w.impair(2, 1, simnet.Link{Delay: -80 * time.Millisecond})
		w.play(6 * time.Second)
		w.wantPath(0, 2, 1)
		gone := w.viewers[1]
		w.viewers = w.viewers[:1]
		_, err := w.nodes[2].rooms.Release(t.Context(), testRoom, []room.EndpointID{gone.id})
		w.must(err)
		w.play(exchange.HandOffTimeout + time.Second)
		if p := w.lossless("closed", 2*time.Second); p.freeze > 2*frameTime {
			t.Errorf("the video stalls: %v", p)
		}
	})
}

// TestRefusedSubscriptionRecoversAfterHandOvers: a subscription is refused just before its sender moves here, and the
// sender moves back later.
func TestRefusedSubscriptionRecoversAfterHandOvers(t *testing.T) {
	inWAN(t, []string{"eu", "west"}, func(t *testing.T, w *wan) {
		m := w.nodes[1].watchSubscriptions()
		w.meet(1)
		w.must(w.nodes[1].rooms.call(t.Context(), testRoom, func(c *Conference, now time.Time) error {
			for sub := range m.subscriptions() {
				w.must(c.exchange.HandleFrame(now, w.nodes[0].key.Name(), wire.Subscribed{Sub: sub, Code: wire.CodeNoRoute}))
			}
			return nil
		}))
		w.handOver(w.sender, 1)
		w.play(3 * time.Second)
		w.handOver(w.sender, 0)
		w.play(300 * time.Millisecond)
		w.lossless("back", time.Second)
	})
}

// TestSlowLinkIsAvoided: the RTT of the direct link steps from 150 to 350 ms in mid-call.
func TestSlowLinkIsAvoided(t *testing.T) {
	tier.Sim(t)
	inWAN(t, []string{"eu", "west", "us"}, func(_ *testing.T, w *wan) {
		w.meet(1, 2)
		w.wantPath(0, 1)
		w.impair(0, 1, simnet.Link{Delay: 100 * time.Millisecond})
		w.lossless("leave", 16*time.Second)
		w.returns(simnet.Link{})
	})
}

// returns repairs the link that a detour avoids.
func (w *wan) returns(repaired simnet.Link) {
	w.wantPath(0, 2, 1)
	w.impair(0, 1, repaired)
	begun := time.Now()
	for len(w.path(1)) > 2 && time.Since(begun) < 3*time.Minute {
		w.lossless("return", time.Second)
	}
	w.t.Logf("direct again after %v", time.Since(begun))
	w.lossless("direct", time.Second)
	w.wantPath(0, 1)
}

// routeChanges plays for a while and returns how often the path to node 1 changed.
func (w *wan) routeChanges(d time.Duration) (changes int) {
	path := w.path(1)
	for range d / time.Second {
		w.play(time.Second)
		if next := w.path(1); !slices.Equal(next, path) {
			path = next
			changes++
		}
	}
	return changes
}

// testNoise uses a triangle whose detour is only 3 ms longer than the direct link.
func testNoise(t *testing.T, d time.Duration) {
	inWAN(t, []string{"eu", "west", "us"}, func(t *testing.T, w *wan) {
		w.meet(1, 2)
		for i := range 3 {
			w.impair(i, (i+1)%3, simnet.Link{Loss: 0.01, Jitter: 10 * time.Millisecond})
		}
		w.locked(func() { w.subscriptions = 0 })
		changes := w.routeChanges(d)
		w.locked(func() {
			if changes+w.subscriptions > 0 {
				t.Errorf("%d route changes and %d new subscriptions in %v", changes, w.subscriptions, d)
			}
		})
	})
}

func TestNoiseChangesNoRoute(t *testing.T) {
	tier.Sim(t)
	testNoise(t, 20*time.Second)
}
