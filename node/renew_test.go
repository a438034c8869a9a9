package node

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestICERestartInPlace restarts ICE for a client that asks for it, as Jitsi's do: its session and its keys go on, over another path to the
// same node. One that does not follow stays where it is.
func TestICERestartInPlace(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	node, _ := startTwo(ctx, t)
	told := make(chan struct{}, 9)
	watch := func(c *participant.Config) {
		c.OnRaw = func(sent bool, raw []byte) {
			if !sent && strings.Contains(string(raw), "ice-generation") {
				told <- struct{}{}
			}
		}
	}
	a := join(ctx, t, node.url(), "a", 1000, watch)
	b := join(ctx, t, node.url(), "b", 2000, watch, func(c *participant.Config) { c.Old = true })
	all := []*guest{a, b}
	ufrag := func(g *guest) string {
		leg, _, err := node.rooms.Media(ctx, g.RoomJID(), room.EndpointID(g.Endpoint()))
		if err != nil {
			t.Fatal(err)
		}
		return leg.(*edge.Transport).LocalCredentials().Ufrag
	}
	for _, g := range all {
		g.talk(ctx, t)
	}
	for _, g := range all {
		eventually(ctx, t, "media before", g.received(2, 30))
		g.ear.silence()
	}
	before := [2]string{ufrag(a), ufrag(b)}
	a.Renew()
	b.Renew()
	for range all {
		select {
		case <-told:
		case <-ctx.Done():
			t.Fatal("no transport was offered")
		}
	}
	eventually(ctx, t, "another path", func() bool { return ufrag(a) != before[0] })
	for range 3 { // until the old path is closed
		flows(ctx, t, "media after", a, b)
	}
	for _, g := range all {
		if gap := g.ear.silence(); gap > time.Second && tier.Long() {
			t.Errorf("without a packet for %v", gap)
		}
		if s := g.State(); s.Ended != "" {
			t.Errorf("the session has ended: %q", s.Ended)
		}
		g.stop()
		g.done.Wait()
	}
	if ufrag(b) != before[1] {
		t.Error("who does not follow has another path")
	}
	a.Leave()
	b.Leave()
}
