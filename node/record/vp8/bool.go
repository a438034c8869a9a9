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
		b = uint32(d.in[0])
		d.in = d.in[1:]
	}
	return b
}

func (d *boolDecoder) flag() bool {
	split := 1 + (d.span-1)/2
	set := d.value >= split<<8
	if set {
		d.value -= split << 8
		d.span -= split
	} else {
		d.span = split
	}
	for d.span < 128 {
		d.value <<= 1
		d.span <<= 1
		d.shifts++
		if d.shifts%8 == 0 {
			d.value |= d.next()
		}
	}
	return set
}

func (d *boolDecoder) literal(n int) (v int) {
	for range n {
		v <<= 1
		if d.flag() {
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

// boolEncoder is the arithmetic encoder of RFC 6386 7.
type boolEncoder struct {
	out       []byte
	low, span uint32
	shifts    int // low has 8 bits and this many more
}

func newBoolEncoder() *boolEncoder { return &boolEncoder{span: 255} }

// bit writes a bit that is 0 with a probability of zeros/256.
func (e *boolEncoder) bit(zeros uint8, bit int) {
	split := 1 + (e.span-1)*uint32(zeros)>>8
	if bit == 0 {
		e.span = split
	} else {
		e.low += split
		e.span -= split
	}
	if carry := uint32(1) << (8 + e.shifts); e.low >= carry {
		e.low -= carry
		for i := len(e.out) - 1; ; i-- {
			e.out[i]++
			if e.out[i] != 0 {
				break
			}
		}
	}
	for e.span < 128 {
		e.low <<= 1
		e.span <<= 1
		e.shifts++
	}
	if e.shifts >= 8 {
		e.out = append(e.out, byte(e.low>>e.shifts))
		e.low = e.low & (1<<e.shifts - 1)
		e.shifts -= 8
	}
}

func (e *boolEncoder) literal(n, v int) {
	for n--; n >= 0; n-- {
		e.bit(128, v>>n&1)
	}
}

// bytes ends the partition with padding, because decoders read ahead.
func (e *boolEncoder) bytes() []byte {
	e.literal(48, 0)
	return e.out
}
