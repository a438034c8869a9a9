package exchange

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu"
)

// maxFrameWait bounds how long the first packets of a frame wait for the rest, as at the sender's node.
const maxFrameWait = 2 * time.Millisecond

// mediaSink takes the packets of one subscription. A link's goroutine calls it.
type mediaSink struct {
	*hop
	x       *Exchange
	media   *sfu.Remote
	arrived atomic.Bool

	partial atomic.Bool // the last packet has left a frame incomplete
	waiting atomic.Bool // for the rest of it
	timer   *time.Timer
}

func newMediaSink(x *Exchange, h *hop, media *sfu.Remote) *mediaSink {
	s := &mediaSink{hop: h, x: x, media: media}
	s.timer = time.AfterFunc(time.Hour, s.flush)
	s.timer.Stop()
	return s
}

// superseded reports whether a newer subscription delivers the source. What the older route sheds no longer matters
// then.
func (s *mediaSink) superseded() bool {
	hops := s.x.upstreams(s.source)
	return slices.ContainsFunc(hops[slices.Index(hops, s.hop)+1:], func(h *hop) bool { return h.delivering.Load() })
}

func (s *mediaSink) Packet(encoding int, packet []byte, arrived time.Time) {
	if len(packet) < 2 {
		return
	}
	defer s.x.room.Contain()
	s.delivering.Store(true)
	if 192 <= packet[1] && packet[1] <= 223 { // RTCP, by RFC 5761 section 4
		if !s.superseded() {
			s.media.RTCP(s.source, encoding, packet, arrived)
		}
		return
	}
	if !s.arrived.Load() && s.arrived.CompareAndSwap(false, true) {
		s.x.room.Post(func(time.Time) { s.started(arrived) })
	}
	more := s.media.BatchRTP(string(s.peer), s.source, encoding, packet, arrived)
	s.partial.Store(more)
	if !more && s.waiting.CompareAndSwap(true, false) {
		s.timer.Stop()
	}
}

// EndBatch starts the wait for the rest of a frame. Most frames arrive in one batch, and even a timer that is stopped
// at once wakes two threads.
func (s *mediaSink) EndBatch() {
	if s.partial.Load() && s.waiting.CompareAndSwap(false, true) {
		s.timer.Reset(maxFrameWait)
	}
}

// started runs on the loop after the first packet.
func (s *mediaSink) started(arrived time.Time) {
	s.x.subscriptions.OnFirstPacket(arrived, s.sub)
	if s.x.moved[s.source] {
		delete(s.x.moved, s.source)
		s.media.OriginChanged(s.source)
	}
}

// flush forwards a frame whose last packet is late or lost.
func (s *mediaSink) flush() {
	defer s.x.room.Contain()
	s.waiting.Store(false)
	s.media.Flush()
}
