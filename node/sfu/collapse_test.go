package sfu

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// The downlink drops from 5 Mbit/s to 300 kbit/s, which two speakers and half the frames of one camera fill. From 2 s on
// that camera has 10 fps and nothing is lost, and after 4 s the queue of 800 ms has drained.
func testCapacityCollapse(t *testing.T, where placement) {
	for seed := range tier.Pick(6, 20) {
		r := where.rig(t)
		a, b, c := r.joinSender(1, 3), r.joinSender(2, 3), r.join(3, 1)
		a.layeredSizes, b.layeredSizes = true, true
		a.lowestBitrate, a.keyframeFactor, b.lowestBitrate = 190_000+5_000*(seed%6), 3+seed%4, 210_000
		v := newViewer(newSimDownlink(c, 5e6, 60_000))
		v.setRTT(60 * ms)
		v.jitter, v.rnd = 10*ms, rand.New(rand.NewPCG(uint64(seed), 1))
		r.runWithViewer(v, 6*time.Second+time.Duration(seed)*100*ms, a, b)
		v.rate, v.queue = 300_000, 30_000
		r.runWithViewer(v, 2*time.Second, a, b)
		v.takeStats()
		for second := 2; second < 8; second++ {
			v.lost, v.maxAudioDelay = 0, 0
			r.runWithViewer(v, time.Second, a, b)
			if shown, _ := v.takeStats(); shown < 10 || v.lost > 0 || second >= 4 && v.maxAudioDelay > 300*ms {
				t.Errorf("seed %d, after %d s: %d frames, %d packets lost, audio delayed by %v", seed, second, shown, v.lost, v.maxAudioDelay)
			}
		}
	}
}

// The queued packets of a suspended video would take the place of the video that was kept.
func TestSuspendedVideoLeavesThePacer(t *testing.T) {
	r := newRig(t)
	r.room.settings.slowStart = true
	a, c := r.join(1, 1), r.join(2, 1)
	const packets = 50
	for i := range packets {
		a.send(append(a.packet(0, i == 0, true, i == packets-1), make([]byte, 1100)...))
	}
	r.step()
	queued := len(c.down.pacer.queue)
	r.apply(r.room.SetConstraints(r.now, c.id, Constraints{LastN: -1, DefaultHeight: 720, MaxBitrate: 1000}))
	for range 8 {
		r.step()
	}
	if left := len(c.down.pacer.queue); queued < packets/2 || left > 0 {
		t.Errorf("%d of %d queued packets are left", left, queued)
	}
}
