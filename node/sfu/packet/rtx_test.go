package packet

import (
	"bytes"
	"testing"

	"github.com/pion/rtp"
)

func TestRTXRoundTrip(t *testing.T) {
	for _, padding := range []byte{0, 5} {
		original := example(t, 0xbede, padding)
		var h Header
		if err := Parse(original, allExtensions, &h); err != nil {
			t.Fatal(err)
		}
		rtx := AppendRTX(make([]byte, 0, 1500), original, h.Payload, 96, h.Seq)
		Patch(rtx, 9, h.TS, 1234)
		var r Header
		if err := Parse(rtx, allExtensions, &r); err != nil {
			t.Fatal(err)
		}
		if r.PayloadType != 96 || r.Seq != 9 || r.SSRC != 1234 || !r.Marker || r.TS != h.TS {
			t.Errorf("retransmission header = %+v", r)
		}
		got, ok := UnwrapRTX(rtx, &r, 100, 0xdeadbeef)
		if !ok || !bytes.Equal(got, original) {
			t.Errorf("got  %x\nwant %x", got, original)
		}
	}
}

func TestUnwrapRTXRejectsPaddingOnly(t *testing.T) {
	b := append([]byte{0xa0, 96}, make([]byte, 10)...)
	b = append(b, 0, 0, 0, 4)
	var h Header
	if err := Parse(b, allExtensions, &h); err != nil {
		t.Fatal(err)
	}
	if !h.PaddingOnly() {
		t.Error("padding counted as payload")
	}
	if _, ok := UnwrapRTX(b, &h, 100, 1); ok {
		t.Error("found a packet in a probe")
	}
}

func TestPadding(t *testing.T) {
	b, transport, sendTime := AppendPadding([]byte{1, 2}, allExtensions, 96, 7, 8, 9)
	b = b[2:]
	PatchTransportSeq(b, transport, 0x1234)
	PatchSendTime(b, sendTime, 0x56789a)
	var p rtp.Packet
	if err := p.Unmarshal(b); err != nil || len(b) != PaddingSize {
		t.Fatalf("%x: %v", b, err)
	}
	if len(p.Payload) != 0 || p.PayloadType != 96 || p.SequenceNumber != 7 || p.Timestamp != 8 || p.SSRC != 9 {
		t.Errorf("%+v", p)
	}
	if !bytes.Equal(p.GetExtension(allExtensions.TransportSeq), []byte{0x12, 0x34}) || !bytes.Equal(p.GetExtension(allExtensions.SendTime), []byte{0x56, 0x78, 0x9a}) {
		t.Errorf("extensions %x, %x", p.GetExtension(allExtensions.TransportSeq), p.GetExtension(allExtensions.SendTime))
	}
}
