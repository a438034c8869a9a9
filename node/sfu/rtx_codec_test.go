package sfu

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/rtcp"
)

// A slot switches between codecs. Each lost packet is retransmitted with its original codec and numbering.
func TestRTXAcrossCodecChanges(t *testing.T) {
	r := newRig(t)
	clients := []*client{r.join(1, 1), r.join(2, 1), r.join(3, 1), r.join(4, 1), r.join(5, 1)}
	for i, codec := range []Codec{AV1, VP9, H264, AV1, VP9} {
		clients[i].codec, clients[i].frameNum[0] = codec, uint16(500-90*i)
	}
	c := r.newClient(9)
	c.Participant = r.room.Join(r.now, c.id, c.egress)
	c.Connected(r.now)
	for _, p := range clients {
		r.apply(r.room.SetConstraints(r.now, c.id, Constraints{LastN: 1, DefaultHeight: 720, Selected: names(p.camera())}))
		p.sendFrames(true, 0)
	}
	sent := c.egress.takeRTP(t)
	if len(sent) != 15 {
		t.Fatalf("%d packets, want 15", len(sent))
	}
	for _, want := range sent {
		c.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: want.SSRC, Nacks: []rtcp.NackPair{{PacketID: want.SequenceNumber}}})
		retransmitted := c.egress.takeRTP(t)
		if len(retransmitted) != 1 {
			t.Fatalf("%d packets for %d of codec %d", len(retransmitted), want.SequenceNumber, want.codec)
		}
		m := retransmitted[0]
		if !m.isRTX || m.codec != want.codec || m.frame != want.frame || m.Timestamp != want.Timestamp {
			t.Errorf("retransmitted: %+v, frame %d, of %+v, frame %d", m.Header, m.frame, want.Header, want.frame)
		}
		if diff := cmp.Diff(want.Payload, m.Payload[2:]); diff != "" {
			t.Errorf("codec %d: %s", m.codec, diff)
		}
	}
}
