package vp8

import "math/bits"

// boolDecoder is the arithmetic decoder of RFC 6386 7. Beyond the end of its input it reads zeros.
type boolDecoder struct {
	in    []byte
	value uint64
	span  uint32 // the range, less 1
	bits  int    // in value, less 8
	extra int    // bytes read beyond the end
}

func newBoolDecoder(b []byte) boolDecoder { return boolDecoder{in: b, span: 254, bits: -8} }

func (d *boolDecoder) fill() {
	d.value <<= 8
	d.bits += 8
	if len(d.in) == 0 {
		d.extra++
		return
	}
	d.value |= uint64(d.in[0])
	d.in = d.in[1:]
}

// read decodes a bool that is false with the probability p/256.
func (d *boolDecoder) read(p uint8) bool {
	if d.bits < 0 {
		d.fill()
	}
	span, split := d.span, d.span*uint32(p)>>8
	set := uint32(d.value>>(d.bits&63)) > split
	if set {
		span -= split
		d.value -= uint64(split+1) << (d.bits & 63)
	} else {
		span = split + 1
	}
	shift := bits.LeadingZeros8(uint8(span))
	d.span, d.bits = span<<shift-1, d.bits-shift
	return set
}

func (d *boolDecoder) flag() bool { return d.read(128) }

func (d *boolDecoder) literal(n int) (v int) {
	for range n {
		if v <<= 1; d.flag() {
			v |= 1
		}
	}
	return v
}

// skipOptional skips count fields of n bits, each of which a flag announces.
func (d *boolDecoder) skipOptional(count, n int) {
	for range count {
		if d.flag() {
			d.literal(n)
		}
	}
}
