package node

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// A client requests an ICE restart, as Jitsi's clients do. Its session and keys continue over a new ICE session with the same node. A client that
// ignores the offer keeps its ICE session.
func TestICERestartInPlace(t *testing.T) { inSimulation(t, testICERestartInPlace) }

func testICERestartInPlace(ctx context.Context, t *testing.T, sim *simulation) {
	node := sim.startLinked(ctx, 2)[0]
	offered := make(chan struct{}, 9)
	watch := func(c *participant.Config) {
		c.OnRaw = func(sent bool, raw []byte) {
			if !sent && strings.Contains(string(raw), "ice-generation") {
				offered <- struct{}{}
			}
		}
	}
	a := sim.join(ctx, node, "a", 1000, watch)
	b := sim.join(ctx, node, "b", 2000, watch, func(c *participant.Config) { c.NoICERestart = true })
	all := []*client{a, b}
	ufrag := func(g *client) string {
		transport, _, err := node.rooms.Media(ctx, g.RoomJID(), room.EndpointID(g.Endpoint()))
		if err != nil {
			t.Fatal(err)
		}
		return transport.(*edge.Transport).LocalCredentials().Ufrag
	}
	for _, g := range all {
		g.publish(ctx, t)
	}
	for _, g := range all {
		eventually(ctx, t, "media before", g.received(2, 30))
		g.recorder.takeLongestGap()
	}
	before := [2]string{ufrag(a), ufrag(b)}
	a.RequestICERestart()
	b.RequestICERestart()
	for range all {
		select {
		case <-offered:
		case <-ctx.Done():
			t.Fatal("no transport was offered")
		}
	}
	eventually(ctx, t, "a new ICE session", func() bool { return ufrag(a) != before[0] })
	for range 3 { // until the old ICE session is closed
		awaitMedia(ctx, t, "media after", a, b)
	}
	for _, g := range all {
		if gap := g.recorder.takeLongestGap(); gap > 100*time.Millisecond {
			t.Errorf("no packet for %v", gap)
		}
		if s := g.State(); s.Ended != "" {
			t.Errorf("the session has ended: %q", s.Ended)
		}
		g.stop()
		g.done.Wait()
	}
	if ufrag(b) != before[1] {
		t.Error("the client that ignored the offer has a new ICE session")
	}
	a.Leave()
	b.Leave()
}
