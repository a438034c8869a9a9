package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/media/broadcast"
)

func TestViewersAreCountedOverAllNodes(t *testing.T) {
	inCluster(t, 1, 4, func(t *testing.T, c *cluster) {
		host, guest := c.at(0), c.at(1)
		want := func(when string, viewers int, after time.Duration) {
			t.Helper()
			wait(after)
			if a, b := host.broadcastView().Viewers, guest.broadcastView().Viewers; a != viewers || b != viewers {
				t.Errorf("%s: the host is told of %d viewers and a guest of %d, want %d", when, a, b, viewers)
			}
		}
		host.commandBroadcast("start")
		for node, viewers := range []int{1, 2, 4, 8} {
			for range viewers {
				c.nodes[node].spectate("")
			}
		}
		want("at first", 15, 2*broadcast.CountInterval+time.Second)
		late := c.nodes[1].client()
		late.join()
		wait(100 * time.Millisecond)
		if got := late.broadcastView(); !got.On || got.Viewers != 15 {
			t.Errorf("a latecomer is told %+v", got)
		}
		c.kill(c.nodes[3])
		want("after a node has died", 7, broadcast.CountLifetime+broadcast.CountInterval)

		host.commandBroadcast("stop")
		told := guest.broadcastView().messages
		wait(time.Minute)
		if got := guest.broadcastView(); got.On || got.messages != told {
			t.Errorf("after %d messages and the end: %+v", told, got)
		}
		host.commandBroadcast("start")
		want("in the next broadcast", 0, 0)
	})
}
