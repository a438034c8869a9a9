package counter

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/prefetch"
)

// Reasons why a packet is rejected.
var (
	// ErrIndexUsed means that the index was used before, or is older than the replay window.
	ErrIndexUsed = errors.New("packet index was used before")
	// ErrFull means that the limit on SSRCs is reached.
	ErrFull = errors.New("too many synchronization sources")
	// ErrExhausted means that the index space of an SSRC is used up, so the keys must no longer be used for it.
	ErrExhausted = errors.New("packet indices are exhausted")
)

// inlineStreams is how many streams are listed inside an RTP rather than in its map.
const inlineStreams = 16

// RTP holds the replay windows of one direction of an SRTP session. The first streams, which are the busy ones, are
// found without a map.
type RTP struct {
	cachedSSRC   uint32 // the last lookup: packets of a stream come in bursts
	cachedWindow *stream
	count        int // used entries of ssrcs and windows
	limit        int
	overflow     map[uint32]*stream
	ssrcs        [inlineStreams]uint32
	windows      [inlineStreams]*stream
	ceiling      Ceiling
}

// stream is the window of one SSRC, with its ceiling at hand.
type stream struct {
	ceiling uint64
	ReplayWindow
}

// NewRTP returns counters for at most limit SSRCs.
func NewRTP(limit int) *RTP { return &RTP{limit: limit} }

// find returns the window of a stream, or nil if the stream is unknown.
func (t *RTP) find(ssrc uint32) *stream {
	if t.cachedWindow == nil || t.cachedSSRC != ssrc {
		t.cachedSSRC, t.cachedWindow = ssrc, t.lookup(ssrc)
	}
	return t.cachedWindow
}

func (t *RTP) lookup(ssrc uint32) *stream {
	for i := range t.count {
		if t.ssrcs[i] == ssrc {
			return t.windows[i]
		}
	}
	return t.overflow[ssrc]
}

// streams yields all streams, in no particular order.
func (t *RTP) streams(yield func(uint32, *stream) bool) {
	for i := range t.count {
		if !yield(t.ssrcs[i], t.windows[i]) {
			return
		}
	}
	maps.All(t.overflow)(yield)
}

func (t *RTP) size() int { return t.count + len(t.overflow) }

// add creates the window of an unknown stream.
func (t *RTP) add(ssrc uint32) *stream {
	w := &stream{ceiling: t.ceiling.of(ssrc)}
	if t.count < inlineStreams {
		t.ssrcs[t.count], t.windows[t.count] = ssrc, w
		t.count++
		return w
	}
	if t.overflow == nil {
		t.overflow = make(map[uint32]*stream)
	}
	t.overflow[ssrc] = w
	return w
}

// Packet is the position of one packet in its stream, passed from [RTP.Check] to [RTP.Accept].
type Packet struct {
	SSRC  uint32
	Index uint64

	window *stream
}

// ROC returns the rollover counter of the packet.
func (p Packet) ROC() uint32 { return uint32(p.Index >> 16) }

// Known reports whether the stream has had a packet before.
func (p Packet) Known() bool { return p.window != nil }

// Check estimates the index of a packet and returns an error if it must not be used. It changes nothing, because an
// unauthenticated packet must leave no trace.
func (t *RTP) Check(ssrc uint32, seq uint16) (Packet, error) {
	w := t.find(ssrc)
	if w == nil {
		if t.size() >= t.limit {
			return Packet{}, ErrFull
		}
		return Packet{SSRC: ssrc, Index: uint64(seq)}, nil
	}
	index := w.Index(seq)
	if index > maxIndex {
		return Packet{}, ErrExhausted
	}
	if !w.Unused(index) {
		return Packet{}, ErrIndexUsed
	}
	return Packet{SSRC: ssrc, Index: index, window: w}, nil
}

// Accept marks the index of a checked packet as used.
func (t *RTP) Accept(p Packet) {
	if p.window == nil {
		p.window = t.find(p.SSRC)
		if p.window == nil {
			p.window = t.add(p.SSRC)
		}
	}
	p.window.MarkUsed(p.Index)
}

// Reserve marks the index of an outgoing packet as used and returns it. It fails with [session.ErrCeiling] at the stream's ceiling. That index
// is used all the same, so that the next record raises the ceiling above a gap in the sequence numbers.
func (t *RTP) Reserve(ssrc uint32, seq uint16) (uint64, error) {
	p, err := t.Check(ssrc, seq)
	if err != nil {
		return 0, err
	}
	s := p.window
	if s == nil {
		s = t.add(ssrc)
	}
	s.MarkUsed(p.Index)
	if p.Index >= s.ceiling {
		return 0, session.ErrCeiling
	}
	return p.Index, nil
}

// Restore sets the window of a stream, as exported by another node.
func (t *RTP) Restore(ssrc uint32, w ReplayWindow) error {
	to := t.find(ssrc)
	if to == nil {
		if t.size() >= t.limit {
			return fmt.Errorf("restore the RTP counter of ssrc %d: %w", ssrc, ErrFull)
		}
		to = t.add(ssrc)
	}
	to.ReplayWindow = w
	return nil
}

// Highest returns the highest index of an SSRC, if it has used any.
func (t *RTP) Highest(ssrc uint32) (index uint64, ok bool) {
	if w := t.find(ssrc); w != nil && w.Started() {
		return w.Highest, true
	}
	return 0, false
}

// All yields the window of every stream, in ascending SSRC order.
func (t *RTP) All() iter.Seq2[uint32, ReplayWindow] {
	return func(yield func(uint32, ReplayWindow) bool) {
		all := append(slices.Collect(maps.Keys(t.overflow)), t.ssrcs[:t.count]...)
		slices.Sort(all)
		for _, ssrc := range all {
			if !yield(ssrc, t.find(ssrc).ReplayWindow) {
				return
			}
		}
	}
}

// Hint describes the window of a stream.
func (t *RTP) Hint(ssrc uint32) prefetch.Hint { return prefetch.Of(t.lookup(ssrc)) }
