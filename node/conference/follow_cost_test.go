package conference

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"
)

// TestStandbyMemory measures the heap of holder and standby together, with a presence of 1 KB and three video encodings.
func TestStandbyMemory(t *testing.T) {
	if underRace {
		t.Skip("the race detector changes the sizes")
	}
	const participants = 60
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	for size, limit := range map[int]int{2: 7500, 30: 4500} {
		inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
			var all []*client
			for i := range participants {
				x := c.nodes[0].client()
				x.otherRoom, x.threeLayers = fmt.Sprintf("r%d@conference.example.org", i/size), true
				x.join()
				all = append(all, x)
			}
			wait(time.Second)
			for _, x := range all {
				x.send(`<presence to="` + testRoom + `/` + string(x.id) + `" xmlns="jabber:client"><status>` + strings.Repeat("x", 1000) + `</status></presence>`)
			}
			standBy := func(on bool) {
				for _, x := range all {
					c.nodes[1].rooms.StandBy(x.otherRoom, x.id, on)
				}
				wait(2 * time.Second)
			}
			standBy(true) // the link's buffers grow once
			standBy(false)
			before := heap()
			standBy(true)
			each := (heap() - before) / participants
			t.Logf("rooms of %d: %d bytes per participant", size, each)
			if each > limit {
				t.Errorf("rooms of %d: %d bytes per participant, want at most %d", size, each, limit)
			}
		})
	}
}
