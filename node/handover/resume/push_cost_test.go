package resume

import (
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
)

// A tenth of the room is at the holder, and every record changes every second. The bytes are those of holder and
// standby together.
func TestBytesPerRecordDoNotGrowWithTheRoom(t *testing.T) {
	bytesPerRecord := func(occupants int) (allocated uint64) {
		inCluster(t, 2, func(t *testing.T, c *cluster) {
			holder, backup := c.nodes[0], c.nodes[1]
			var jids, tokens []string
			for i := range occupants / 10 {
				jid, token := holder.session(i, meeting)
				jids, tokens = append(jids, jid), append(tokens, token)
			}
			c.mu.Lock()
			for i := range occupants {
				holder.occupants = append(holder.occupants, room.EndpointID(fmt.Sprintf("%08x", i)))
			}
			c.mu.Unlock()
			wait(5500 * time.Millisecond) // the first, full records take several rounds

			const rounds = 3
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			for range rounds {
				for _, jid := range jids {
					holder.streams.Session(jid).Send([]byte(`<message/>`))
				}
				wait(time.Second)
			}
			runtime.ReadMemStats(&after)
			allocated = (after.TotalAlloc - before.TotalAlloc) / uint64(rounds*len(jids))

			token, _ := session.ParseToken(tokens[0])
			backup.service.mu.Lock()
			defer backup.service.mu.Unlock()
			kept, err := session.Decode(backup.service.store.Peek(token))
			if err != nil || len(kept.Stream.Unacked) != rounds || !slices.Equal(kept.Occupancy.Others, holder.occupants) {
				t.Errorf("the standby's record is not the current one: %v", err)
			}
		})
		return allocated
	}
	small, large := bytesPerRecord(200), bytesPerRecord(2000)
	t.Logf("%d bytes per record among 200 people, %d among 2000", small, large)
	if large > small*3/2 {
		t.Error("the cost of a record grows with the room")
	}
}
