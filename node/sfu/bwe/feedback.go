package bwe

import "encoding/binary"

// arrival is what a feedback packet says of one packet.
type arrival struct {
	seq uint16
	at  int64 // us, by the receiver's clock; lost: -1
}

const lost = -1

// mostReported bounds the packets of one feedback packet that are read.
const mostReported = 2048

// parse calls each for every packet that the feedback control information b of a transport-wide feedback packet speaks of, in order, and
// reports whether it could be read. Nothing is called for one that ends in the middle of the list of what came.
func parse(b []byte, each func(arrival)) bool {
	if len(b) < 8 {
		return false
	}
	base, count := binary.BigEndian.Uint16(b), int(binary.BigEndian.Uint16(b[2:]))
	at := int64(int32(binary.BigEndian.Uint32(b[4:]))>>8) * 64_000
	if count > mostReported {
		return false
	}
	deltas, ok := skipChunks(b[8:], count)
	if !ok {
		return false
	}
	for chunks, n := b[8:], 0; n < count; chunks = chunks[2:] {
		c := binary.BigEndian.Uint16(chunks)
		for i := range symbols(c) {
			if n == count {
				break
			}
			a := arrival{seq: base + uint16(n), at: lost}
			switch n++; symbol(c, i) {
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

// skipChunks returns what is behind the status chunks of count packets.
func skipChunks(b []byte, count int) ([]byte, bool) {
	for n := 0; n < count; b = b[2:] {
		if len(b) < 2 {
			return nil, false
		}
		n += symbols(binary.BigEndian.Uint16(b))
	}
	return b, true
}

// symbols returns how many packets a status chunk speaks of.
func symbols(c uint16) int {
	switch {
	case c&0x8000 == 0: // run length
		return int(c & 0x1fff)
	case c&0x4000 == 0: // one bit each
		return 14
	}
	return 7 // two bits each
}

// symbol returns the i-th symbol of a status chunk: 0 lost, 1 a small delta, 2 a large one.
func symbol(c uint16, i int) uint16 {
	switch {
	case c&0x8000 == 0:
		return c >> 13 & 3
	case c&0x4000 == 0:
		return c >> (13 - i) & 1
	}
	return c >> (12 - 2*i) & 3
}
