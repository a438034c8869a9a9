package node

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/handover"
)

// inspectingMover records the participants that peers hand to a mover.
type inspectingMover struct {
	*handover.Mover
	mu    sync.Mutex
	taken []session.Participant
}

func (c *inspectingMover) Moved(from identity.Name, f wire.Frame) {
	if take, ok := f.(wire.Transfer); ok {
		if v, err := session.Decode(take.Value); err == nil {
			c.mu.Lock()
			c.taken = append(c.taken, *v)
			c.mu.Unlock()
		}
	}
	c.Mover.Moved(from, f)
}

// With --handover off no keys leave a node. A client that tries to resume at a peer gets item-not-found, and its session stays where it was. A
// drain invites every participant to a new session at the peer, including one whose WebSocket is lost.
func TestHandoverOff(t *testing.T) { inSimulation(t, testHandoverOff) }

func testHandoverOff(ctx context.Context, t *testing.T, sim *simulation) {
	nodes := sim.startLinked(ctx, 2, "--handover", "off")
	first, second := nodes[0], nodes[1]
	inspector := &inspectingMover{Mover: second.mover}
	second.mesh.SetMover(inspector)

	a, b := sim.join(ctx, first, "a", 1000), sim.join(ctx, first, "b", 2000)
	for _, g := range []*client{a, b} {
		g.publish(ctx, t)
	}
	for _, g := range []*client{a, b} {
		eventually(ctx, t, "media", g.received(2, 30))
	}
	a.Stream().Cut()
	if err := a.Stream().Resume(ctx, second.url()); err == nil || !strings.Contains(err.Error(), "item-not-found") {
		t.Errorf("resume at another node: %v, want item-not-found", err)
	}
	if err := a.Stream().Resume(ctx, first.url()); err != nil {
		t.Fatalf("resume where the session is: %v", err)
	}
	awaitMedia(ctx, t, "media after resuming at the first node", a, b)

	b.Stream().Cut()
	eventually(ctx, t, "a lost socket", func() bool {
		return slices.ContainsFunc(first.rooms.Participants(ctx), func(w conference.ParticipantStatus) bool { return w.Suspended })
	})
	followed := make(chan error, 1)
	go func() { followed <- a.Follow(ctx, second.url()) }()
	if result := first.Drain(ctx); result.Moved != 0 || result.Invited != 1 || result.Without != 1 || result.Left != 0 {
		t.Errorf("drained %+v, want one re-invited, and the suspended one moved without media", result)
	}
	if err := <-followed; err != nil {
		t.Error(err)
	}
	if err := b.Stream().Resume(ctx, second.url()); err != nil {
		t.Errorf("resume where the drained session went: %v", err)
	}
	for _, g := range []*client{a, b} {
		g.republish(ctx, t)
	}
	a.Chat("here")
	if err := b.Await(ctx, "chat", hasChat("here")); err != nil {
		t.Error(err)
	}
	inspector.mu.Lock()
	defer inspector.mu.Unlock()
	if len(inspector.taken) != 2 {
		t.Errorf("%d participants arrived, want 2", len(inspector.taken))
	}
	for _, v := range inspector.taken {
		if m := v.Media; len(m.LocalKey)+len(m.RemoteKey)+len(m.LocalSalt)+len(m.RemoteSalt)+len(m.DTLS) != 0 {
			t.Errorf("%s arrived with keys", v.Endpoint)
		}
	}
	for _, g := range []*client{a, b} {
		g.stop()
		g.done.Wait()
		g.Leave()
	}
}
