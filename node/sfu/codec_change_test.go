package sfu

import (
	"testing"
	"time"

	"github.com/pion/rtcp"
)

// A sender changes codec on the same SSRC without signaling. The new codec starts at a keyframe, which is requested,
// and late packets of the old codec are dropped.
func TestCodecChangeOnSameSSRC(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	a.codec, a.frameNum[0] = AV1, 40000
	a.sendFrames(true, 0)
	a.sendFrames(false, 0)
	late := a.frame(0, false)
	got := b.egress.takeRTP(t)
	r.wait(time.Second)
	a.egress.takeRTCP(t)

	a.codec = VP9
	a.sendFrames(false, 0)
	r.wait(20 * time.Millisecond)
	if n := len(b.egress.takeRTP(t)); n != 0 {
		t.Errorf("%d packets of the new codec before a keyframe", n)
	}
	if n := len(a.egress.takePLIs(t)); n != 1 {
		t.Errorf("%d keyframe requests", n)
	}
	a.sendFrames(true, 0)
	a.send(late...)
	a.sendFrames(false, 0)
	got = append(got, b.egress.takeRTP(t)...)
	if len(got) != 12 {
		t.Errorf("%d packets, want two frames of each codec", len(got))
	}
	checkStream(t, got)
	ssrc, _ := b.ssrc(a.camera())
	b.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: ssrc, Nacks: []rtcp.NackPair{{PacketID: got[1].SequenceNumber}, {PacketID: got[7].SequenceNumber}}})
	if retransmitted := b.egress.takeRTP(t); len(retransmitted) != 1 || retransmitted[0].codec != VP9 || !retransmitted[0].isRTX {
		t.Errorf("retransmitted: %+v", retransmitted)
	}
	r.wait(time.Second)
	if n := len(a.egress.takePLIs(t)); n != 0 {
		t.Errorf("%d keyframe requests after the new codec started", n)
	}
}
