package node

import (
	"context"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/handover/plan"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// A live participant moves between two nodes several times, and then the other one moves: the new node prepares an ICE session, the client restarts
// ICE, packets are tunnelled in both directions, and the participant is handed over. Both publish throughout. No packet is lost or duplicated in
// either direction, across the wraparound of every sequence number.
func TestMove(t *testing.T) { inSimulation(t, testMove) }

func testMove(ctx context.Context, t *testing.T, sim *simulation) {
	nodes := sim.startLinked(ctx, 2)
	first, second := nodes[0], nodes[1]
	a, b := sim.join(ctx, first, "a", 1000), sim.join(ctx, first, "b", 2000)
	a.publish(ctx, t)
	b.publish(ctx, t)
	eventually(ctx, t, "media before the move", a.received(2, 30))
	eventually(ctx, t, "media before the move", b.received(2, 30))

	for i, m := range []struct {
		who      *client
		from, to *Node
	}{{a, first, second}, {a, second, first}, {a, first, second}, {b, first, second}} {
		began := time.Now()
		outcome, err := m.from.mover.Move(ctx, "moving@conference.localhost", room.EndpointID(m.who.Endpoint()), m.to.name, plan.ICERestart)
		if err != nil || outcome != plan.Moved {
			t.Fatalf("move %d: outcome %d, %v", i, outcome, err)
		}
		t.Logf("move %d took %v", i, time.Since(began))
		if err := m.who.Follow(ctx, ""); err != nil {
			t.Fatal(err)
		}
		awaitMedia(ctx, t, "media after the move", a, b)
		text := string(rune('a' + i))
		a.Chat(text)
		if err := b.Await(ctx, "chat after the move", hasChat(text)); err != nil {
			t.Fatal(err)
		}
	}
	for _, g := range []*client{a, b} {
		g.stop()
		g.done.Wait()
	}
	for name, g := range map[string]*client{"a": a, "b": b} {
		streams := g.recorder.streams()
		if len(streams) != 2 {
			t.Errorf("%s received %d streams, want 2: %v", name, len(streams), streams)
		}
		for ssrc, s := range streams {
			t.Logf("%s, ssrc %d: %+v", name, ssrc, s)
			if s.missing != 0 || s.duplicates != 0 || s.jumps != 0 || s.resyncs != 0 || !s.wrapped {
				t.Errorf("%s, ssrc %d: %+v; want nothing missing, no duplicates, no jump, no resync, a wrap", name, ssrc, s)
			}
		}
		if err := g.Err(); err != nil {
			t.Error(err)
		}
		if s := g.State(); len(s.Occupants) != 3 || s.Ended != "" {
			t.Errorf("%s sees %v, session ended %q; want both and the focus", name, s.Occupants, s.Ended)
		}
	}
	if n := first.rooms.Counts().Participants; n != 0 {
		t.Errorf("%d participants are left at the first node", n)
	}
	a.Leave()
	if err := b.Await(ctx, "the other to leave", func(s participant.State) bool { return len(s.Occupants) == 2 }); err != nil {
		t.Error(err)
	}
	b.Leave()
}
