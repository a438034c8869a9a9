package packet

import "encoding/binary"

// Descriptor holds what an SFU needs from the payload of a video packet, for any codec. Fields that the codec lacks or
// the sender omitted are zero.
type Descriptor struct {
	PictureIDOffset int
	LongPictureID   bool // the picture ID has 15 bits, not 7
	PictureID       uint16
	TL0Offset       int // of TL0PICIDX
	TL0             uint8
	TID, SID        uint8 // temporal and spatial layer

	Start bool // the first packet of a frame
	// Discardable is true if no other frame references this one, as far as the packet shows. With VP9 this holds only
	// for the highest temporal layer of the stream.
	Discardable bool
	Keyframe    bool // the first packet of a keyframe
	End         bool // the last packet of the frame in its spatial layer, as far as the packet shows
	// BareIDR is true for an H264 keyframe that was recognized by an IDR slice without preceding parameter sets. Such a
	// packet starts its frame only if the previous packet ended another frame.
	BareIDR bool
	Sizes   // of a keyframe, if they are readable
}

// Patch writes the picture ID and TL0PICIDX into the packet b, whose descriptor is d, keeping the field widths.
func (d *Descriptor) Patch(b []byte, picture uint16, tl0 uint8) {
	if d.PictureIDOffset != 0 {
		if d.LongPictureID {
			binary.BigEndian.PutUint16(b[d.PictureIDOffset:], picture|0x8000)
		} else {
			b[d.PictureIDOffset] = byte(picture & 0x7f)
		}
	}
	if d.TL0Offset != 0 {
		b[d.TL0Offset] = tl0
	}
}

// parsePictureID reads the 7-bit or 15-bit picture ID at offset at, and returns the offset after it.
func (d *Descriptor) parsePictureID(b []byte, at, end int) (next int, ok bool) {
	if at >= end {
		return 0, false
	}
	d.PictureIDOffset, d.PictureID = at, uint16(b[at]&0x7f)
	if b[at]&0x80 == 0 {
		return at + 1, true
	}
	if at+1 >= end {
		return 0, false
	}
	d.LongPictureID = true
	d.PictureID = d.PictureID<<8 | uint16(b[at+1])
	return at + 2, true
}
