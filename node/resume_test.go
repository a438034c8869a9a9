package node

import (
	"context"
	"strings"
	"testing"
	"time"
)

// resumeAt cuts a client's WebSocket and resumes at a node, as happens when DNS directs the client elsewhere.
func resumeAt(ctx context.Context, t *testing.T, g *client, at *Node) {
	t.Helper()
	g.Stream().Cut()
	if err := g.Stream().Resume(ctx, at.url()); err != nil {
		t.Fatalf("resume at another node: %v", err)
	}
}

// A client reconnects to a second node and then to a third. The session stays the same, no client sees it leave, messages sent meanwhile arrive
// once, and the bridge channel works. Media continues without a new DTLS handshake, first over the old ICE session and then over one with the new
// node.
func TestResumeAtAnotherNode(t *testing.T) { inSimulation(t, testResumeAtAnotherNode) }

func testResumeAtAnotherNode(ctx context.Context, t *testing.T, sim *simulation) {
	nodes := sim.startLinked(ctx, 3)
	a, b := sim.join(ctx, nodes[0], "a", 1000), sim.join(ctx, nodes[1], "b", 2000)
	a.publish(ctx, t)
	b.publish(ctx, t)
	eventually(ctx, t, "media before", a.received(2, 30))
	eventually(ctx, t, "media before", b.received(2, 30))
	jid, transport := a.JID(), a.Transport()

	for i, at := range []*Node{nodes[2], nodes[0], nodes[1]} {
		text := string(rune('k' + i))
		a.Stream().Cut()
		b.Chat("unread " + text)
		if err := b.Await(ctx, "own chat", hasChat("unread "+text)); err != nil {
			t.Fatal(err)
		}
		resumeAt(ctx, t, a, at)
		if err := a.Await(ctx, "the message sent meanwhile", hasChat("unread "+text)); err != nil {
			t.Fatal(err)
		}
		awaitMedia(ctx, t, "media at the new node", a, b)
		a.Chat("read " + text)
		if err := b.Await(ctx, "chat from the new node", hasChat("read "+text)); err != nil {
			t.Fatal(err)
		}
		eventually(ctx, t, "an ICE session at the new node", func() bool { return at.mover.AwaitingICERestart() == 0 })
		awaitMedia(ctx, t, "media over the new ICE session", a, b)
	}
	for _, g := range []*client{a, b} {
		g.stop()
		g.done.Wait()
		for ssrc, s := range g.recorder.streams() {
			t.Logf("%s, ssrc %d: %+v", g.Endpoint(), ssrc, s)
			if s.duplicates != 0 || s.jumps != 0 || s.resyncs != 0 {
				t.Errorf("%s, ssrc %d: %+v; want no duplicates, no jump and no resync", g.Endpoint(), ssrc, s)
			}
		}
		if err := g.Err(); err != nil {
			t.Error(err)
		}
		if s := g.State(); len(s.Occupants) != 3 || s.Ended != "" {
			t.Errorf("%s sees %v, session ended %q; want both and the focus", g.Endpoint(), s.Occupants, s.Ended)
		}
		for _, text := range []string{"unread k", "unread l", "unread m", "read k", "read l", "read m"} {
			if n := countChats(g, text); n != 1 {
				t.Errorf("%s read %q %d times", g.Endpoint(), text, n)
			}
		}
	}
	if a.JID() != jid || a.Transport() != transport {
		t.Error("the session has changed")
	}
	if s := nodes[2].resume.Stats(); s.Found != 1 || s.Given != 1 {
		t.Errorf("third node: %+v", s)
	}
}

// countAlive counts the node and the members whose heartbeats it has.
func (n *Node) countAlive() (count int) {
	members, _ := n.mesh.StandbyMembers()
	for _, m := range members {
		if m.Alive {
			count++
		}
	}
	return count
}

func countChats(g *client, text string) (n int) {
	for _, c := range g.State().Chats {
		if c.Body == text {
			n++
		}
	}
	return n
}

// A client's node is killed. A peer restores the session from its record, the room sees no leave, and audio and video resume with the same keys and
// without reusing a packet index.
func TestResumeAfterNodeFailure(t *testing.T) { inSimulation(t, testResumeAfterNodeFailure) }

func testResumeAfterNodeFailure(ctx context.Context, t *testing.T, sim *simulation) {
	nodes := sim.startLinked(ctx, 3)
	first, second := nodes[0], nodes[1]
	a := sim.join(ctx, nodes[2], "a", 1000)
	eventually(ctx, t, "its record", func() bool { return first.resume.Stats().Records+second.resume.Stats().Records == 1 })
	b := sim.join(ctx, first, "b", 2000)
	a.publish(ctx, t)
	b.publish(ctx, t)
	eventually(ctx, t, "media before", a.received(2, 30))
	eventually(ctx, t, "media before", b.received(2, 30))
	snapshotWait := 1500 * time.Millisecond // records are refreshed every second
	time.Sleep(snapshotWait)                // for a record that includes the media state
	a.Chat("before")
	if err := b.Await(ctx, "chat before", hasChat("before")); err != nil {
		t.Fatal(err)
	}
	time.Sleep(snapshotWait)
	jid, transport := a.JID(), a.Transport()

	sim.Machines[2].Kill()
	began := time.Now()
	a.Stream().Cut()
	time.Sleep(1500 * time.Millisecond) // until the client's first attempt
	resumeAt(ctx, t, a, second)
	resumed := time.Now()
	t.Logf("resumed %v after the failure", resumed.Sub(began))
	if err := a.ReopenChannel(ctx, strings.TrimSuffix(second.url(), "/xmpp-websocket")); err != nil {
		t.Error(err)
	}
	awaitMedia(ctx, t, "media at the new node", a, b)
	t.Logf("media %v after the resume", time.Since(resumed))
	a.Chat("after")
	if err := b.Await(ctx, "chat after", hasChat("after")); err != nil {
		t.Fatal(err)
	}
	b.Chat("answer")
	if err := a.Await(ctx, "the answer", hasChat("answer")); err != nil {
		t.Fatal(err)
	}
	time.Sleep(12 * time.Second) // the grace period for participants of the dead node
	for _, g := range []*client{a, b} {
		g.stop()
		g.done.Wait()
		for ssrc, s := range g.recorder.streams() {
			t.Logf("%s, ssrc %d: %+v", g.Endpoint(), ssrc, s)
		}
		if err := g.Err(); err != nil {
			t.Error(err)
		}
		if s := g.State(); len(s.Occupants) != 3 {
			t.Errorf("%s sees %v; want both and the focus", g.Endpoint(), s.Occupants)
		}
	}
	if a.JID() != jid {
		t.Error("the session has changed")
	}
	if s := a.State(); s.Ended != "" || a.Transport() != transport {
		t.Errorf("its media session was not kept: %q", s.Ended)
	}
	if n := a.Transport().DecryptFailures(); n != 0 {
		t.Errorf("%d packets could not be unprotected", n)
	}
}
