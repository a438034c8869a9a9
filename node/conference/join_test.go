package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// TestFirstJoinAtANodeSeesTheExistingRoom: the client is never made moderator, and gets the others' presence before its
// own.
func TestFirstJoinAtANodeSeesTheExistingRoom(t *testing.T) {
	inCluster(t, 20, 3, func(t *testing.T, c *cluster) {
		a := c.at(0)
		wait(3 * time.Second)
		b := c.at(1)
		wait(5 * time.Second)
		if n := b.count(func(st *stanza.Element) bool {
			x := st.Child("http://jabber.org/protocol/muc#user", "x")
			return st.Attr("from") == testRoom+"/"+string(b.id) && x != nil && x.Child("http://jabber.org/protocol/muc#user", "item").Attr("role") == "moderator"
		}); n != 0 {
			t.Errorf("the joining client got the moderator role in %d presences", n)
		}
		first := ""
		b.count(func(st *stanza.Element) bool {
			if from := st.Attr("from"); first == "" && st.Local == "presence" && from != testFocus {
				first = from
			}
			return false
		})
		if first != testRoom+"/"+string(a.id) {
			t.Errorf("its first presence is from %s", first)
		}
	})
}
