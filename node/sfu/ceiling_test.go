package sfu

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/cascade/session"
)

// blockingEgress refuses the packets of one SSRC.
type blockingEgress struct {
	Egress
	ssrc    uint32
	refused int // calls
}

func (e *blockingEgress) IsBlocked(ssrc uint32) bool { return ssrc == e.ssrc }

func (e *blockingEgress) SendRTP(packets ...[]byte) error {
	if e.IsBlocked(binary.BigEndian.Uint32(packets[0][8:])) {
		e.refused++
		return session.ErrCeiling
	}
	return e.Egress.SendRTP(packets...)
}

func (p *client) block(ssrc uint32) *blockingEgress {
	e := &blockingEgress{Egress: p.out, ssrc: ssrc}
	p.out = e
	return e
}

func TestBlockedVideoStopsAndContinuesAtAKeyframe(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	a.sendFrames(true, 0)
	frame := b.egress.takeRTP(t)
	last := frame[len(frame)-1]
	out := b.block(last.SSRC)
	a.egress.takePLIs(t)
	const frames = 30
	for n := range frames {
		a.sendFrames(n == 2, 0)
		a.sendAudio(100)
		r.wait(100 * time.Millisecond)
	}
	audio, _ := b.ssrc(a.mic())
	if got := len(withSSRC(b.egress.takeRTP(t), audio)); got != frames {
		t.Errorf("%d of %d audio packets", got, frames)
	}
	if plis := a.egress.takePLIs(t); out.refused != 1 || len(plis) > 0 {
		t.Errorf("%d refusals and %d keyframe requests, want 1 and 0", out.refused, len(plis))
	}

	out.ssrc = 1
	for range 5 {
		r.wait(100 * time.Millisecond)
		a.sendFrames(false, 0)
	}
	if len(a.egress.takePLIs(t)) == 0 {
		t.Error("no keyframe is requested")
	}
	a.sendFrames(true, 0)
	got := withSSRC(b.egress.takeRTP(t), last.SSRC)
	if len(got) != len(frame) {
		t.Fatalf("%d video packets, want the %d of the keyframe", len(got), len(frame))
	}
	if gap := int(got[0].SequenceNumber-last.SequenceNumber) - 1; gap > len(frame) {
		t.Errorf("%d sequence numbers are skipped, want at most one frame", gap)
	}
}

func TestBlockedRTXLeavesTheVideoAlone(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	a.sendFrames(true, 0)
	ssrc, rtx := b.ssrc(a.camera())
	out := b.block(rtx)
	loseFrame := func() {
		r.wait(200 * time.Millisecond)
		a.sendFrames(false, 0)
		got := withSSRC(b.egress.takeRTP(t), ssrc)
		if len(got) == 0 {
			t.Fatal("the video has stopped")
		}
		b.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: ssrc, Nacks: []rtcp.NackPair{{PacketID: got[0].SequenceNumber}}})
	}
	for range 3 {
		loseFrame()
	}
	if out.refused != 1 || b.down.paddingSlot() != nil {
		t.Errorf("%d refusals, want 1; padding is possible: %t", out.refused, b.down.paddingSlot() != nil)
	}
	out.ssrc = 1
	loseFrame()
	if len(withSSRC(b.egress.takeRTP(t), rtx)) == 0 {
		t.Error("retransmissions do not continue")
	}
}
