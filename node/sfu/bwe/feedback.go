package bwe

import "encoding/binary"

// arrival is the status of one packet in TWCC feedback.
type arrival struct {
	seq uint16
	at  int64 // microseconds on the receiver's clock, or lost
}

const lost = -1

// maxStatusCount is the largest packet status count that is accepted.
const maxStatusCount = 2048

// parseFeedback calls each, in order, for every packet in the feedback control information b of a TWCC feedback packet.
// It reports whether b is well-formed. If the status chunks are truncated, each is not called at all.
func parseFeedback(b []byte, each func(arrival)) bool {
	if len(b) < 8 {
		return false
	}
	base, count := binary.BigEndian.Uint16(b), int(binary.BigEndian.Uint16(b[2:]))
	at := int64(int32(binary.BigEndian.Uint32(b[4:]))>>8) * 64_000
	if count > maxStatusCount {
		return false
	}
	deltas, ok := skipChunks(b[8:], count)
	if !ok {
		return false
	}
	for chunks, n := b[8:], 0; n < count; chunks = chunks[2:] {
		c := binary.BigEndian.Uint16(chunks)
		for i := range symbolCount(c) {
			if n == count {
				break
			}
			a := arrival{seq: base + uint16(n), at: lost}
			n++
			switch symbol(c, i) {
			case 1:
				if len(deltas) < 1 {
					return false
				}
				at += int64(deltas[0]) * 250
				a.at, deltas = at, deltas[1:]
			case 2:
				if len(deltas) < 2 {
					return false
				}
				at += int64(int16(binary.BigEndian.Uint16(deltas))) * 250
				a.at, deltas = at, deltas[2:]
			}
			each(a)
		}
	}
	return true
}

// skipChunks returns the bytes that follow the status chunks of count packets.
func skipChunks(b []byte, count int) ([]byte, bool) {
	for n := 0; n < count; b = b[2:] {
		if len(b) < 2 {
			return nil, false
		}
		n += symbolCount(binary.BigEndian.Uint16(b))
	}
	return b, true
}

// symbolCount returns the number of packets that a status chunk covers.
func symbolCount(c uint16) int {
	switch {
	case c&0x8000 == 0: // run length
		return int(c & 0x1fff)
	case c&0x4000 == 0: // one bit each
		return 14
	}
	return 7 // two bits each
}

// symbol returns the i-th symbol of a status chunk: 0 for not received, 1 for a small delta, 2 for a large delta.
func symbol(c uint16, i int) uint16 {
	switch {
	case c&0x8000 == 0:
		return c >> 13 & 3
	case c&0x4000 == 0:
		return c >> (13 - i) & 1
	}
	return c >> (12 - 2*i) & 3
}
