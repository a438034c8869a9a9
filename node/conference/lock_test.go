package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// TestPasswordAppliesAtANewNode: a client that joins at a node that does not hold the room is asked for the password
// that was set elsewhere, before it sees any presence.
func TestPasswordAppliesAtANewNode(t *testing.T) {
	inCluster(t, 11, 3, func(t *testing.T, c *cluster) {
		a := c.at(0)
		wait(3 * time.Second)
		a.lock("secret")
		wait(3 * time.Second)
		for i := 1; i < 3; i++ {
			late := c.at(i)
			wait(2 * time.Second)
			if n := late.count(func(st *stanza.Element) bool { return st.Local == "presence" && st.Attr("type") != "error" }); n != 0 {
				t.Errorf("node %d: %d presences reached a client without the password", i, n)
			}
		}
	})
}
