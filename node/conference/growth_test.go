package conference

import (
	"os"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestMemoryIsBoundedUnderTurnover: a room that is never empty uses no more memory after many senders than after the
// first two hundred. ATOLL_PEOPLE sets their number.
func TestMemoryIsBoundedUnderTurnover(t *testing.T) {
	tier.Sim(t)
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
			here = append(here, cl)
			if len(here) > 1 {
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
			t.Logf("%d joins: %d KB", n, now>>10)
			if before == 0 {
				before = now
			}
			if now > before+before/10 {
				t.Errorf("%d KB after %d joins, %d KB after %d", now>>10, n, before>>10, first)
				break
			}
		}
	})
}

// leave closes the client's stream as closing the page does, and drops its transports from the rig.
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
	runtime.GC() // the second collection frees what pools hold
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
