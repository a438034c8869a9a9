package packet

import (
	"encoding/binary"
	"errors"
)

// ErrH264 is returned for an H264 payload without content.
var ErrH264 = errors.New("h264 payload: too short")

// NAL unit and packet types (RFC 6184 5.2).
const (
	nalIDR   = 5
	nalSPS   = 7
	nalSTAPA = 24
	nalFUA   = 28
)

// ParseH264 reads the H264 payload b[at:end] into d (RFC 6184 5.6 to 5.8). A keyframe starts with a sequence parameter
// set or an IDR slice, as a single NAL unit, in a STAP-A or in the first FU-A fragment. Units that overrun a STAP-A are
// ignored.
func ParseH264(b []byte, at, end int, d *Descriptor) error {
	*d = Descriptor{}
	if at < 0 || end > len(b) || at >= end {
		return ErrH264
	}
	d.Discardable = b[at]&0x60 == 0 // nal_ref_idc
	switch kind := b[at] & 0x1f; kind {
	case nalSTAPA:
		for at++; end-at > 2; {
			n := int(binary.BigEndian.Uint16(b[at:]))
			at += 2
			if n == 0 || n > end-at {
				break
			}
			d.parseNALUnit(b[at]&0x1f, b[at+1:at+n])
			at += n
		}
	case nalFUA:
		if end-at < 2 {
			return ErrH264
		}
		if b[at+1]&0x80 != 0 {
			d.parseNALUnit(b[at+1]&0x1f, nil)
		}
	default:
		d.parseNALUnit(kind, b[at+1:end])
	}
	return nil
}

// parseNALUnit examines a NAL unit or its first fragment.
func (d *Descriptor) parseNALUnit(kind uint8, content []byte) {
	switch {
	case kind == nalSPS:
		d.Keyframe, d.BareIDR = true, false
		d.Sizes = singleLayer(parseSPS(content))
	case kind == nalIDR && !d.Keyframe:
		d.Keyframe, d.BareIDR = true, true
	}
}

// parseSPS returns the frame size from a sequence parameter set (ITU-T H.264 7.3.2.1.1) without its NAL header byte, or
// 0, 0 if it is unreadable.
func parseSPS(content []byte) (width, height int) {
	r := bitReader{b: content, escaped: true}
	profile := r.read(8)
	r.read(16) // constraints, level
	r.golomb() // id
	chroma := uint32(1)
	switch profile {
	case 100, 110, 122, 244, 44, 83, 86, 118, 128, 138, 139, 134, 135:
		chroma = r.golomb()
		if chroma == 3 {
			r.read(1)
		}
		r.golomb() // bit depths
		r.golomb()
		r.read(1)
		if r.read(1) != 0 {
			return 0, 0 // scaling lists are not used in calls
		}
	}
	r.golomb() // log2_max_frame_num
	switch r.golomb() {
	case 0:
		r.golomb()
	case 1:
		r.read(1)
		r.golomb()
		r.golomb()
		for range min(r.golomb(), 255) {
			r.golomb()
		}
	}
	r.golomb() // reference frames
	r.read(1)
	width = (int(r.golomb()&0xffff) + 1) * 16
	height = (int(r.golomb()&0xffff) + 1) * 16
	fields := 1
	if r.read(1) == 0 { // frames may be pairs of fields
		fields = 2
		r.read(1)
	}
	height *= fields
	r.read(1)
	if r.read(1) != 0 {
		x, y := 2, 2*fields
		if chroma != 1 {
			x, y = 1, fields // calls use 4:2:0; for other formats the size is slightly off
		}
		width -= x * int(r.golomb()&0xffff+r.golomb()&0xffff)
		height -= y * int(r.golomb()&0xffff+r.golomb()&0xffff)
	}
	if r.failed || width <= 0 || height <= 0 {
		return 0, 0
	}
	return width, height
}
