package packet

import "encoding/binary"

// RelayExtensionID is the id of the header extension that carries a [RelayExtension]. It is used between nodes only; no client is offered it.
const RelayExtensionID = 14

// RelayExtension is what the node of a packet's sender notes on the packet, once, for the nodes behind it: the six bytes of the
// extension, first byte highest, and a bit that tells a mark from none. The zero value is no mark.
//
//	byte 0-2  the sequence number's cycle: the upper 24 bits of an extended sequence number of 40
//	byte 3    bit 7 the first packet of a key frame or of resumed audio, bit 6 discardable, bits 5-3 spatial layer, bits 2-0 temporal layer
//	byte 4    of sound: bit 7 there is a level, bits 6-0 the level as in RFC 6464: 0 loud, 127 silent
//	          of video: bit 0 every encoding is numbered for itself, and any may come; bits 7-1 how many packets directly before this
//	          one are left out, since nobody behind the link needs them
//	byte 5    encoding of the source, 0 the lowest
type RelayExtension uint64

const (
	marked      RelayExtension = 1 << 48
	keyframe    RelayExtension = 1 << 23
	discardable RelayExtension = 1 << 22
	hasLevel    RelayExtension = 1 << 15
	each        RelayExtension = 1 << 8

	markBytes = 6
	markRoom  = 8 // what a mark takes in a block: its element, and padding to whole words
)

// NewRelayExtension returns the mark of a packet of an encoding.
func NewRelayExtension(encoding uint8) RelayExtension { return marked | RelayExtension(encoding) }

// Present reports whether there is a mark at all.
func (m RelayExtension) Present() bool { return m&marked != 0 }

// Cycle returns the cycle of the sequence number, 24 bits.
func (m RelayExtension) Cycle() uint32 { return uint32(m>>24) & 0xffffff }

// WithCycle returns m with the cycle c, of which the lower 24 bits count.
func (m RelayExtension) WithCycle(c uint32) RelayExtension {
	return m&^(0xffffff<<24) | RelayExtension(c&0xffffff)<<24
}

// PerEncoding reports whether several encodings of a video source may come at a time. Without it the origin sends one, and numbers each that
// it goes over to above all others.
func (m RelayExtension) PerEncoding() bool { return m&each != 0 }

// WithPerEncoding returns m with that said.
func (m RelayExtension) WithPerEncoding() RelayExtension { return m | each }

// MaxSkipped is how many packets a mark can say were left out.
const MaxSkipped = 127

// Skipped returns how many packets directly before this one were left out.
func (m RelayExtension) Skipped() int { return int(m>>9) & MaxSkipped }

// WithSkipped returns m with n packets left out, at most MostLeft.
func (m RelayExtension) WithSkipped(n int) RelayExtension {
	return m&^(MaxSkipped<<9) | RelayExtension(n)<<9
}

// Keyframe reports whether the packet is the first of a key frame.
func (m RelayExtension) Keyframe() bool { return m&keyframe != 0 }

// Resumes reports whether an audio packet is the first after silence that a link shed.
func (m RelayExtension) Resumes() bool { return m&keyframe != 0 }

// WithResume returns m with that said.
func (m RelayExtension) WithResume() RelayExtension { return m | keyframe }

// Discardable reports whether nothing refers to the packet's frame.
func (m RelayExtension) Discardable() bool { return m&discardable != 0 }

// WithVideo returns m with what d says of the packet. start says that a key frame begins.
func (m RelayExtension) WithVideo(start bool, d *Descriptor) RelayExtension {
	if start {
		m |= keyframe
	}
	if d.Discardable {
		m |= discardable
	}
	return m | RelayExtension(d.SID&7)<<19 | RelayExtension(d.TID&7)<<16
}

// Spatial returns the spatial layer.
func (m RelayExtension) Spatial() uint8 { return uint8(m>>19) & 7 }

// Temporal returns the temporal layer.
func (m RelayExtension) Temporal() uint8 { return uint8(m>>16) & 7 }

// WithLevel returns m with the audio level v, 0 (silent) to 127 (loud).
func (m RelayExtension) WithLevel(v uint8) RelayExtension {
	return m | hasLevel | RelayExtension(127-min(v, 127))<<8
}

// Level returns the audio level as 0 (silent) to 127 (loud), and whether there is one.
func (m RelayExtension) Level() (uint8, bool) { return 127 - uint8(m>>8)&0x7f, m&hasLevel != 0 }

// Encoding returns the encoding of the source.
func (m RelayExtension) Encoding() uint8 { return uint8(m) }

// Extended returns the extended sequence number, 40 bits, of the packet with the sequence number seq.
func (m RelayExtension) Extended(seq uint16) uint64 { return uint64(m.Cycle())<<16 | uint64(seq) }

// ReadRelayExtension returns the mark of the RTP packet b. Whoever marks a packet puts the mark first into the block of extensions;
// one that stands elsewhere is not ours. A packet that can't be read has none.
func ReadRelayExtension(b []byte) RelayExtension {
	at, two := findMark(b)
	if at == 0 {
		return 0
	}
	at++
	if two {
		at++
	}
	return marked | RelayExtension(binary.BigEndian.Uint32(b[at:]))<<16 | RelayExtension(binary.BigEndian.Uint16(b[at+4:]))
}

// DropRelayExtension makes the mark of the RTP packet b, if it has one, into padding of its block of extensions (RFC 8285 4.1.2).
func DropRelayExtension(b []byte) {
	if at, _ := findMark(b); at != 0 {
		clear(b[at : at+markRoom])
	}
}

// SetRelayExtension writes m over the mark of the RTP packet b, if it has one.
func SetRelayExtension(b []byte, m RelayExtension) {
	at, two := findMark(b)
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

// findMark returns the offset of the mark's element, 0 when there is none, and whether it is in the two-byte form.
func findMark(b []byte) (at int, two bool) {
	if len(b) < fixed || b[0]&0x10 == 0 {
		return 0, false
	}
	at = fixed + 4*int(b[0]&0x0f)
	if len(b) < at+4+markRoom || binary.BigEndian.Uint16(b[at+2:]) < markRoom/4 {
		return 0, false
	}
	profile := binary.BigEndian.Uint16(b[at:])
	at += 4
	switch {
	case profile == oneByte && b[at] == RelayExtensionID<<4|markBytes-1 && b[at+markRoom-1] == 0:
		return at, false
	case profile&^0xf == twoByte && b[at] == RelayExtensionID && b[at+1] == markBytes:
		return at, true
	}
	return 0, false
}

// AppendWithRelayExtension appends the RTP packet b, which [Parse] takes, with the mark m as its first extension. All other extensions
// stay, but those of a block in neither form of RFC 8285, which nobody here could read.
func AppendWithRelayExtension(dst, b []byte, m RelayExtension) []byte {
	at := fixed + 4*int(b[0]&0x0f)
	profile, words := uint16(oneByte), uint16(0)
	rest := b[at:]
	if b[0]&0x10 != 0 {
		p, n := binary.BigEndian.Uint16(b[at:]), binary.BigEndian.Uint16(b[at+2:])
		rest = rest[4:]
		if p == oneByte || p&^0xf == twoByte {
			profile, words = p, n
		} else {
			rest = rest[4*int(n):]
		}
	}
	start := len(dst)
	dst = append(dst, b[:at]...)
	dst[start] |= 0x10
	dst = binary.BigEndian.AppendUint16(dst, profile)
	dst = binary.BigEndian.AppendUint16(dst, words+markRoom/4)
	if profile == oneByte {
		dst = append(dst, RelayExtensionID<<4|markBytes-1)
	} else {
		dst = append(dst, RelayExtensionID, markBytes)
	}
	dst = binary.BigEndian.AppendUint32(dst, uint32(m>>16))
	dst = binary.BigEndian.AppendUint16(dst, uint16(m))
	if profile == oneByte {
		dst = append(dst, 0)
	}
	return append(dst, rest...)
}
