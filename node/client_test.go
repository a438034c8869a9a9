package node

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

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
	// A session may be replaced before it connects, as when its client declines SCTP.
	eventually(ctx, t, "connected media", func() bool {
		select {
		case <-g.Connected():
			return true
		default:
			return false
		}
	})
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

// awaitMedia waits until every stream of each client has delivered more packets.
func awaitMedia(ctx context.Context, t *testing.T, what string, clients ...*client) {
	t.Helper()
	for _, g := range clients {
		before := g.recorder.streams()
		eventually(ctx, t, g.Endpoint()+": "+what, func() bool {
			for ssrc, s := range g.recorder.streams() {
				if s.received < before[ssrc].received+50 {
					return false
				}
			}
			return true
		})
	}
}
