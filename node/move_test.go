package node

import (
	"context"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/handover/plan"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// A live participant moves between two nodes several times, and then the other one moves: the new node prepares an ICE session, the client restarts
// ICE, packets are tunnelled in both directions, and the participant is handed over. Both publish throughout. No packet is lost or duplicated in
// either direction, across the wraparound of every sequence number. The exception is what a link drops because it cannot send it within 40 ms,
// which happens on a loaded machine. Only such drops may make video resync on a keyframe.
func TestMove(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	first, second := startTwo(ctx, t)
	a, b := join(ctx, t, first.url(), "a", 1000), join(ctx, t, first.url(), "b", 2000)
	a.publish(ctx, t)
	b.publish(ctx, t)
	eventually(ctx, t, "media before the move", a.received(2, 30))
	eventually(ctx, t, "media before the move", b.received(2, 30))

	overflow := udpReceiveErrors(t)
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
	dropped := udpReceiveErrors(t) - overflow // by links that were too slow, and by sockets
	for _, n := range []*Node{first, second} {
		for _, l := range n.mesh.Links() {
			for _, class := range l.Dropped {
				dropped += int(class.Packets)
			}
		}
	}
	mayResync := dropped > 0
	if testing.Short() { // the race detector: the 128-packet buffers of ICE sessions overflow too
		dropped += 20
	}
	for name, g := range map[string]*client{"a": a, "b": b} {
		streams := g.recorder.streams()
		if len(streams) != 2 {
			t.Errorf("%s received %d streams, want 2: %v", name, len(streams), streams)
		}
		for ssrc, s := range streams {
			t.Logf("%s, ssrc %d: %+v", name, ssrc, s)
			if s.missing > dropped || s.duplicates != 0 || s.jumps != 0 || s.resyncs != 0 && !mayResync || !s.wrapped {
				t.Errorf("%s, ssrc %d: %+v; want nothing missing (except %d packets that links and sockets dropped), no duplicates, no jump, a wrap", name, ssrc, s, dropped)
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

// udpReceiveErrors returns how many datagrams the kernel has dropped because a socket buffer was full, on the whole machine.
func udpReceiveErrors(t *testing.T) int {
	t.Helper()
	counters, err := os.ReadFile("/proc/net/snmp")
	if err != nil {
		return 0 // not Linux
	}
	var rows [][]string
	for line := range strings.Lines(string(counters)) {
		if fields := strings.Fields(line); len(fields) > 0 && fields[0] == "Udp:" {
			rows = append(rows, fields)
		}
	}
	if len(rows) != 2 {
		t.Fatalf("/proc/net/snmp has %d rows of UDP", len(rows))
	}
	n, err := strconv.Atoi(rows[1][slices.Index(rows[0], "RcvbufErrors")])
	if err != nil {
		t.Fatal(err)
	}
	return n
}
