package conference

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// history returns the bodies of the delayed messages, in the order of their arrival.
func (c *client) history() (all []string) {
	c.count(func(st *stanza.Element) bool {
		if b := st.Child("jabber:client", "body"); b != nil && st.Child("urn:xmpp:delay", "delay") != nil {
			all = append(all, b.Text)
		}
		return false
	})
	return all
}

// TestHistory: a joining client gets the last twenty messages, including those of occupants who have left, whether or
// not its node has held the room before.
func TestHistory(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		a, b := c.at(0), c.at(1)
		wait(2 * time.Second)
		var said []string
		for i := range 22 {
			text := fmt.Sprintf("line %d", i)
			said = append(said, text)
			[]*client{a, b}[i%2].chat(text)
			wait(200 * time.Millisecond)
		}
		b.rig.router.Closed(b, true)
		wait(time.Second)
		for _, node := range []int{0, 1, 2} {
			if got := c.at(node).history(); !slices.Equal(got, said[2:]) {
				t.Errorf("at node %d: %q", node, got)
			}
		}
		if got := a.history(); len(got) > 0 {
			t.Errorf("a client that never left got history: %q", got)
		}
	})
}
