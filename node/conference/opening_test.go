package conference

import (
	"context"
	"testing"
	"time"
)

// TestStopWhileARoomOpens: a join that waits for the room to open does not block the shutdown.
func TestStopWhileARoomOpens(t *testing.T) {
	inCluster(t, 18, 2, func(t *testing.T, c *cluster) {
		a := c.nodes[0].client()
		a.join()
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if err := c.nodes[0].rooms.Close(ctx); err != nil {
			t.Error(err)
			a.rig.router.Closed(a, true)
		}
	})
}

// TestStreamEndsWhileARoomOpens: stream events from before the room opened are applied afterwards.
func TestStreamEndsWhileARoomOpens(t *testing.T) {
	inCluster(t, 19, 2, func(t *testing.T, c *cluster) {
		a, b := c.nodes[0].client(), c.nodes[0].client()
		a.join()
		b.join()
		a.rig.router.Suspended(a)
		b.rig.router.Closed(b, false)
		wait(time.Second)
		if n := c.nodes[0].rooms.Counts(); n.Participants != 1 {
			t.Errorf("a stream that closed before the room opened is still in it: %+v", n)
		}
		a.rig.router.Closed(a, false)
		wait(5 * time.Second)
		if n := c.nodes[0].rooms.Counts(); n.Rooms != 0 {
			t.Errorf("a stream that was suspended before the room opened is still in it: %+v", n)
		}
	})
}

// A drain would take the node for empty, and stop it.
func TestJoinThatWaitsForItsRoomIsListed(t *testing.T) {
	inCluster(t, 20, 2, func(t *testing.T, c *cluster) {
		c.nodes[0].client().join()
		if all := c.nodes[0].rooms.Participants(t.Context()); len(all) != 1 {
			t.Errorf("participants: %+v", all)
		}
	})
}
