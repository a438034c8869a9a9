package bitstream

import (
	"strings"
	"testing"
)

const sets = "\x00\x00\x00\x01\x67\x42\xc0\x0a\xda\x10\x99\x00\x00\x01\x68\xce\x38\x80"

func TestDescribe(t *testing.T) {
	for name, c := range map[string]struct {
		codec Codec
		frame string
		want  Size
	}{
		"many slices": {H264, sets + strings.Repeat("\x00\x00\x01\x65\x88", 99), Size{64, 64}},
		"no PPS":      {H264, sets[:11], Size{}},
		// A frame with an extension header, and then a sequence header with a display delay.
		"display delay": {AV1, "\x36\x08\x01x\x0a\x08\x02\x00\x00\x06\x66\x27\xfe\xf8", Size{640, 480}},
		"too large":     {VP8, "\x10\x00\x00\x9d\x01\x2a\xff\x3f\xff\x3f", Size{}},
	} {
		if got := Describe(Frame{Codec: c.codec, Data: []byte(c.frame)}); got.Size != c.want || c.want.Width > 0 && got.Private == nil {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func FuzzDescribe(f *testing.F) {
	f.Add([]byte(sets))
	f.Add([]byte("\x0a\x0b\x00\x00\x00\x04\x3c\xfe\xcc\x4a\xf9\x00\x40"))
	f.Fuzz(func(t *testing.T, frame []byte) {
		for _, id := range []Codec{VP8, H264, AV1} {
			if size := Describe(Frame{Codec: id, Data: frame}).Size; size.Width < 0 || size.Width*size.Height > maxPixels {
				t.Errorf("%v: %v", id, size)
			}
		}
	})
}
