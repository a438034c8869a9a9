package sfu

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"
)

// rewrittenOffsets returns the payload offsets that the SFU may rewrite: picture ID and TL0PICIDX in the VP8 and VP9
// descriptors that the tests send.
func rewrittenOffsets(c Codec) map[int]bool {
	switch c {
	case VP8:
		return map[int]bool{2: true, 3: true, 4: true}
	case VP9:
		return map[int]bool{1: true, 2: true, 4: true}
	}
	return nil
}

// The payload after the descriptor may be encrypted end to end. It is forwarded byte for byte, also in retransmissions,
// and only the descriptor's numbers are rewritten.
func TestPayloadsAreUnchanged(t *testing.T) {
	for name, codec := range videoCodecs {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			a, b := r.join(1, 1), r.join(2, 1)
			a.codec = codec
			noise := rand.New(rand.NewPCG(1, uint64(codec)))
			var in [][]byte
			for i := range 50 {
				a.tail = make([]byte, noise.IntN(1000))
				for i := range a.tail {
					a.tail[i] = byte(noise.Uint32())
				}
				packets := a.frame(0, i%10 == 0)
				if codec == VP8 {
					for i := range packets {
						packets[i] = append(packets[i], a.tail...)
					}
				}
				in = append(in, packets...)
				a.send(packets...)
			}
			got := b.egress.takeRTP(t)
			ssrc, _ := b.ssrc(a.camera())
			for _, m := range got[100:] {
				b.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: ssrc, Nacks: []rtcp.NackPair{{PacketID: m.SequenceNumber}}})
			}
			retransmitted := b.egress.takeRTP(t)
			if len(got) != len(in) || len(retransmitted) != 50 {
				t.Fatalf("%d packets and %d retransmissions of %d", len(got), len(retransmitted), len(in))
			}
			for i, m := range append(got, retransmitted...) {
				body := m.Payload
				if i >= len(in) {
					i, body = i-50, body[2:]
				}
				var was rtp.Packet
				if err := was.Unmarshal(in[i]); err != nil {
					t.Fatal(err)
				}
				if !equalExcept(was.Payload, body, rewrittenOffsets(codec)) {
					t.Fatalf("packet %d:\ncame in %x\nwent out %x", i, was.Payload, body)
				}
				if codec == AV1 && !equalExcept(was.GetExtension(11), m.GetExtension(11), map[int]bool{1: true, 2: true}) {
					t.Fatalf("packet %d: dependency descriptor %x came in, %x went out", i, was.GetExtension(11), m.GetExtension(11))
				}
			}
		})
	}
}

// equalExcept reports whether a and b are equal apart from the bytes at the given offsets.
func equalExcept(a, b []byte, except map[int]bool) bool {
	a, b = bytes.Clone(a), bytes.Clone(b)
	for i := range except {
		if i < len(a) && i < len(b) {
			a[i], b[i] = 0, 0
		}
	}
	return bytes.Equal(a, b)
}
