package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// setRate joins two nodes at 50 ms RTT. A rate comes with a queue of 100 ms.
func (c *cluster) setRate(i, j, rate int) {
	c.net.Connect(c.nodes[i].host, c.nodes[j].host, simnet.Link{Delay: 25 * time.Millisecond, Rate: int64(rate), Queue: rate / 80})
}

// testTransitBottleneck sends three cameras from node 0 through node 2 to node 1. Node 2 may send a room of its own there too.
func testTransitBottleneck(t *testing.T, firstRate, secondRate int, ownRoom bool) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		c.setRate(0, 2, 0)
		c.setRate(2, 1, 0)
		cameras, viewer := c.browsers(testRoom, 3)
		speakers, viewers := []*browser{cameras[0]}, []*browser{viewer}
		if ownRoom {
			pair := &cluster{nodes: []*clusterNode{c.nodes[2], c.nodes[1]}}
			more, other := pair.browsers("other@conference.example.org", 3)
			cameras, speakers, viewers = append(cameras, more...), append(speakers, more[0]), append(viewers, other)
		}
		stream(time.Second, speakers, viewers...) // at constant audio levels, the first to be heard stays the dominant speaker
		measure := func(seconds int) {
			for _, v := range viewers {
				v.tallies()
			}
			stream(time.Duration(seconds)*time.Second, cameras, viewers...)
		}
		shed := func() int { return c.nodes[0].mesh.Shed(c.nodes[1].mesh.Name()).Layers }
		c.net.Partition(sites(c.nodes[:1]), sites(c.nodes[1:2]))
		measure(4)
		c.setRate(0, 2, firstRate)
		c.setRate(2, 1, secondRate)
		measure(6)
		measure(15)
		for i, v := range viewers {
			all, audio, lost := v.tallies(), 0, 0
			for _, got := range all {
				audio, lost = audio+got.packets[audioLayer], lost+got.audioLost
			}
			t.Logf("room %d: audio %d of 2250, %d lost, speaker %d fps, %d layers shed", i, audio, lost, all[0].decoded()/15, shed())
			const queued = 30 // audio packets in the queues of both links
			if lost > 0 || audio < 2250-queued || all[0].decoded() < 150 || shed() == 0 {
				t.Error("want all audio, the speaker at 10 fps, and layers shed at the origin")
			}
		}
		c.setRate(0, 2, 0)
		c.setRate(2, 1, 0)
		for lifted := time.Now(); time.Since(lifted) < 40*time.Second; {
			measure(1)
			if all := viewer.tallies(); min(all[0].frames[2], all[1].frames[2], all[2].frames[2]) >= 28 {
				t.Logf("720p again after %v", time.Since(lifted))
				return
			}
		}
		t.Error("the cameras do not return to 720p")
	})
}

func TestTransitBottleneck(t *testing.T) {
	tier.Sim(t)
	testTransitBottleneck(t, 0, 1e6, false)
}
