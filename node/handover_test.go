package node

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/signaling/stream"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// Two live participants move from one node's edge, streams and rooms to another's. Their whole state passes through the encoding. Their ICE
// sessions stay at the first node and tunnel SRTP to the second. No packet is lost in either direction, across the wraparound of every sequence
// number, and chat continues.
func TestHandover(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	first, url1 := startNode(t)
	second, url2 := startNode(t)
	a, b := join(ctx, t, url1, "a", 1000), join(ctx, t, url1, "b", 2000)
	a.publish(ctx, t)
	b.publish(ctx, t)
	eventually(ctx, t, "media before the move", a.received(2, 30))
	eventually(ctx, t, "media before the move", b.received(2, 30))
	a.Chat("before")
	if err := b.Await(ctx, "chat before the move", hasChat("before")); err != nil {
		t.Fatal(err)
	}

	closePipes := move(ctx, t, first, second, a, b)
	defer closePipes()
	for _, g := range []*client{a, b} {
		g.Stream().Cut() // the old node has cut the socket already; the client notices
		if err := g.Stream().Resume(ctx, url2); err != nil {
			t.Fatalf("resume at the second node: %v", err)
		}
	}
	a.Chat("after")
	if err := b.Await(ctx, "chat after the move", hasChat("after")); err != nil {
		t.Fatal(err)
	}

	before := b.recorder.streams()
	for ssrc, s := range before {
		eventually(ctx, t, "media after the move", func() bool { return b.recorder.streams()[ssrc].received > s.received+100 })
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
			if s.missing != 0 || s.duplicates != 0 || !s.wrapped {
				t.Errorf("%s, ssrc %d: %+v; want nothing missing, no duplicates, a wrap", name, ssrc, s)
			}
		}
		if n := g.Transport().DecryptFailures(); n != 0 {
			t.Errorf("%s could not unprotect %d packets", name, n)
		}
		if err := g.Err(); err != nil {
			t.Error(err)
		}
		if occupants := g.State().Occupants; len(occupants) != 3 {
			t.Errorf("%s sees %v, want both and the focus", name, occupants)
		}
	}
	a.Leave()
	if err := b.Await(ctx, "the other to leave", func(s participant.State) bool { return len(s.Occupants) == 2 }); err != nil {
		t.Error(err)
	}
	b.Leave()
}

// A client resumes at the new node after its stream has arrived but before the room has adopted it. The resumption waits, and the client's first
// message is delivered.
func TestResumeBeforeAdoption(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	first, url1 := startNode(t)
	second, url2 := startNode(t)
	a, b := join(ctx, t, url1, "a", 1000), join(ctx, t, url1, "b", 2000)
	for _, g := range []*client{a, b} {
		g.publish(ctx, t)
	}
	for _, g := range []*client{a, b} {
		eventually(ctx, t, "media before the move", g.received(2, 1))
	}
	for _, g := range []*client{a, b} {
		g.stop()
		g.done.Wait()
	}
	closePipes := moveWith(ctx, t, first, second, func(s *stream.Session) {
		if s.JID() != a.JID() {
			return
		}
		a.Stream().Cut()
		resumed := make(chan error, 1)
		go func() {
			resumed <- a.Stream().Resume(ctx, url2)
			a.Chat("first message")
		}()
		select { // the resumption must still be pending
		case err := <-resumed:
			t.Errorf("resumed before the adoption: %v", err)
		case <-time.After(200 * time.Millisecond):
		}
	}, a, b)
	defer closePipes()
	b.Stream().Cut()
	if err := b.Stream().Resume(ctx, url2); err != nil {
		t.Fatal(err)
	}
	if err := b.Await(ctx, "the first message", hasChat("first message")); err != nil {
		t.Error(err)
	}
	for _, who := range second.rooms.Participants(ctx) {
		if who.Suspended {
			t.Errorf("%s is still suspended", who.Endpoint)
		}
	}
	a.Leave()
	b.Leave()
}

// move hands clients over from one node to another, and returns a function that closes the ICE sessions left at the first.
func move(ctx context.Context, t *testing.T, from, to *Node, clients ...*client) func() {
	t.Helper()
	return moveWith(ctx, t, from, to, func(*stream.Session) {}, clients...)
}

// moveWith is move with a callback that runs after a stream has arrived and before the room adopts it.
func moveWith(ctx context.Context, t *testing.T, from, to *Node, between func(*stream.Session), clients ...*client) func() {
	t.Helper()
	const jid = "moving@conference.localhost"
	var endpoints []room.EndpointID
	for _, g := range clients {
		endpoints = append(endpoints, room.EndpointID(g.Endpoint()))
	}
	released, err := from.rooms.Release(ctx, jid, endpoints)
	if err != nil {
		t.Fatal(err)
	}
	var arrivals []conference.Arrival
	transports := make([]*edge.Transport, len(released))
	for i, r := range released {
		value, err := session.Decode(session.Encode(r.Participant))
		if err != nil {
			t.Fatal(err)
		}
		r.Participant.Wipe()
		s, err := to.streams.Arrive(value.Stream, false)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Settle()
		between(s)
		arrivals = append(arrivals, conference.Arrival{Participant: value, Session: s, Open: func(r conference.TransportReceiver) (conference.Transport, error) {
			transport, err := to.edge.Import(value.Media, r)
			if err != nil {
				return nil, fmt.Errorf("import transport: %w", err)
			}
			transports[i] = transport
			return transport, nil
		}})
	}
	if err := to.rooms.Adopt(ctx, jid, arrivals); err != nil {
		t.Fatal(err)
	}
	var sessions []*edge.ICESession
	for i, r := range released {
		ice := r.Transport.(*edge.Transport).ICESession()
		transports[i].SetPipe(ice)
		sessions = append(sessions, ice)
	}
	for i, ice := range sessions {
		ice.Redirect(func(packet []byte) { transports[i].Deliver(packet) })
	}
	return func() {
		for _, p := range sessions {
			p.Close()
		}
	}
}
