package link

import (
	"flag"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

var datagramsSent = flag.Int("datagrams", 100_000, "how many datagrams TestLongLink sends")

// TestLongLink sends enough datagrams of mixed sizes that an accounting error of one byte per packet would stall the link.
func TestLongLink(t *testing.T) {
	tier.Sim(t)
	datagrams := *datagramsSent
	if testing.Short() {
		datagrams = 20_000
	}
	for name, rate := range map[string]int{"one video": 1_500_000, "9 Mbit/s": 9_000_000} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 2, func(t *testing.T, r *rig) {
				a, b := r.nodes[0], r.nodes[1]
				r.net.Connect(a.host, b.host, simnet.Link{Delay: 20 * time.Millisecond})
				r.mesh(true)
				r.linked(2*time.Second, a, b)
				time.Sleep(time.Second)
				const last = 10_000
				sizes := []int{1180, 90, 1100, 1163, 640, 130, 1021, 333}
				begun, bits := time.Now(), 0
				arrived := func() int { time.Sleep(100 * time.Millisecond); return b.takeMedia() }
				total := 0
				for i := range datagrams {
					if i == datagrams-last {
						total += arrived()
					}
					size := sizes[i%len(sizes)]
					class := Video
					if size < 200 {
						class = Audio
					}
					a.e.SendMedia(b.name(), class, make([]byte, size))
					bits += 8 * size
					if due := time.Duration(float64(bits) / float64(rate) * float64(time.Second)); due > time.Since(begun)+time.Millisecond {
						time.Sleep(due - time.Since(begun))
					}
					if i%last == 0 {
						total += b.takeMedia()
					}
				}
				late := arrived()
				total += late
				t.Logf("%d of %d arrived, %d of the last %d, in %v", total, datagrams, late, last, time.Since(begun).Round(time.Second))
				if total < datagrams*99/100 || late < last*99/100 {
					t.Error("media was lost on a lossless path")
				}
			})
		})
	}
}
