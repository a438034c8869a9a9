package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// onLoop runs f on the loop of the node's test room, and waits for it.
func (n *clusterNode) onLoop(f func(c *Conference)) {
	done := make(chan struct{})
	err := n.rooms.post(testRoom, false, func(c *Conference, _ time.Time) {
		f(c)
		close(done)
	})
	if err != nil {
		n.t.Error(err)
		return
	}
	<-done
}

// sequencer returns the room's sequencer as this node sees it.
func (n *clusterNode) sequencer() (name identity.Name) {
	n.onLoop(func(c *Conference) { name = c.Replica.Sequencer() })
	return name
}

// TestSequencerIsStableWhenNodesJoin: the sequencer keeps its role until it leaves the room.
func TestSequencerIsStableWhenNodesJoin(t *testing.T) {
	inCluster(t, 13, 4, func(t *testing.T, c *cluster) {
		c.at(0)
		wait(3 * time.Second)
		first := c.nodes[0].sequencer()
		for i := 1; i < 4; i++ {
			c.at(i)
			wait(3 * time.Second)
			for _, n := range c.nodes[:i+1] {
				if now := n.sequencer(); now != first {
					t.Errorf("after node %d joined, %s is the sequencer for %s, not %s", i, now, n.mesh.Name(), first)
				}
			}
		}
	})
}
