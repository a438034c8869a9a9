package packet

import "encoding/binary"

// Descriptor is what a forwarder reads of the payload of a packet of video, whatever the codec. What a codec does not
// say, or the sender left out, is zero.
type Descriptor struct {
	PictureIDOffset int    // offset of the picture id
	LongPictureID   bool   // the picture id has 15 bits, else 7
	PictureID       uint16 // picture id
	TL0Offset       int    // offset of TL0PICIDX
	TL0             uint8
	TID, SID        uint8 // temporal and spatial layer

	Start bool // the first packet of a frame
	// Discardable says that no other frame refers to this one, as far as the packet tells. With VP9 this holds only for the
	// highest temporal layer of the stream.
	Discardable bool
	Keyframe    bool // the first packet of a key frame
	End         bool // the last packet of the frame of its spatial layer, as far as the packet tells
	// BareIDR says of H264 that Keyframe was told by a slice without parameter sets before it: the packet is the first of its
	// frame only when the one before it was the last of another.
	BareIDR bool
	Sizes   // of a key frame, when they can be read
}

// Patch writes picture id and TL0PICIDX into the packet b, whose descriptor is d, in the widths that are there.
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

// pictureID reads the picture id at offset at, in either width, and returns the offset after it.
func (d *Descriptor) pictureID(b []byte, at, end int) (next int, ok bool) {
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
