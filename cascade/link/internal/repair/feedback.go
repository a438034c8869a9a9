package repair

import "encoding/binary"

const (
	feedbackSize = 20
	rangeSize    = 6
	maxRanges    = 128
)

// feedback is the body of a feedback packet.
type feedback struct {
	next        uint32
	received    uint32
	unrecovered uint32
	bytes       uint32
	minDelay    uint32
	missing     []seqRange // oldest first
}

type seqRange struct {
	first uint32
	count uint16
}

// addMissing adds a sequence number above all before it, and reports whether there was room.
func (f *feedback) addMissing(seq uint32) bool {
	n := len(f.missing)
	switch {
	case n > 0 && f.missing[n-1].first+uint32(f.missing[n-1].count) == seq:
		f.missing[n-1].count++
	case n < maxRanges:
		f.missing = append(f.missing, seqRange{seq, 1})
	default:
		return false
	}
	return true
}

func (f *feedback) append(dst []byte) []byte {
	for _, n := range [...]uint32{f.next, f.received, f.unrecovered, f.bytes, f.minDelay} {
		dst = binary.BigEndian.AppendUint32(dst, n)
	}
	for _, r := range f.missing {
		dst = binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint32(dst, r.first), r.count)
	}
	return dst
}

// parse reports whether b is well formed and lists no more packets than a receiver can miss.
func (f *feedback) parse(b []byte) bool {
	if len(b) < feedbackSize || (len(b)-feedbackSize)%rangeSize != 0 {
		return false
	}
	for i, n := range [...]*uint32{&f.next, &f.received, &f.unrecovered, &f.bytes, &f.minDelay} {
		*n = binary.BigEndian.Uint32(b[4*i:])
	}
	f.missing = f.missing[:0]
	total := 0
	for b = b[feedbackSize:]; len(b) > 0; b = b[rangeSize:] {
		r := seqRange{binary.BigEndian.Uint32(b), binary.BigEndian.Uint16(b[4:])}
		f.missing = append(f.missing, r)
		total += int(r.count)
	}
	return total <= maxMissing
}
