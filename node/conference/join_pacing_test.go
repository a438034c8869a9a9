package conference

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/conference/internal/joinqueue"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// TestJoinsWaitWhileTheNodeIsBusy: delayed clients join later, in order, and one that disconnects in the meantime
// leaves nothing behind.
func TestJoinsWaitWhileTheNodeIsBusy(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		var busy atomic.Bool
		r.rooms.cfg.Busy = busy.Load
		var all []*client
		join := func() *client {
			c := r.client()
			all = append(all, c)
			c.join()
			return c
		}
		for range minPacedRoomSize {
			join()
		}
		wait(time.Second)
		busy.Store(true)
		b, gone := join(), join()
		all[0].join() // an occupant does not have to wait
		wait(time.Second)
		r.router.Closed(gone, true)
		wait(time.Second)
		joined := func(c *client) bool {
			return c.count(func(st *stanza.Element) bool { return st.Local == "presence" && st.Attr("type") == "" }) > 0
		}
		if joined(b) || joined(gone) {
			t.Error("a client joined while the node was busy")
		}
		busy.Store(false)
		wait(time.Second)
		if n := r.rooms.Counts().Participants; n != minPacedRoomSize+1 || !joined(b) {
			t.Errorf("%d participants once the node is no longer busy, want %d", n, minPacedRoomSize+1)
		}
		busy.Store(true)
		late := join()
		wait(joinqueue.MaxDelay - time.Second)
		if joined(late) {
			t.Error("the join did not wait")
		}
		wait(2 * time.Second)
		if !joined(late) {
			t.Errorf("the join still waits after %v", joinqueue.MaxDelay)
		}
		for _, c := range all {
			r.router.Closed(c, true)
		}
		wait(time.Second)
		if c := r.rooms.Counts(); c != (Counts{}) {
			t.Errorf("after all have left: %+v", c)
		}
	})
}
