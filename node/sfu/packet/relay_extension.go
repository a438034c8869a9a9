package packet

import "encoding/binary"

// RelayExtensionID is the header extension ID of a [RelayExtension]. It is used only between nodes and never offered to
// clients.
const RelayExtensionID = 14

// RelayExtension is the metadata that the sender's node adds to a packet, once, for the nodes downstream. The value
// holds the six bytes of the header extension in big-endian order, plus a presence bit. The zero value means no
// extension.
//
//	byte 0-2  sequence number cycle: the upper 24 bits of a 40-bit extended sequence number
//	byte 3    audio: bit 7: first packet of a talkspurt; bits 5-0: one more than the packet's offset in it, or 0
//	          video: bit 7: first packet of a keyframe; bit 6: discardable; bits 5-3: spatial layer;
//	          bits 2-0: temporal layer
//	byte 4    audio: bit 7: a level is present; bits 6-0: the level as in RFC 6464 (0 loud, 127 silent)
//	          video: bit 0: each encoding has its own sequence numbers, and any of them may arrive;
//	          bits 7-1: packets skipped directly before this one, because no receiver behind the link needs them
//	byte 5    encoding of the source; 0 is the lowest
type RelayExtension uint64

const (
	presentBit     RelayExtension = 1 << 48
	keyframeBit    RelayExtension = 1 << 23
	discardableBit RelayExtension = 1 << 22
	talkspurtBits  RelayExtension = 0x3f << 16
	levelBit       RelayExtension = 1 << 15
	perEncodingBit RelayExtension = 1 << 8

	relayDataSize    = 6
	relayElementSize = 8 // in the extension block: the element, padded to whole words
)

// NewRelayExtension returns the extension for a packet of the given encoding.
func NewRelayExtension(encoding uint8) RelayExtension { return presentBit | RelayExtension(encoding) }

// Present reports whether the packet had the extension.
func (m RelayExtension) Present() bool { return m&presentBit != 0 }

// Cycle returns the cycle of the sequence number, 24 bits.
func (m RelayExtension) Cycle() uint32 { return uint32(m>>24) & 0xffffff }

// WithCycle returns m with the lower 24 bits of c as its cycle.
func (m RelayExtension) WithCycle(c uint32) RelayExtension {
	return m&^(0xffffff<<24) | RelayExtension(c&0xffffff)<<24
}

// WithPerEncoding sets the bit that says that several encodings of a video source may arrive at once, each with its
// own sequence numbers. Peers expect it in all video packets.
func (m RelayExtension) WithPerEncoding() RelayExtension { return m | perEncodingBit }

// MaxSkipped is the largest number of skipped packets that the extension can express.
const MaxSkipped = 127

// Skipped returns how many packets directly before this one were skipped.
func (m RelayExtension) Skipped() int { return int(m>>9) & MaxSkipped }

// WithSkipped returns m with n skipped packets, at most MaxSkipped.
func (m RelayExtension) WithSkipped(n int) RelayExtension {
	return m&^(MaxSkipped<<9) | RelayExtension(n)<<9
}

// Keyframe reports whether the packet is the first of a keyframe.
func (m RelayExtension) Keyframe() bool { return m&keyframeBit != 0 }

// MaxTalkspurtOffset is the largest talkspurt offset that the extension can express.
const MaxTalkspurtOffset = 62

// TalkspurtOffset returns by how many sequence numbers an audio packet follows the first one after omitted packets. It
// returns false if none were omitted that recently.
func (m RelayExtension) TalkspurtOffset() (uint16, bool) {
	if n := uint16(m & talkspurtBits >> 16); n > 0 {
		return n - 1, true
	}
	return 0, m&keyframeBit != 0
}

// WithTalkspurtOffset returns m with the talkspurt offset n, at most MaxTalkspurtOffset.
func (m RelayExtension) WithTalkspurtOffset(n uint16) RelayExtension {
	m = m&^(talkspurtBits|keyframeBit) | RelayExtension(n+1)<<16
	if n == 0 {
		m |= keyframeBit
	}
	return m
}

// Discardable reports whether no other frame references the packet's frame.
func (m RelayExtension) Discardable() bool { return m&discardableBit != 0 }

// WithVideo returns m with the layers and the discardable bit of d. start is true for the first packet of a keyframe.
func (m RelayExtension) WithVideo(start bool, d *Descriptor) RelayExtension {
	if start {
		m |= keyframeBit
	}
	if d.Discardable {
		m |= discardableBit
	}
	return m | RelayExtension(d.SID&7)<<19 | RelayExtension(d.TID&7)<<16
}

// Temporal returns the temporal layer.
func (m RelayExtension) Temporal() uint8 { return uint8(m>>16) & 7 }

// WithLevel returns m with the audio level v, 0 (silent) to 127 (loud).
func (m RelayExtension) WithLevel(v uint8) RelayExtension {
	return m | levelBit | RelayExtension(127-min(v, 127))<<8
}

// Level returns the audio level as 0 (silent) to 127 (loud), and whether there is one.
func (m RelayExtension) Level() (uint8, bool) { return 127 - uint8(m>>8)&0x7f, m&levelBit != 0 }

// Encoding returns the encoding of the source.
func (m RelayExtension) Encoding() uint8 { return uint8(m) }

// Extended returns the extended sequence number, 40 bits, of the packet with the sequence number seq.
func (m RelayExtension) Extended(seq uint16) uint64 { return uint64(m.Cycle())<<16 | uint64(seq) }

// ReadRelayExtension returns the relay extension of the RTP packet b. Nodes put it first in the extension block; one in
// any other position is ignored. A malformed packet has none.
func ReadRelayExtension(b []byte) RelayExtension {
	at, two := findRelayExtension(b)
	if at == 0 {
		return 0
	}
	at++
	if two {
		at++
	}
	return presentBit | RelayExtension(binary.BigEndian.Uint32(b[at:]))<<16 | RelayExtension(binary.BigEndian.Uint16(b[at+4:]))
}

// DropRelayExtension overwrites the relay extension of the RTP packet b, if any, with padding (RFC 8285 4.1.2).
func DropRelayExtension(b []byte) {
	if at, _ := findRelayExtension(b); at != 0 {
		clear(b[at : at+relayElementSize])
	}
}

// SetRelayExtension overwrites the relay extension of the RTP packet b, if any, with m.
func SetRelayExtension(b []byte, m RelayExtension) {
	at, two := findRelayExtension(b)
	if at == 0 {
		return
	}
	at++
	if two {
		at++
	}
	binary.BigEndian.PutUint32(b[at:], uint32(m>>16))
	binary.BigEndian.PutUint16(b[at+4:], uint16(m))
}

// findRelayExtension returns the offset of the extension's element, or 0 if there is none, and whether it has the
// two-byte form.
func findRelayExtension(b []byte) (at int, two bool) {
	if len(b) < fixedHeaderSize || b[0]&0x10 == 0 {
		return 0, false
	}
	at = fixedHeaderSize + 4*int(b[0]&0x0f)
	if len(b) < at+4+relayElementSize || binary.BigEndian.Uint16(b[at+2:]) < relayElementSize/4 {
		return 0, false
	}
	profile := binary.BigEndian.Uint16(b[at:])
	at += 4
	switch {
	case profile == oneByteProfile && b[at] == RelayExtensionID<<4|relayDataSize-1 && b[at+relayElementSize-1] == 0:
		return at, false
	case profile&^0xf == twoByteProfile && b[at] == RelayExtensionID && b[at+1] == relayDataSize:
		return at, true
	}
	return 0, false
}

// AppendWithRelayExtension appends the RTP packet b, which [Parse] must accept, with m as its first header extension.
// All other extensions are kept, unless their block has neither form of RFC 8285 and so cannot be parsed.
func AppendWithRelayExtension(dst, b []byte, m RelayExtension) []byte {
	at := fixedHeaderSize + 4*int(b[0]&0x0f)
	profile, words := uint16(oneByteProfile), uint16(0)
	rest := b[at:]
	if b[0]&0x10 != 0 {
		p, n := binary.BigEndian.Uint16(b[at:]), binary.BigEndian.Uint16(b[at+2:])
		rest = rest[4:]
		if p == oneByteProfile || p&^0xf == twoByteProfile {
			profile, words = p, n
		} else {
			rest = rest[4*int(n):]
		}
	}
	start := len(dst)
	dst = append(dst, b[:at]...)
	dst[start] |= 0x10
	dst = binary.BigEndian.AppendUint16(dst, profile)
	dst = binary.BigEndian.AppendUint16(dst, words+relayElementSize/4)
	if profile == oneByteProfile {
		dst = append(dst, RelayExtensionID<<4|relayDataSize-1)
	} else {
		dst = append(dst, RelayExtensionID, relayDataSize)
	}
	dst = binary.BigEndian.AppendUint32(dst, uint32(m>>16))
	dst = binary.BigEndian.AppendUint16(dst, uint16(m))
	if profile == oneByteProfile {
		dst = append(dst, 0)
	}
	return append(dst, rest...)
}
