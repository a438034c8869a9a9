package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// A node that has not yet heard of a demotion passes on the requests of a former moderator.
func TestRemoteMuteNeedsAModerator(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		host, guest, target := c.at(0), c.at(0), c.at(1)
		wait(3 * time.Second)
		mutesAfter := func(actor *client) int {
			c.nodes[0].mesh.Send(c.nodes[1].mesh.Name(), wire.MuteRequest{Room: testRoom, Actor: actor.id, Target: target.id, Kind: room.Audio})
			wait(time.Second)
			return target.count(func(st *stanza.Element) bool { return st.Child("*", "mute") != nil })
		}
		if mutesAfter(guest) != 0 {
			t.Error("a guest muted a participant at another node")
		}
		if n := mutesAfter(host); n != 1 {
			t.Errorf("the moderator's request arrived %d times", n)
		}
	})
}
