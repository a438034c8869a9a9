package conference

import (
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestOldUpstreamCannotSuspendVideo: a shed notice arrives by the old route after those of the new one.
func TestOldUpstreamCannotSuspendVideo(t *testing.T) {
	tier.Sim(t)
	inWAN(t, []string{"eu", "au", "us"}, func(t *testing.T, w *wan) {
		m := w.nodes[1].watchSubscriptions()
		w.meet(1, 2)
		camera := room.SourceName(w.sender.id + "-v0")
		var old uint32
		for sub, source := range m.subscriptions() {
			if source == camera {
				old = sub
			}
		}
		w.impair(2, 1, simnet.Link{Delay: -80 * time.Millisecond})
		for end := time.Now().Add(10 * time.Second); len(w.path(1)) == 2 && time.Now().Before(end); {
			w.send()
		}
		w.wantPath(0, 2, 1)
		w.play(150 * time.Millisecond)
		w.nodes[0].mesh.Datagrams().SendMedia(w.nodes[1].key.Name(), old, 0, link.Audio, packet.ShedNotice{Sender: 1, Layers: 0b111}.Append(nil))
		w.play(time.Second)
		var forwarded []room.SourceName
		w.nodes[1].onLoop(func(c *Conference) {
			for _, e := range c.SFU.Describe(w.viewers[0].id) {
				if f, ok := e.(sfu.Forwarded); ok {
					forwarded = f.Sources
				}
			}
		})
		if !slices.Contains(forwarded, camera) {
			t.Errorf("the viewer is told that it gets %v, want %s", forwarded, camera)
		}
	})
}
