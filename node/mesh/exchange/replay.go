package exchange

import (
	"iter"
	"slices"
	"time"
)

const (
	replayHorizon    = 600 * time.Millisecond
	maxReplayPackets = 1024
)

// sentPacket is one packet as it was sent.
type sentPacket struct {
	Sent     time.Time
	Encoding int
	Class    uint8
	Data     []byte
}

// replayBuffer is a ring of the packets most recently sent to a subscription, from which a backup path retransmits those
// that a failed link lost. It grows to the size that the stream needs, and then allocates nothing.
// The zero value is empty.
type replayBuffer struct {
	ring   []sentPacket
	oldest int
}

// Add keeps a copy of p.
func (b *replayBuffer) Add(p sentPacket) {
	if n := len(b.ring); n == 0 || n < maxReplayPackets && p.Sent.Sub(b.ring[b.oldest].Sent) < replayHorizon {
		b.ring = slices.Insert(b.ring, b.oldest, sentPacket{})
	}
	slot := &b.ring[b.oldest]
	*slot = sentPacket{p.Sent, p.Encoding, p.Class, append(slot.Data[:0], p.Data...)}
	b.oldest = (b.oldest + 1) % len(b.ring)
}

// Since yields the packets sent at or after a time, the oldest first. They are valid until the next Add.
func (b *replayBuffer) Since(t time.Time) iter.Seq[sentPacket] {
	return func(yield func(sentPacket) bool) {
		for i := range b.ring {
			if p := b.ring[(b.oldest+i)%len(b.ring)]; !p.Sent.Before(t) && !yield(p) {
				return
			}
		}
	}
}
