package wire

import "encoding/binary"

// MaxDatagram is how many bytes a media datagram has at most.
const MaxDatagram = 1500

// What the pieces of a datagram begin with. No flow id does: those of eight bytes stop at 2^36.
const (
	firstFragment      = 0xfe
	secondFragment     = 0xff
	fragmentHeaderSize = 3
)

// MaxFragmentedSize returns how many bytes a datagram has at most that travels in two, each of at most most bytes.
func MaxFragmentedSize(maxSize int) int { return 2 * (maxSize - fragmentHeaderSize) }

// AppendFragments appends the two datagrams that a datagram travels in when it has more than most bytes, which the path lets pass. The
// number tells it from others that are under way. The first piece ends at the returned length and is as large as it may be, so that the
// second finds room in a packet with others.
func AppendFragments(dst []byte, id uint16, datagram []byte, maxSize int) (fragments []byte, first int) {
	cut := min(maxSize-fragmentHeaderSize, len(datagram)-1)
	dst = append(binary.BigEndian.AppendUint16(append(dst, firstFragment), id), datagram[:cut]...)
	first = len(dst)
	return append(binary.BigEndian.AppendUint16(append(dst, secondFragment), id), datagram[cut:]...), first
}

const (
	maxPendingFragments = 256
	// maxFragmentAge is after how many fragmented datagrams a piece is forgotten: long after its repair, and before its number comes again.
	maxFragmentAge = 1 << 13
)

// Reassembler puts datagrams together again. The zero value is ready.
type Reassembler struct {
	pending  []fragment
	datagram []byte
}

// fragment is what came of a datagram. Its kind is 0 when there is nothing.
type fragment struct {
	kind  byte
	id    uint16
	bytes []byte
}

// Push takes a datagram as it came and returns it, or the whole that it completes, or nil while the other piece is missing. What it
// returns is valid until the next call. Of the pieces that never meet the oldest are forgotten.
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

// slot returns the waiting piece with a number, or else a free slot, or else the oldest.
func (p *Reassembler) slot(id uint16) *fragment {
	var free, oldest *fragment
	for i := range p.pending {
		w := &p.pending[i]
		age := int16(id - w.id)
		switch {
		case w.kind == 0 || age > maxFragmentAge:
			w.kind, free = 0, w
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
