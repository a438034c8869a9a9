package repair

// maxBatch bounds the packets of a [Batch], well below the 64 segments that the kernel takes.
const maxBatch = 32

// Batch collects data packets, and encodes those of about equal size as the segments of one datagram (UDP GSO). Encoders split a frame
// into packets that differ by a byte, so the shorter ones are padded.
type Batch struct {
	codec   *Codec
	packets []Packet // their bodies are reused
	encoded []byte
}

// NewBatch returns an empty batch for a codec from [NewCodec].
func NewBatch(c *Codec) *Batch { return &Batch{codec: c} }

// Add copies a data packet, and reports whether there is room for another.
func (b *Batch) Add(p Packet) bool {
	n := len(b.packets)
	if n < cap(b.packets) {
		b.packets = b.packets[:n+1]
	} else {
		b.packets = append(b.packets, Packet{})
	}
	p.Body = append(b.packets[n].Body[:0], p.Body...)
	b.packets[n] = p
	return n+1 < maxBatch
}

// Flush passes the packets to send, in order. All segments but the last have the given size.
func (b *Batch) Flush(send func(segments []byte, size int)) {
	for rest := b.packets; len(rest) > 0; {
		n, longest := similarRun(rest)
		b.encoded = b.encoded[:0]
		for i, p := range rest[:n] {
			padding := 0
			if i < n-1 {
				padding = longest - len(p.Body)
			}
			b.encoded = b.codec.appendPadded(b.encoded, p, padding)
		}
		send(b.encoded, headerSize+longest+tagSize)
		rest = rest[n:]
	}
	b.packets = b.packets[:0]
}

// similarRun returns how many leading packets can be segments of one datagram, and the length of the longest body.
func similarRun(packets []Packet) (n, longest int) {
	shortest := len(packets[0].Body)
	for i, p := range packets {
		size := len(p.Body)
		if max(longest, size)-min(shortest, size) > maxPadding {
			if size < shortest {
				return i + 1, longest // the last segment may be shorter
			}
			return i, longest
		}
		shortest, longest = min(shortest, size), max(longest, size)
	}
	return len(packets), longest
}
