package edge

// maxPaddingDivisor limits padding to 1/64 of a packet's length, though one byte is always allowed. A separate datagram
// costs as much as several times that many bytes.
const maxPaddingDivisor = 64

func maxPadding(size int) int { return max(1, size/maxPaddingDivisor) }

// padForGSO adds RTP padding (RFC 3550 5.1) to unprotected packets so that adjacent packets of similar length become
// equal and leave as one GSO datagram. Encoders split frames into packets that differ by a byte. The last packet of a
// run may be shorter than the others and is not padded. Headers and payloads are preserved.
func padForGSO(packets []outgoing) {
	for len(packets) > 1 {
		n, longest := similarRun(packets)
		for i := range n - 1 {
			packets[i].packet = pad(packets[i].packet, longest-len(packets[i].packet))
		}
		packets = packets[n:]
	}
}

// similarRun returns how many leading packets have a similar length, and the length of the longest.
func similarRun(packets []outgoing) (n, longest int) {
	shortest := len(packets[0].packet)
	for i := range packets {
		o := &packets[i]
		size := len(o.packet)
		low, high := min(shortest, size), max(longest, size)
		if o.gcm == nil || i > 0 && high-low > maxPadding(low) {
			if i > 0 && o.gcm != nil && size < shortest {
				return i + 1, longest // a shorter packet may end a run
			}
			return max(i, 1), max(longest, shortest)
		}
		shortest, longest = low, high
	}
	return len(packets), longest
}

// pad appends n bytes of padding to an RTP packet.
func pad(b []byte, n int) []byte {
	if n <= 0 {
		return b
	}
	if b[0]&0x20 != 0 {
		n += int(b[len(b)-1])
		if n > 255 {
			return b
		}
		b = b[:len(b)-int(b[len(b)-1])]
	}
	b[0] |= 0x20
	for range n - 1 {
		b = append(b, 0)
	}
	return append(b, byte(n))
}
