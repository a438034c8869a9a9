package wire

import "testing"

func TestTransit(t *testing.T) {
	inner := append(AppendFlow(nil, Flow{Sub: 1<<32 - 1, Encoding: MaxEncodings - 1, Feedback: true}), 0x80)
	if IsTransit(inner) {
		t.Error("the greatest flow id looks like a transit header")
	}
	for header, want := range map[string]Transit{"\xe2aaaaaaaaaa": {Class: 2}, "\xe9aaaaaaaaaa": {Forwarded: true, Class: 1}} {
		b := append(AppendTransit(nil, want, nodeA), inner...)
		got, node, datagram, err := ParseTransit(b)
		if string(b) != header+string(inner) || got != want || string(node) != string(nodeA) || string(datagram) != string(inner) || err != nil {
			t.Errorf("%x: %+v, %q, %x, %v", b, got, node, datagram, err)
		}
		for n := range b {
			if _, _, _, err := ParseTransit(b[:n]); err == nil {
				t.Errorf("%x is accepted", b[:n])
			}
		}
		if _, _, _, err := ParseTransit(append([]byte(header), b...)); err == nil {
			t.Error("a transit header inside another is accepted")
		}
	}
}

func TestTransitBitrate(t *testing.T) {
	header, node, inner, err := ParseTransit(AppendBitrate(nil, true, nodeA, 1e6))
	if err != nil || header != (Transit{true, ClassBitrate}) || string(node) != string(nodeA) {
		t.Fatal(header, node, err)
	}
	if got, err := ParseBitrate(inner); got != 1e6 || err != nil {
		t.Error(got, err)
	}
	for n := range inner {
		if _, err := ParseBitrate(inner[:n]); err == nil {
			t.Errorf("%d bytes are accepted", n)
		}
	}
}
