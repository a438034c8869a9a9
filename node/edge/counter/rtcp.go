package counter

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/session"
)

const maxRTCPIndex = 1<<31 - 1

// SentRTCP holds the outgoing SRTCP indices, one per sender SSRC.
type SentRTCP struct {
	senders map[uint32]sender
	limit   int
	ceiling Ceiling
}

type sender struct{ next, ceiling uint32 }

func (t *SentRTCP) newSender(ssrc, next uint32) sender {
	return sender{next: next, ceiling: uint32(min(t.ceiling.of(ssrc), math.MaxUint32))}
}

// NewSentRTCP returns counters for at most limit sender SSRCs.
func NewSentRTCP(limit int) *SentRTCP {
	return &SentRTCP{senders: make(map[uint32]sender), limit: limit}
}

// Next reserves and returns the next index of a sender SSRC. The first is 1. At the ceiling it fails with [session.ErrCeiling].
func (t *SentRTCP) Next(ssrc uint32) (uint32, error) {
	s, ok := t.senders[ssrc]
	if !ok {
		if len(t.senders) >= t.limit {
			return 0, ErrFull
		}
		s = t.newSender(ssrc, 1)
	}
	if s.next > maxRTCPIndex {
		return 0, ErrExhausted
	}
	if s.next >= s.ceiling {
		return 0, session.ErrCeiling
	}
	t.senders[ssrc] = sender{next: s.next + 1, ceiling: s.ceiling}
	return s.next, nil
}

// Restore sets the index that a sender SSRC uses next.
func (t *SentRTCP) Restore(ssrc, next uint32) error {
	if _, ok := t.senders[ssrc]; !ok && len(t.senders) >= t.limit {
		return fmt.Errorf("restore the SRTCP index of ssrc %d: %w", ssrc, ErrFull)
	}
	t.senders[ssrc] = t.newSender(ssrc, max(next, 1))
	return nil
}

// All yields the next index of every sender SSRC, in ascending SSRC order.
func (t *SentRTCP) All() iter.Seq2[uint32, uint32] {
	return func(yield func(uint32, uint32) bool) {
		for _, ssrc := range slices.Sorted(maps.Keys(t.senders)) {
			if !yield(ssrc, t.senders[ssrc].next) {
				return
			}
		}
	}
}

// RTCPWindow is the replay window of one sender SSRC: bit i of Seen is index Highest-i.
type RTCPWindow struct {
	Highest uint32
	Seen    uint64
}

// ReceivedRTCP holds the SRTCP replay windows, one per sender SSRC.
type ReceivedRTCP struct {
	streams map[uint32]*RTCPWindow
	limit   int
}

// NewReceivedRTCP returns windows for at most limit sender SSRCs.
func NewReceivedRTCP(limit int) *ReceivedRTCP {
	return &ReceivedRTCP{streams: make(map[uint32]*RTCPWindow), limit: limit}
}

// Check returns an error if a packet with this index must be rejected. It changes nothing.
func (t *ReceivedRTCP) Check(ssrc, index uint32) error {
	if index > maxRTCPIndex {
		return ErrExhausted
	}
	w := t.streams[ssrc]
	switch {
	case w == nil:
		if len(t.streams) >= t.limit {
			return ErrFull
		}
	case index <= w.Highest:
		if back := w.Highest - index; back >= 64 || w.Seen>>back&1 != 0 {
			return ErrIndexUsed
		}
	}
	return nil
}

// Accept marks index as used. It does nothing if [ReceivedRTCP.Check] rejects the index.
func (t *ReceivedRTCP) Accept(ssrc, index uint32) {
	if t.Check(ssrc, index) != nil {
		return
	}
	w := t.streams[ssrc]
	if w == nil {
		t.streams[ssrc] = &RTCPWindow{Highest: index, Seen: 1}
		return
	}
	if index > w.Highest {
		w.Seen <<= index - w.Highest
		w.Highest = index
	}
	w.Seen |= 1 << (w.Highest - index)
}

// Restore sets the replay window of a sender SSRC. An empty window means that every index up to the highest was seen.
func (t *ReceivedRTCP) Restore(ssrc uint32, w RTCPWindow) error {
	if _, ok := t.streams[ssrc]; !ok && len(t.streams) >= t.limit {
		return fmt.Errorf("restore the SRTCP window of ssrc %d: %w", ssrc, ErrFull)
	}
	if w.Seen == 0 {
		w.Seen = ^uint64(0)
	}
	w.Seen |= 1
	w.Highest &= maxRTCPIndex
	t.streams[ssrc] = &w
	return nil
}

// All yields the replay window of every sender SSRC, in ascending SSRC order.
func (t *ReceivedRTCP) All() iter.Seq2[uint32, RTCPWindow] {
	return func(yield func(uint32, RTCPWindow) bool) {
		for _, ssrc := range slices.Sorted(maps.Keys(t.streams)) {
			if !yield(ssrc, *t.streams[ssrc]) {
				return
			}
		}
	}
}
