package conference

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/conference/internal/joinqueue"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// TestJoinsWaitWhileTheNodeIsBusy while much waits for clients: they come in later, in their order, and who goes meanwhile leaves nothing.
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
		all[0].join() // who is in need not wait
		wait(time.Second)
		r.router.Closed(gone, true)
		wait(time.Second)
		joined := func(c *client) bool {
			return c.count(func(st *stanza.Element) bool { return st.Local == "presence" && st.Attr("type") == "" }) > 0
		}
		if joined(b) || joined(gone) {
			t.Error("somebody comes in while much waits")
		}
		busy.Store(false)
		wait(time.Second)
		if n := r.rooms.Counts().Participants; n != minPacedRoomSize+1 || !joined(b) {
			t.Errorf("%d are in when nothing waits any more, want %d", n, minPacedRoomSize+1)
		}
		busy.Store(true)
		late := join()
		wait(joinqueue.MaxDelay - time.Second)
		if joined(late) {
			t.Error("it did not wait")
		}
		wait(2 * time.Second)
		if !joined(late) {
			t.Errorf("it still waits after %v", joinqueue.MaxDelay)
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
