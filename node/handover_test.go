package node

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/signaling/stream"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// testTimeout bounds every wait, generously enough for a loaded machine. A passing test does not wait for it.
const testTimeout = 2 * time.Minute

// startNode runs a node on loopback, with further flags, and returns it with the URL of its XMPP WebSocket.
func startNode(t *testing.T, flags ...string) (*Node, string) {
	t.Helper()
	addr := freeport.Get(t)
	return startUnnamedNode(t, append([]string{"--http", addr, "--node-url", "http://" + addr, "--turn", "off"}, flags...)...), "ws://" + addr + "/xmpp-websocket"
}

// startUnnamedNode runs a node on loopback without --node-url.
func startUnnamedNode(t *testing.T, flags ...string) *Node {
	t.Helper()
	flags = append([]string{"--mesh", "127.0.0.1:0", "--media", "127.0.0.1:0", "--admin", "off", "--data", t.TempDir()}, flags...)
	cfg, err := config.Load(flags, nil)
	if err != nil {
		t.Fatal(err)
	}
	n, err := start(member.Sockets{}, cfg, slog.New(slog.DiscardHandler), nearWraparound())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
		defer cancel()
		if err := n.Stop(ctx); err != nil {
			t.Error(err)
		}
	})
	return n
}

// nearWraparound returns distinct numbers whose lower half, the initial sequence number, is about to wrap.
func nearWraparound() func() uint32 {
	var n atomic.Uint32
	return func() uint32 { return n.Add(1)<<16 | 0xffc0 }
}

// rtpRecorder counts the packets that a client receives, by SSRC and sequence number.
type rtpRecorder struct {
	mu   sync.Mutex
	seen map[uint32]map[uint64]int // SSRC, extended sequence number
	ts   map[uint32]map[uint64]uint32
	last map[uint32]uint64

	lastArrival time.Time     // of any packet
	longestGap  time.Duration // since takeLongestGap
}

// takeLongestGap returns the longest time without any packet since the previous call.
func (e *rtpRecorder) takeLongestGap() time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	gap := e.longestGap
	e.longestGap = 0
	return gap
}

func newRTPRecorder() *rtpRecorder {
	return &rtpRecorder{seen: make(map[uint32]map[uint64]int), ts: make(map[uint32]map[uint64]uint32), last: make(map[uint32]uint64)}
}

func (e *rtpRecorder) record(h *rtp.Header, packet []byte, at time.Time) {
	if h.Padding && len(packet) == h.MarshalSize()+int(packet[len(packet)-1]) {
		return // padding only
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.lastArrival.IsZero() {
		e.longestGap = max(e.longestGap, at.Sub(e.lastArrival))
	}
	e.lastArrival = at
	last, known := e.last[h.SSRC]
	seq := uint64(h.SequenceNumber) | 1<<16
	if known {
		seq = last + uint64(int64(int16(h.SequenceNumber-uint16(last))))
	} else {
		e.seen[h.SSRC], e.ts[h.SSRC] = make(map[uint64]int), make(map[uint64]uint32)
	}
	e.seen[h.SSRC][seq]++
	e.ts[h.SSRC][seq] = h.Timestamp
	e.last[h.SSRC] = max(last, seq)
}

// streams returns the statistics of each SSRC.
func (e *rtpRecorder) streams() map[uint32]streamStats {
	e.mu.Lock()
	defer e.mu.Unlock()
	out := make(map[uint32]streamStats)
	for ssrc, seqs := range e.seen {
		var s streamStats
		first := ^uint64(0)
		for seq, n := range seqs {
			first = min(first, seq)
			s.received += n
			if n > 1 {
				s.duplicates++
			}
		}
		s.missing = int(e.last[ssrc]-first+1) - len(seqs)
		for seq, ts := range e.ts[ssrc] {
			switch next, ok := e.ts[ssrc][seq+1]; {
			case !ok || next == ts || next-ts == 960 || next-ts == 90000/load.FramesPerSecond:
			case next-ts >= 90000/2 && next-ts < 1<<31:
				s.resyncs++
			default:
				s.jumps++
			}
		}
		s.wrapped = first>>16 != e.last[ssrc]>>16
		out[ssrc] = s
	}
	return out
}

type streamStats struct {
	received, missing, duplicates int
	jumps                         int // timestamp jumps between consecutive packets: part of the source was skipped
	resyncs                       int // jumps of half a second or more, as when video resumes after an outage
	wrapped                       bool
}

// client is a participant that sends and receives media.
type client struct {
	*participant.Participant
	recorder  *rtpRecorder
	source    *load.Publisher
	transport *participant.Transport // on which it last published
	stop      context.CancelFunc
	done      sync.WaitGroup
}

func join(ctx context.Context, t *testing.T, url, name string, ssrc uint32, more ...func(*participant.Config)) *client {
	t.Helper()
	g := &client{recorder: newRTPRecorder(), source: load.NewPublisher(ssrc, ssrc+1, 65500)}
	cfg := participant.Config{
		URL: url, Domain: "localhost", Room: "moving", Name: name,
		SSRCs: participant.SSRCs{Audio: ssrc, Video: []uint32{ssrc + 1}, RTX: []uint32{ssrc + 2}},
		OnRTP: g.recorder.record,
	}
	for _, f := range more {
		f(&cfg)
	}
	p, err := participant.Join(ctx, cfg)
	if err != nil {
		t.Fatal(err)
	}
	g.Participant = p
	return g
}

func (g *client) publish(ctx context.Context, t *testing.T) {
	select {
	case <-g.Connected():
	case <-ctx.Done():
		t.Fatalf("connect: %v, %v", ctx.Err(), g.Err())
	}
	g.transport = g.Transport()
	ctx, g.stop = context.WithCancel(ctx)
	g.done.Go(func() { _ = load.Publish(ctx, g.source, g.transport, nil, func(time.Time) {}) })
}

// republish waits for the client's next media session and publishes over it.
func (g *client) republish(ctx context.Context, t *testing.T) {
	t.Helper()
	g.stop()
	g.done.Wait()
	eventually(ctx, t, "a new session", func() bool {
		next := g.Transport()
		return next != nil && next != g.transport
	})
	g.publish(ctx, t)
}

func (g *client) received(ssrcs int, each int) func() bool {
	return func() bool {
		n := 0
		for _, s := range g.recorder.streams() {
			if s.received >= each {
				n++
			}
		}
		return n >= ssrcs
	}
}

func eventually(ctx context.Context, t *testing.T, what string, ok func() bool) {
	t.Helper()
	ticker := time.NewTicker(10 * time.Millisecond)
	defer ticker.Stop()
	for !ok() {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			t.Fatalf("%s: %v", what, ctx.Err())
		}
	}
}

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
		if n := g.Transport().Unopened(); n != 0 {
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

func hasChat(body string) func(participant.State) bool {
	return func(s participant.State) bool {
		for _, c := range s.Chats {
			if c.Body == body {
				return true
			}
		}
		return false
	}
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
