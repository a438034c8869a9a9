package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestOtherBottlenecks starts a meeting in which everybody talks on a link of 1 Mbit/s with further impairments.
func TestOtherBottlenecks(t *testing.T) {
	tier.Sim(t)
	const delay = 50 * time.Millisecond
	for name, link := range map[string]simnet.Link{
		"plain":         {Delay: delay, Queue: 12_500},
		"lossy":         {Delay: delay, Queue: 12_500, Loss: 0.02},
		"jitter":        {Delay: delay, Queue: 12_500, Jitter: 20 * time.Millisecond},
		"far":           {Delay: 125 * time.Millisecond, Queue: 12_500},
		"deep queue":    {Delay: delay, Queue: 64_000},
		"shallow queue": {Delay: delay, Queue: 4000},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, 4, 2, func(t *testing.T, c *cluster) {
				link.Rate = 1e6
				c.net.Connect(c.nodes[0].host, c.nodes[1].host, link)
				cameras, viewer := c.browsers(testRoom, 6)
				for _, b := range cameras {
					b.level = 100
				}
				stream(5*time.Second, cameras, viewer)
				viewer.tallies()
				stream(30*time.Second, cameras, viewer)
				all, audio := viewer.tallies(), 0
				for _, got := range all {
					audio += got.packets[audioLayer]
				}
				t.Logf("audio %d of 9000, speaker %d fps, shed %+v", audio, all[0].decoded()/30, c.nodes[0].mesh.Shed(c.nodes[1].mesh.Name()))
				if audio < 8910 || all[0].decoded() < 10*30 {
					t.Error("want 99 % of the audio and 10 fps")
				}
			})
		})
	}
}
