package packet

import (
	"encoding/binary"
	"errors"
)

// ErrVP9 is returned for a truncated VP9 payload descriptor.
var ErrVP9 = errors.New("vp9 descriptor: too short")

// ParseVP9 reads the descriptor of the VP9 payload b[at:end] into d (RFC 9628 4.2). A keyframe starts where the lowest
// spatial layer is not inter-predicted. Its size comes from the scalability structure, which senders include there.
func ParseVP9(b []byte, at, end int, d *Descriptor) error {
	*d = Descriptor{}
	if at < 0 || end > len(b) || at >= end {
		return ErrVP9
	}
	first := b[at]
	has := func(bit byte) bool { return first&bit != 0 }
	const (
		i, p, l, f, begin, v, z = 0x80, 0x40, 0x20, 0x10, 0x08, 0x02, 0x01
	)
	at++
	if has(i) {
		next, ok := d.parsePictureID(b, at, end)
		if !ok {
			return ErrVP9
		}
		at = next
	}
	if has(l) {
		if at >= end {
			return ErrVP9
		}
		d.TID, d.SID = b[at]>>5, b[at]>>1&7
		at++
		if !has(f) {
			if at >= end {
				return ErrVP9
			}
			d.TL0Offset, d.TL0 = at, b[at]
			at++
		}
	}
	if has(f) && has(p) {
		for n, more := 0, true; more; n++ {
			if at >= end || n == 3 {
				return ErrVP9
			}
			more = b[at]&1 != 0
			at++
		}
	}
	if has(v) {
		at = d.parseScalabilityStructure(b, at, end)
		if at < 0 {
			return ErrVP9
		}
	}
	if at >= end {
		return ErrVP9
	}
	d.Start, d.End = has(begin), first&0x04 != 0
	d.Discardable = has(z) && d.TID > 0
	d.Keyframe = has(begin) && !has(p) && d.SID == 0
	return nil
}

// parseScalabilityStructure returns the offset after the structure, or -1 if it is truncated.
func (d *Descriptor) parseScalabilityStructure(b []byte, at, end int) int {
	if at >= end {
		return -1
	}
	first := b[at]
	at++
	if first&0x10 != 0 { // Y
		n := int(first>>5) + 1
		if end-at < 4*n {
			return -1
		}
		d.Layers = min(n, maxSpatialLayers)
		for i := range n {
			if i < maxSpatialLayers {
				d.Heights[i] = min(binary.BigEndian.Uint16(b[at:]), binary.BigEndian.Uint16(b[at+2:]))
			}
			at += 4
		}
	}
	if first&0x08 != 0 { // G
		if at >= end {
			return -1
		}
		n := int(b[at])
		at++
		for range n {
			if at >= end {
				return -1
			}
			at += 1 + int(b[at]>>2&3)
		}
		if at > end {
			return -1
		}
	}
	return at
}
