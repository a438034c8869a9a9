package conference

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestLateSpeaker: behind 60 muted microphones a speaker at another node is heard, and the muted ones do not all cross the link.
func TestLateSpeaker(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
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
		t.Logf("%d of 100 packets heard, %d subscriptions", heard, subscribed)
		if heard < 80 || subscribed > 51 {
			t.Error("want 80 packets at least and 51 subscriptions at most")
		}
	})
}
