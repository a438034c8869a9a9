package counter

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
)

// Why a packet is refused.
var (
	// ErrIndexUsed says that the index was used before, or is too old to know.
	ErrIndexUsed = errors.New("packet index was used before")
	// ErrFull says that there are as many SSRCs as the limit allows.
	ErrFull = errors.New("too many synchronization sources")
	// ErrExhausted says that the index space of an SSRC is used up: the keys must not be used any longer for it.
	ErrExhausted = errors.New("packet indices are exhausted")
)

// near is how many streams stand together.
const near = 16

// RTP is the RTP counters of one direction of a session. The streams that come first, which are the busy ones, stand in it;
// it must not be copied.
type RTP struct {
	latest  uint32 // was looked for last: packets of a stream come together
	found   *ReplayWindow
	count   int // in use of ssrcs and windows
	limit   int
	more    map[uint32]*ReplayWindow
	ssrcs   [near]uint32
	windows [near]ReplayWindow
}

// NewRTP returns counters for at most limit SSRCs.
func NewRTP(limit int) *RTP { return &RTP{limit: limit} }

// find returns where a stream stands, nil when it is not known.
func (t *RTP) find(ssrc uint32) *ReplayWindow {
	if t.found == nil || t.latest != ssrc {
		t.latest, t.found = ssrc, t.look(ssrc)
	}
	return t.found
}

func (t *RTP) look(ssrc uint32) *ReplayWindow {
	for i := range t.count {
		if t.ssrcs[i] == ssrc {
			return &t.windows[i]
		}
	}
	return t.more[ssrc]
}

func (t *RTP) size() int { return t.count + len(t.more) }

// add makes room for a stream that is not known.
func (t *RTP) add(ssrc uint32) *ReplayWindow {
	if t.count < near {
		t.count++
		t.ssrcs[t.count-1] = ssrc
		return &t.windows[t.count-1]
	}
	if t.more == nil {
		t.more = make(map[uint32]*ReplayWindow)
	}
	w := &ReplayWindow{}
	t.more[ssrc] = w
	return w
}

// Packet is the place of one packet in its stream, between [RTP.Check] and [RTP.Accept].
type Packet struct {
	SSRC  uint32
	Index uint64

	window *ReplayWindow
}

// ROC is the roll-over counter of the packet.
func (p Packet) ROC() uint32 { return uint32(p.Index >> 16) }

// Known reports whether the stream had a packet before.
func (p Packet) Known() bool { return p.window != nil }

// Check finds the index of a packet and says whether it may be used. It changes nothing: a packet that is not
// authenticated must leave no trace.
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

// Accept makes the index of a checked packet used.
func (t *RTP) Accept(p Packet) {
	if p.window == nil {
		if p.window = t.find(p.SSRC); p.window == nil {
			p.window = t.add(p.SSRC)
		}
	}
	p.window.MarkUsed(p.Index)
}

// Restore sets where a stream stands, as it was exported elsewhere.
func (t *RTP) Restore(ssrc uint32, w ReplayWindow) error {
	to := t.find(ssrc)
	if to == nil {
		if t.size() >= t.limit {
			return fmt.Errorf("restore the RTP counter of ssrc %d: %w", ssrc, ErrFull)
		}
		to = t.add(ssrc)
	}
	*to = w
	return nil
}

// All yields where every stream stands, by rising SSRC.
func (t *RTP) All() iter.Seq2[uint32, ReplayWindow] {
	return func(yield func(uint32, ReplayWindow) bool) {
		all := append(slices.Collect(maps.Keys(t.more)), t.ssrcs[:t.count]...)
		slices.Sort(all)
		for _, ssrc := range all {
			if !yield(ssrc, *t.find(ssrc)) {
				return
			}
		}
	}
}
