package sfu

import (
	"slices"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/google/go-cmp/cmp"
)

// unwrapRTX returns the original sequence number and payload of an RTX packet.
func unwrapRTX(m receivedPacket) (uint16, []byte) {
	return uint16(m.Payload[0])<<8 | uint16(m.Payload[1]), m.Payload[2:]
}

func TestNACKIsAnsweredFromCache(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	ssrc, rtx := b.ssrc(a.camera())
	a.sendFrames(true, 0)
	for range 3 {
		a.sendFrames(false, 0)
	}
	sent := b.egress.takeRTP(t)
	nack := func(seqs ...uint16) []receivedPacket {
		b.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: ssrc, Nacks: rtcp.NackPairsFromSequenceNumbers(seqs)})
		return b.egress.takeRTP(t)
	}
	got := nack(sent[4].SequenceNumber, sent[7].SequenceNumber)
	if len(got) != 2 {
		t.Fatalf("%d packets, want 2", len(got))
	}
	for i, want := range []receivedPacket{sent[4], sent[7]} {
		m := got[i]
		seq, body := unwrapRTX(m)
		if m.SSRC != rtx || m.PayloadType != 96 || seq != want.SequenceNumber || m.Timestamp != want.Timestamp || m.Marker != want.Marker {
			t.Errorf("retransmission %+v of %d, want %+v", m.Header, seq, want.Header)
		}
		if diff := cmp.Diff(want.Payload, body); diff != "" {
			t.Errorf("payload: %s", diff)
		}
	}
	if got[1].SequenceNumber != got[0].SequenceNumber+1 {
		t.Errorf("retransmissions are numbered %d, %d", got[0].SequenceNumber, got[1].SequenceNumber)
	}
	if n := len(nack(sent[4].SequenceNumber)); n != 0 {
		t.Error("retransmitted within a round trip")
	}
	r.now = r.now.Add(defaultRTT)
	if n := len(nack(sent[4].SequenceNumber)); n != 1 {
		t.Error("not retransmitted after a round trip")
	}
	if n := len(nack(sent[11].SequenceNumber+1, sent[0].SequenceNumber-1)); n != 0 {
		t.Error("retransmitted packets that were never sent")
	}
}

func TestRTXAcrossLayerSwitch(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 3), r.join(2, 3)
	ssrc, _ := b.ssrc(a.camera())
	a.sendFrames(true, 0)
	a.sendFrames(false, 0)
	a.sendFrames(true, 2)
	a.sendFrames(false, 2)
	sent := b.egress.takeRTP(t)
	for _, want := range []receivedPacket{sent[1], sent[4], sent[7], sent[10]} {
		b.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: ssrc, Nacks: rtcp.NackPairsFromSequenceNumbers([]uint16{want.SequenceNumber})})
		got := b.egress.takeRTP(t)
		if len(got) != 1 {
			t.Fatalf("packet %d of encoding %d was not retransmitted", want.SequenceNumber, want.layer)
		}
		_, body := unwrapRTX(got[0])
		if diff := cmp.Diff(want.Payload, body); diff != "" || got[0].Timestamp != want.Timestamp {
			t.Errorf("encoding %d: timestamp %d, want %d; payload %s", want.layer, got[0].Timestamp, want.Timestamp, diff)
		}
	}
}

func TestRetransmissionsAreBounded(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	ssrc, _ := b.ssrc(a.camera())
	a.sendFrames(true, 0)
	big := make([]byte, 1100)
	for range 300 {
		a.send(append(a.packet(0, false, false, true), big...))
		r.now = r.now.Add(time.Millisecond)
	}
	sent := b.egress.takeRTP(t)
	var all []uint16
	for _, m := range sent {
		all = append(all, m.SequenceNumber)
	}
	octets := 0
	ask := func() {
		b.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: ssrc, Nacks: rtcp.NackPairsFromSequenceNumbers(all)})
		for _, m := range b.egress.takeRTP(t) {
			octets += len(m.Payload) - 2 + headerSize
		}
	}
	ask()
	if octets < 100<<10 || octets > downlinkRTXBurst {
		t.Errorf("%d bytes at once", octets)
	}
	octets = 0
	for range 10 {
		r.now = r.now.Add(100 * time.Millisecond)
		ask()
	}
	if octets < downlinkRTXRate/2 || octets > downlinkRTXRate {
		t.Errorf("%d bytes in a second", octets)
	}
	if b.Counters().RetransmitsRefused == 0 {
		t.Error("nothing was refused")
	}
}

func TestUplinkLossIsRepairedForAllReceivers(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	c := r.join(3, 1)
	a.sendFrames(true, 0)
	b.egress.takeRTP(t)
	c.egress.takeRTP(t)
	lost := a.frame(0, false)
	a.send(lost[0], lost[2])
	a.egress.takeRTCP(t)
	r.wait(20 * time.Millisecond)
	var asked []uint16
	for _, p := range a.egress.takeRTCP(t) {
		if p, ok := p.(*rtcp.TransportLayerNack); ok {
			if p.MediaSSRC != cameraSSRC(0) {
				t.Errorf("NACK for SSRC %d", p.MediaSSRC)
			}
			for _, n := range p.Nacks {
				asked = append(asked, n.PacketList()...)
			}
		}
	}
	want := uint16(lost[1][2])<<8 | uint16(lost[1][3])
	if diff := cmp.Diff([]uint16{want}, asked); diff != "" {
		t.Fatalf("NACKed: %s", diff)
	}
	a.send(wrapRTX(lost[1], 0, 7))
	for _, p := range []*client{b, c} {
		got := p.egress.takeRTP(t)
		if len(got) != 3 || got[2].SequenceNumber != got[0].SequenceNumber+1 || got[2].PayloadType != 100 {
			t.Errorf("%d packets, the last %+v", len(got), got[len(got)-1].Header)
		}
	}
	a.send(wrapRTX(lost[1], 0, 8))
	a.send(lost[1])
	if len(b.egress.takeRTP(t)) != 0 {
		t.Error("the same packet twice")
	}
	counters := a.Counters()
	if counters.Recovered != 1 || counters.Duplicates != 2 || counters.NACKsSent != 1 {
		t.Errorf("counters %+v", counters)
	}
}

// wrapRTX wraps a packet of a camera encoding as its sender would.
func wrapRTX(b []byte, layer int, seq uint16) []byte {
	out := append([]byte{}, b[:headerSize]...)
	out[1] = out[1]&0x80 | 96
	out[2], out[3] = byte(seq>>8), byte(seq)
	ssrc := cameraRTX(layer)
	out[8], out[9], out[10], out[11] = byte(ssrc>>24), byte(ssrc>>16), byte(ssrc>>8), byte(ssrc)
	out = append(out, b[2], b[3])
	return append(out, b[headerSize:]...)
}

func TestProbesAreDropped(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	a.sendFrames(true, 0)
	b.egress.takeRTP(t)
	probe := wrapRTX(a.packet(0, false, false, false), 0, 1)[:headerSize]
	probe = append(probe, 0, 0, 0, 4)
	probe[0] |= 0x20
	a.send(probe)
	if got, c := b.egress.takeRTP(t), a.Counters(); len(got) != 0 || c.Malformed != 0 || c.Unknown != 0 {
		t.Errorf("%d packets, counters %+v", len(got), c)
	}
}

func TestUnrecoveredLossRequestsKeyframe(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	_ = b
	a.sendFrames(true, 0)
	r.wait(100 * time.Millisecond)
	lost := a.frame(0, false)
	a.send(lost[0], lost[2])
	a.egress.takeRTCP(t)
	asked := 0
	for range 30 {
		a.sendFrames(false, 0)
		r.wait(40 * time.Millisecond)
		asked += len(a.egress.takePLIs(t))
	}
	if asked == 0 {
		t.Error("no keyframe was requested")
	}
}

// After an outage a sender probes its uplink with the packets that were lost. Those stale frames are not forwarded:
// receivers resync on a keyframe and see no gap.
func TestUplinkOutage(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 0)
	a.sendFrames(true, 0)
	for range 10 {
		r.wait(33 * time.Millisecond)
		a.sendFrames(false, 0)
	}
	before := b.egress.takeRTP(t)
	a.egress.takePLIs(t)
	lost := slices.Concat(a.frame(0, false), a.frame(0, false), a.frame(0, false), a.frame(0, false))
	r.wait(2 * time.Second)
	for i, p := range lost[:4] {
		a.send(wrapRTX(p, 0, uint16(i)))
	}
	r.wait(20 * time.Millisecond)
	if asked := a.egress.takePLIs(t); !slices.Contains(asked, cameraSSRC(0)) {
		t.Error("no keyframe was requested")
	}
	a.sendFrames(false, 0)
	if n := len(b.egress.takeRTP(t)); n != 0 {
		t.Errorf("%d packets from before the outage, or that depend on them", n)
	}
	a.sendFrames(true, 0)
	a.sendFrames(false, 0)
	after := b.egress.takeRTP(t)
	if len(after) != 6 || after[0].SequenceNumber != before[len(before)-1].SequenceNumber+1 {
		t.Errorf("%d packets, %d after %d", len(after), after[0].SequenceNumber, before[len(before)-1].SequenceNumber)
	}
}

// The lost end of a static frame is forwarded however late it arrives, because nothing newer exists.
func TestLateEndOfStaticFrameIsForwarded(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 0)
	a.sendFrames(true, 0)
	r.wait(time.Second)
	slide := a.frame(0, false)
	a.send(slide[:2]...)
	r.wait(time.Second)
	b.egress.takeRTP(t)
	a.egress.takePLIs(t)
	a.send(wrapRTX(slide[2], 0, 1))
	r.wait(20 * time.Millisecond)
	if got, asked := b.egress.takeRTP(t), a.egress.takePLIs(t); len(got) != 1 || len(asked) != 0 {
		t.Errorf("%d packets, PLIs for %v", len(got), asked)
	}
}

// A receiver NACKs a packet of the last speaker but one, after the last speaker has left.
func TestNACKForEmptySlot(t *testing.T) {
	r := newRig(t)
	c := r.join(3, 1)
	look := func(lastN int, at byte) {
		r.apply(r.room.SetConstraints(r.now, c.id, Constraints{LastN: lastN, DefaultHeight: 720, OnStage: names(r.clients[at].camera())}))
	}
	c.setConstraints(1, 720)
	a, b := r.join(1, 1), r.join(2, 1)
	look(1, a.n)
	a.sendFrames(true, 0)
	lost := c.egress.takeRTP(t)[0]
	look(1, b.n)
	look(0, b.n)
	r.apply(r.room.Leave(r.now, b.id))
	c.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: lost.SSRC, Nacks: []rtcp.NackPair{{PacketID: lost.SequenceNumber}}})
	if got := c.egress.takeRTP(t); len(got) != 1 || got[0].sender != a.n {
		t.Errorf("retransmitted: %v", got)
	}
}
