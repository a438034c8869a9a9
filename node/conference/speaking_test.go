package conference

import (
	"context"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// oldPeers is a mesh that reports wire version 4 for all other nodes.
type oldPeers struct{ Mesh }

func (oldPeers) PeerVersion(identity.Name) int { return 4 }

// TestLateSpeaker: behind 60 muted microphones a speaker at another node is heard, and the muted ones do not all cross the link.
func TestLateSpeaker(t *testing.T) {
	tier.Sim(t)
	for _, old := range []bool{false, true} {
		inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
			for _, n := range c.nodes {
				if old {
					_ = n.rooms.Close(context.Background())
					n.rig = newRig(t, string(n.mesh.Name()), oldPeers{n.mesh}, n.mesh.Datagrams())
				}
			}
			listener := c.at(0)
			for range 60 {
				muted := c.nodes[1].client()
				muted.join()
				wait(100 * time.Millisecond)
				muted.send(`<presence to="` + testRoom + `/` + string(muted.id) + `" xmlns="jabber:client"><SourceInfo>{&quot;` +
					string(muted.id) + `-a0&quot;:{&quot;muted&quot;:true}}</SourceInfo></presence>`)
			}
			late := &browser{client: c.at(1), level: 100}
			wait(6 * time.Second)
			ear := &browser{client: listener}
			late.connect()
			ear.connect()
			for range 100 {
				late.sendAudio()
				wait(20 * time.Millisecond)
			}
			heard := ear.tallies()[0].packets[audioLayer]
			subscribed, _ := c.nodes[0].mesh.Subscriptions()
			t.Logf("old nodes %v: %d of 100 packets heard, %d subscriptions", old, heard, subscribed)
			if heard < 80 || subscribed > 51 {
				t.Error("want 80 packets at least and 51 subscriptions at most")
			}
		})
	}
}
