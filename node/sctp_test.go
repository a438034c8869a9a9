package node

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// channelLog keeps what a client receives on its bridge channels.
type channelLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *channelLog) attach(c *participant.Config) {
	c.OnBridge = func(raw []byte) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.text.Write(raw)
	}
}

func (l *channelLog) has(n int, text string) func() bool {
	return func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return strings.Count(l.text.String(), text) >= n
	}
}

// A client without a WebSocket for its bridge channel meets one at another node. Its node is drained, and it then reconnects to the other's node.
// Only the first node prefers SCTP. Each move gives it a new transport, with new keys, and a channel that works.
func TestSCTPChannelAcrossMoves(t *testing.T) { inSimulation(t, testSCTPChannelAcrossMoves) }

func testSCTPChannelAcrossMoves(ctx context.Context, t *testing.T, sim *simulation) {
	first := sim.Add("--client", `{"bridgeChannel": {"preferSctp": true}}`).Start().Node
	second := sim.Add("--join", first.mesh.Addr().String()).Start().Node
	awaitLinked(ctx, t, first, second)
	var ofA, ofB channelLog
	a := sim.join(ctx, first, "a", 1000, ofA.attach, func(c *participant.Config) { c.NoWebSocket = true })
	b := sim.join(ctx, second, "b", 2000, ofB.attach)
	a.publish(ctx, t)
	b.publish(ctx, t)

	works := func(session int) {
		t.Helper()
		eventually(ctx, t, "a new channel", ofA.has(session, "ServerHello"))
		eventually(ctx, t, "its sources", func() bool { return len(a.State().Maps) >= 2 })
		for _, way := range []struct {
			from *client
			to   *channelLog
		}{{a, &ofB}, {b, &ofA}} {
			text := fmt.Sprint("session ", session)
			// A message that crosses the move between nodes may be lost.
			eventually(ctx, t, "an endpoint message", func() bool {
				if err := way.from.Bridge(map[string]any{"colibriClass": "EndpointMessage", "to": "", "msgPayload": map[string]any{"text": text}}); err != nil {
					t.Fatal(err)
				}
				return way.to.has(1, text)()
			})
		}
		for _, g := range []*client{a, b} {
			before := g.recorder.streams()
			eventually(ctx, t, "media", func() bool {
				for ssrc, s := range g.recorder.streams() {
					if s.received > before[ssrc].received+5 {
						return true
					}
				}
				return false
			})
		}
	}
	works(1)

	followed := make(chan error, 1)
	go func() { followed <- a.Follow(ctx, second.url()) }()
	if result := first.Drain(ctx); result.Moved != 0 || result.Left != 0 {
		t.Errorf("drained %+v, want a new session", result)
	}
	if err := <-followed; err != nil {
		t.Fatal(err)
	}
	a.republish(ctx, t)
	works(2)

	third := sim.Add("--join", second.mesh.Addr().String()).Start().Node
	awaitLinked(ctx, t, second, third)
	resumeAt(ctx, t, a, third)
	a.republish(ctx, t)
	works(3)

	for _, g := range []*client{a, b} {
		g.stop()
		g.done.Wait()
		if s := g.State(); len(s.Occupants) != 3 {
			t.Errorf("%s sees %v, want both and the focus", g.Endpoint(), s.Occupants)
		}
	}
	if b.Transport() != b.transport {
		t.Error("the client on the WebSocket got a new session")
	}
}
