package repair

import (
	"bytes"
	"fmt"
	"reflect"
	"testing"

	"pgregory.net/rapid"
)

var material = func() (m [KeySize]byte) {
	for i := range m {
		m[i] = byte(i)
	}
	return m
}()

func TestStripeTag(t *testing.T) {
	const want = "2300010203000000060000000708edd52f0f3b2f7b162d8c" // the tag is OpenSSL's
	p := Packet{KindFeedback, 6, 7, []byte{8}}
	stripe := NewCodec(material)
	if got := fmt.Sprintf("%x", stripe.Append(nil, p)); got != want {
		t.Errorf("the format has changed: %s", got)
	}
}

func TestStripeTagCoversEveryByte(t *testing.T) {
	sender, receiver := NewCodec(material), NewCodec(material)
	rapid.Check(t, func(t *rapid.T) {
		body := rapid.SliceOfN(rapid.Byte(), 0, MaxBody-maxPadding).Draw(t, "body")
		want := Packet{KindData, rapid.Uint32().Draw(t, "seq"), rapid.Uint32().Draw(t, "timestamp"), append([]byte{}, body...)}
		datagram := sender.appendPadded(nil, want, rapid.IntRange(0, maxPadding).Draw(t, "padding"))
		flip := rapid.ByteMin(1).Draw(t, "flip")
		for i := range datagram {
			changed := bytes.Clone(datagram)
			changed[i] ^= flip
			_, okChanged := receiver.Parse(changed)
			_, okCut := receiver.Parse(datagram[:i])
			if okChanged || okCut {
				t.Fatalf("byte %d is not protected", i)
			}
		}
		if got, ok := receiver.Parse(datagram); !ok || !reflect.DeepEqual(got, want) {
			t.Fatalf("%+v, want %+v", got, want)
		}
	})
}
