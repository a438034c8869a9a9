// Package jitter puts the packets of one RTP stream in order and says when their media was captured. It is an engine.
// All times count from the start of the recording or mix.
package jitter

import (
	"cmp"
	"slices"
	"time"
)

// maxMisorder is twice the window in which the SFU forwards late packets. A number further back is a jump forward.
const maxMisorder = 4096

// Stamp is the RTP timestamp of a packet or frame, and when it arrived.
type Stamp struct {
	Timestamp uint32
	Arrival   time.Duration
}

// Packet is a packet in a [Buffer], with what its codec needs to know of it.
type Packet[T any] struct {
	Stamp
	Payload []byte
	Info    T
	index   int64
}

// Buffer holds packets by sequence number.
type Buffer[T any] struct {
	MaxPackets, MaxBytes int

	packets []Packet[T]
	bytes   int
	highest int64 // 0 before the first packet
	next    int64 // 0 before the first Pop
}

// Push adds a copy of p. It reports false for a duplicate, for a packet whose turn has passed, and if the buffer is full.
func (b *Buffer[T]) Push(seq uint16, p Packet[T]) bool {
	if b.highest == 0 {
		b.highest = 1<<16 + int64(seq)
	}
	p.index = b.highest - maxMisorder + int64(seq-uint16(b.highest-maxMisorder))
	b.highest = max(b.highest, p.index)
	i, found := slices.BinarySearchFunc(b.packets, p.index, func(q Packet[T], index int64) int { return cmp.Compare(q.index, index) })
	if found || p.index < b.next || len(b.packets) >= b.MaxPackets || b.bytes+len(p.Payload) > b.MaxBytes {
		return false
	}
	p.Payload = slices.Clone(p.Payload)
	b.packets = slices.Insert(b.packets, i, p)
	b.bytes += len(p.Payload)
	return true
}

// IsLate reports whether a later packet than seq has been pushed.
func (b *Buffer[T]) IsLate(seq uint16) bool {
	return b.highest != 0 && seq-uint16(b.highest-maxMisorder) < maxMisorder
}

// Packets returns the packets in order. They are valid until the next Push or Pop.
func (b *Buffer[T]) Packets() []Packet[T] { return b.packets }

// GapBefore reports whether a packet is missing right before packet i.
func (b *Buffer[T]) GapBefore(i int) bool {
	if i == 0 {
		return b.next != 0 && b.packets[0].index != b.next
	}
	return b.packets[i].index != b.packets[i-1].index+1
}

// Pop removes the first packet, and gives up on any that are missing before it.
func (b *Buffer[T]) Pop() Packet[T] {
	p := b.packets[0]
	b.packets[0] = Packet[T]{}
	b.packets = b.packets[1:]
	b.next = p.index + 1
	b.bytes -= len(p.Payload)
	return p
}
