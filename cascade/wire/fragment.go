package wire

import "encoding/binary"

// MaxDatagram is the maximum size of a media datagram.
const MaxDatagram = 1500

// No flow id starts with a fragment prefix, because 8-byte ids end at 2^36.
const (
	firstFragment      = 0xfe
	secondFragment     = 0xff
	fragmentHeaderSize = 3
)

// MaxFragmentedSize returns the size of the largest datagram that fits into two fragments of maxSize bytes.
func MaxFragmentedSize(maxSize int) int { return 2 * (maxSize - fragmentHeaderSize) }

// AppendFragments appends the two fragments of a datagram that exceeds maxSize, the path's limit. The id distinguishes it from other
// datagrams in flight. The first fragment ends at the returned offset. It is as large as possible, so that the second can share a packet
// with other datagrams.
func AppendFragments(dst []byte, id uint16, datagram []byte, maxSize int) (fragments []byte, first int) {
	cut := min(maxSize-fragmentHeaderSize, len(datagram)-1)
	dst = append(binary.BigEndian.AppendUint16(append(dst, firstFragment), id), datagram[:cut]...)
	first = len(dst)
	return append(binary.BigEndian.AppendUint16(append(dst, secondFragment), id), datagram[cut:]...), first
}

const (
	maxPendingFragments = 256
	// maxFragmentAge is the number of ids after which a fragment is dropped: long after its repair, and before its id is reused.
	maxFragmentAge = 1 << 13
)

// Reassembler joins fragmented datagrams. The zero value is ready for use.
type Reassembler struct {
	pending  []fragment
	datagram []byte
}

// fragment is one half of a datagram. A kind of 0 marks a free slot.
type fragment struct {
	kind  byte
	id    uint16
	bytes []byte
}

// Push returns an unfragmented datagram as it is. For a fragment it returns the reassembled datagram, or nil while the other fragment is
// missing. The result is valid until the next call. Unmatched fragments are dropped oldest first.
func (p *Reassembler) Push(datagram []byte) []byte {
	if len(datagram) == 0 || datagram[0] < firstFragment {
		return datagram
	}
	if len(datagram) <= fragmentHeaderSize {
		return nil
	}
	kind, id, bytes := datagram[0], binary.BigEndian.Uint16(datagram[1:]), datagram[fragmentHeaderSize:]
	other := p.slot(id)
	if other.id != id || other.kind == 0 || other.kind == kind {
		*other = fragment{kind, id, append(other.bytes[:0], bytes...)}
		return nil
	}
	first, second := other.bytes, bytes
	if kind == firstFragment {
		first, second = bytes, other.bytes
	}
	other.kind = 0
	if len(first)+len(second) > MaxDatagram {
		return nil
	}
	p.datagram = append(append(p.datagram[:0], first...), second...)
	return p.datagram
}

// slot returns the pending fragment with an id, or else a free slot, or else the oldest fragment.
func (p *Reassembler) slot(id uint16) *fragment {
	var free, oldest *fragment
	for i := range p.pending {
		w := &p.pending[i]
		age := int16(id - w.id)
		switch {
		case w.kind == 0 || age > maxFragmentAge:
			free = w
			w.kind = 0
		case age == 0:
			return w
		case oldest == nil || age > int16(id-oldest.id):
			oldest = w
		}
	}
	switch {
	case free != nil:
		return free
	case len(p.pending) == maxPendingFragments:
		return oldest
	}
	p.pending = append(p.pending, fragment{})
	return &p.pending[len(p.pending)-1]
}
