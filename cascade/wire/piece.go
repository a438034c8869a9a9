package wire

import "encoding/binary"

// MaxDatagram is how many bytes a media datagram has at most.
const MaxDatagram = 1500

// What the pieces of a datagram begin with. No flow id does: those of eight bytes stop at 2^36.
const (
	firstPiece  = 0xfe
	secondPiece = 0xff
	pieceHeader = 3
)

// MaxFragmentedSize returns how many bytes a datagram has at most that travels in two, each of at most most bytes.
func MaxFragmentedSize(most int) int { return 2 * (most - pieceHeader) }

// AppendFragments appends the two datagrams that a datagram travels in when it has more than most bytes, which the path lets pass. The
// number tells it from others that are under way. The first piece ends at the returned length and is as large as it may be, so that the
// second finds room in a packet with others.
func AppendFragments(dst []byte, number uint16, datagram []byte, most int) (pieces []byte, first int) {
	cut := min(most-pieceHeader, len(datagram)-1)
	dst = append(binary.BigEndian.AppendUint16(append(dst, firstPiece), number), datagram[:cut]...)
	first = len(dst)
	return append(binary.BigEndian.AppendUint16(append(dst, secondPiece), number), datagram[cut:]...), first
}

const (
	maxWaitingPieces = 256
	// maxPieceAge is after how many fragmented datagrams a piece is forgotten: long after its repair, and before its number comes again.
	maxPieceAge = 1 << 13
)

// Reassembler puts datagrams together again. The zero value is ready.
type Reassembler struct {
	waiting []piece
	whole   []byte
}

// piece is what came of a datagram. Its kind is 0 when there is nothing.
type piece struct {
	kind   byte
	number uint16
	bytes  []byte
}

// Push takes a datagram as it came and returns it, or the whole that it completes, or nil while the other piece is missing. What it
// returns is valid until the next call. Of the pieces that never meet the oldest are forgotten.
func (p *Reassembler) Push(datagram []byte) []byte {
	if len(datagram) == 0 || datagram[0] < firstPiece {
		return datagram
	}
	if len(datagram) <= pieceHeader {
		return nil
	}
	kind, number, bytes := datagram[0], binary.BigEndian.Uint16(datagram[1:]), datagram[pieceHeader:]
	other := p.slot(number)
	if other.number != number || other.kind == 0 || other.kind == kind {
		*other = piece{kind, number, append(other.bytes[:0], bytes...)}
		return nil
	}
	first, second := other.bytes, bytes
	if kind == firstPiece {
		first, second = bytes, other.bytes
	}
	other.kind = 0
	if len(first)+len(second) > MaxDatagram {
		return nil
	}
	p.whole = append(append(p.whole[:0], first...), second...)
	return p.whole
}

// slot returns the waiting piece with a number, or else a free slot, or else the oldest.
func (p *Reassembler) slot(number uint16) *piece {
	var free, oldest *piece
	for i := range p.waiting {
		w := &p.waiting[i]
		age := int16(number - w.number)
		switch {
		case w.kind == 0 || age > maxPieceAge:
			w.kind, free = 0, w
		case age == 0:
			return w
		case oldest == nil || age > int16(number-oldest.number):
			oldest = w
		}
	}
	switch {
	case free != nil:
		return free
	case len(p.waiting) == maxWaitingPieces:
		return oldest
	}
	p.waiting = append(p.waiting, piece{})
	return &p.waiting[len(p.waiting)-1]
}
