// Package replay buffers the packets most recently sent to a subscription, so that a backup path can retransmit those
// that a failed link lost. It is an engine package.
//
// A [Buffer] holds the last 600 ms, up to 1024 packets. It grows to the size that the stream needs and then allocates
// nothing.
package replay

import (
	"iter"
	"slices"
	"time"
)

const (
	horizon    = 600 * time.Millisecond
	maxPackets = 1024
)

// Packet is one packet as it was sent.
type Packet struct {
	Sent     time.Time
	Encoding int
	Class    uint8
	Data     []byte
}

// Buffer is a ring of packets. The zero value is empty.
type Buffer struct {
	ring   []Packet
	oldest int
}

// Add keeps a copy of p.
func (b *Buffer) Add(p Packet) {
	if n := len(b.ring); n == 0 || n < maxPackets && p.Sent.Sub(b.ring[b.oldest].Sent) < horizon {
		b.ring = slices.Insert(b.ring, b.oldest, Packet{})
	}
	slot := &b.ring[b.oldest]
	*slot = Packet{p.Sent, p.Encoding, p.Class, append(slot.Data[:0], p.Data...)}
	b.oldest = (b.oldest + 1) % len(b.ring)
}

// Since yields the packets sent at or after a time, the oldest first. They are valid until the next Add.
func (b *Buffer) Since(t time.Time) iter.Seq[Packet] {
	return func(yield func(Packet) bool) {
		for i := range b.ring {
			if p := b.ring[(b.oldest+i)%len(b.ring)]; !p.Sent.Before(t) && !yield(p) {
				return
			}
		}
	}
}
