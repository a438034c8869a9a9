package conference

import (
	"os"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"
)

// TestRoomForgetsWhoLeft: a room that is never empty holds no more after many people, all of whom sent, than after the first two hundred.
// ATOLL_PEOPLE says how many come.
func TestMemoryIsBoundedUnderTurnover(t *testing.T) {
	const atOnce, first = 5, 200
	people := 600
	if s := os.Getenv("ATOLL_PEOPLE"); s != "" {
		people, _ = strconv.Atoi(s)
	}
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		var here []*client
		var before uint64
		for n := 1; n <= people; n++ {
			cl := c.nodes[n%2].client()
			cl.join()
			wait(300 * time.Millisecond)
			if here = append(here, cl); len(here) > 1 {
				talk(60*time.Millisecond, here...)
			}
			if len(here) == atOnce {
				here[0].leave()
				here = here[1:]
			}
			if n%first != 0 {
				continue
			}
			now := heap()
			t.Logf("%d came: %d KB", n, now>>10)
			if before == 0 {
				before = now
			}
			if now > before+before/10 {
				t.Errorf("%d KB after %d people, %d KB after %d", now>>10, n, before>>10, first)
				break
			}
		}
	})
}

// leave has the client go as somebody who closes the page, and the rig forget it.
func (c *client) leave() {
	r := c.rig
	r.router.Closed(c, true)
	wait(300 * time.Millisecond)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.transports = slices.DeleteFunc(r.transports, (*fakeTransport).isClosed)
}

// heap returns the bytes that are in use.
func heap() uint64 {
	runtime.GC()
	runtime.GC() // what pools hold goes with the second
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
