package vp8

// boolDecoder is the arithmetic decoder of RFC 6386 7, for bits of even probability. It reads zeros beyond its input.
type boolDecoder struct {
	in          []byte
	value, span uint32
	shifts      int
}

func newBoolDecoder(b []byte) *boolDecoder {
	d := &boolDecoder{in: b, span: 255}
	d.value = d.next() << 8
	d.value |= d.next()
	return d
}

func (d *boolDecoder) next() (b uint32) {
	if len(d.in) > 0 {
		b, d.in = uint32(d.in[0]), d.in[1:]
	}
	return b
}

func (d *boolDecoder) flag() bool {
	split := 1 + (d.span-1)/2
	set := d.value >= split<<8
	if set {
		d.value, d.span = d.value-split<<8, d.span-split
	} else {
		d.span = split
	}
	for d.span < 128 {
		d.value, d.span = d.value<<1, d.span<<1
		if d.shifts++; d.shifts%8 == 0 {
			d.value |= d.next()
		}
	}
	return set
}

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
