package repair

import "time"

// maxBuffered is above quic-go's largest congestion window of 10,000 packets.
const maxBuffered = 1 << 14

// buffer is a queue of numbered packets. It reuses their memory, and drops the oldest when it is full.
type buffer struct {
	slots       []buffered // a power of two
	first, next uint32
}

type buffered struct {
	body        []byte
	added       time.Time
	lastSent    time.Time
	retransmits int
}

func (b *buffer) len() int { return distance(b.next, b.first) }

// get returns nil when the packet is not in the buffer.
func (b *buffer) get(seq uint32) *buffered {
	if seq-b.first >= b.next-b.first {
		return nil
	}
	return &b.slots[seq%uint32(len(b.slots))]
}

// push copies a packet into the buffer and returns its number.
func (b *buffer) push(now time.Time, body []byte) uint32 {
	switch b.len() {
	case maxBuffered:
		b.first++
	case len(b.slots):
		b.grow()
	}
	seq := b.next
	b.next++
	slot := b.get(seq)
	*slot = buffered{body: append(slot.body[:0], body...), added: now, lastSent: now}
	return seq
}

func (b *buffer) grow() {
	slots := make([]buffered, max(2*len(b.slots), 8))
	for seq := b.first; seq != b.next; seq++ {
		slots[seq%uint32(len(slots))] = *b.get(seq)
	}
	b.slots = slots
}

// firstSince returns the number of the first packet that was added at t or later.
func (b *buffer) firstSince(t time.Time) uint32 {
	seq := b.first
	for seq != b.next && b.get(seq).added.Before(t) {
		seq++
	}
	return seq
}
