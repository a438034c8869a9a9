package sfu

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

func compound(t testing.TB, ps ...rtcp.Packet) []byte {
	t.Helper()
	b, err := rtcp.Marshal(ps)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func nackOf(seqs ...uint16) rtcp.Packet {
	return &rtcp.TransportLayerNack{MediaSSRC: cameraSSRC(0), Nacks: rtcp.NackPairsFromSequenceNumbers(seqs)}
}

// A packet that another node NACKs is retransmitted unchanged, at most once per round trip.
func TestRelayRetransmitsOncePerRTT(t *testing.T) {
	r, a, y, out := newSubscribedSender(t, 1)
	y.SetRTT(80 * time.Millisecond)
	a.sendFrames(true, 0)
	for range 5 {
		a.sendFrames(false, 0)
	}
	was := out.rtp
	ask := func() [][]byte {
		out.clear()
		y.Feedback(a.camera(), 0, compound(t, nackOf(a.seq[0]-18, a.seq[0]-1, a.seq[0]+5)), r.now)
		return out.rtp
	}
	want := [][]byte{was[0], was[17]}
	if diff := cmp.Diff(want, ask()); diff != "" {
		t.Error(diff)
	}
	r.now = r.now.Add(79 * time.Millisecond)
	if n := len(ask()); n != 0 {
		t.Errorf("%d retransmissions within a round trip", n)
	}
	r.now = r.now.Add(time.Millisecond)
	if diff := cmp.Diff(want, ask()); diff != "" {
		t.Error(diff)
	}
	if n := y.Counters(); n.Retransmitted != 4 || n.RetransmitsRefused != 5 {
		t.Errorf("counted %+v", n)
	}
}

// The retransmission rate and burst of one source are limited.
func TestRelayRTXBudget(t *testing.T) {
	r, a, y, _ := newSubscribedSender(t, 1)
	y.SetRTT(time.Millisecond)
	big := func() {
		b := append(a.frame(0, false)[0], make([]byte, 1100)...)
		a.seq[0] -= 2
		a.send(b)
	}
	a.sendFrames(true, 0)
	for range 400 {
		big()
	}
	var seqs []uint16
	for i := range uint16(200) {
		seqs = append(seqs, a.seq[0]-1-i)
	}
	for range 100 {
		r.now = r.now.Add(20 * time.Millisecond)
		y.Feedback(a.camera(), 0, compound(t, nackOf(seqs...)), r.now)
	}
	n := y.Counters().Retransmitted
	if minPackets, maxPackets := uint64(2*subscriptionRTXRate/1250), uint64((2*subscriptionRTXRate+subscriptionRTXBurst)/1150); n < minPackets || n > maxPackets {
		t.Errorf("%d packets in two seconds, want %d to %d", n, minPackets, maxPackets)
	}
}

// Only some of a node's continuous keyframe requests are passed on.
func TestRelayKeyframeRequestsAreRateLimited(t *testing.T) {
	r, a, y, _ := newSubscribedSender(t, 1)
	y.SetRTT(20 * time.Millisecond)
	a.sendFrames(true, 0)
	r.wait(300 * time.Millisecond)
	a.egress.takePLIs(t)
	asked := 0
	for range 100 {
		a.sendFrames(false, 0)
		for i := range 5 {
			ps := []rtcp.Packet{&rtcp.PictureLossIndication{MediaSSRC: cameraSSRC(0)}, &rtcp.FullIntraRequest{FIR: []rtcp.FIREntry{{SSRC: cameraSSRC(0)}}}}
			y.Feedback(a.camera(), 0, compound(t, ps[i%2]), r.now)
		}
		r.wait(100 * time.Millisecond)
		asked += len(a.egress.takePLIs(t))
	}
	if asked < 8 || asked > 50 || y.Counters().KeyframeRequests > 21 {
		t.Errorf("%d requests in 10 s, %+v", asked, y.Counters())
	}
}

// A PLI that crosses a keyframe in flight is answered by that keyframe.
func TestPLIThatCrossesKeyframeIsIgnored(t *testing.T) {
	r, a, y, _ := newSubscribedSender(t, 1)
	y.SetRTT(100 * time.Millisecond)
	for step, c := range []struct {
		after time.Duration
		want  int
	}{{99 * time.Millisecond, 0}, {100 * time.Millisecond, 1}} {
		a.sendFrames(false, 0)
		r.wait(time.Second)
		a.sendFrames(true, 0)
		a.egress.takePLIs(t)
		r.now = r.now.Add(c.after)
		y.Feedback(a.camera(), 0, compound(t, &rtcp.PictureLossIndication{MediaSSRC: cameraSSRC(0)}), r.now)
		if n := len(a.egress.takePLIs(t)); n != c.want {
			t.Errorf("step %d: %d requests", step, n)
		}
	}
}

// Feedback names sources without a subscription or encodings that do not exist, or is not RTCP at all.
func TestInvalidRelayFeedbackIsIgnored(t *testing.T) {
	r, a, y, out := newSubscribedSender(t, 1)
	b := r.join(2, 1)
	a.sendFrames(true, 0)
	r.wait(time.Second)
	a.egress.takePLIs(t)
	b.egress.takePLIs(t)
	out.clear()
	both := compound(t, nackOf(a.seq[0]-1), &rtcp.PictureLossIndication{MediaSSRC: cameraSSRC(0)}, &rtcp.ReceiverReport{Reports: []rtcp.ReceptionReport{{}}})
	y.Feedback(b.camera(), 0, both, r.now)
	y.Feedback("", 0, both, r.now)
	y.Feedback(a.camera(), 1, both, r.now)
	y.Feedback(a.camera(), -1, both, r.now)
	y.Feedback(a.mic(), 0, both, r.now)
	y.Feedback(a.camera(), 0, []byte{0x80, 205, 0, 9}, r.now)
	r.apply(r.room.Subscribe(r.now, "far", a.camera(), nil))
	y.Feedback(a.camera(), 0, both, r.now)
	r.apply(r.room.LeaveRelay(r.now, "far"))
	y.Feedback(a.camera(), 0, both, r.now)
	y.Feedback(a.mic(), 0, both, r.now)
	if len(out.rtp) != 0 || len(a.egress.takePLIs(t)) != 0 || len(b.egress.takePLIs(t)) != 0 || y.Counters().Malformed != 1 {
		t.Errorf("%d packets, %+v", len(out.rtp), y.Counters())
	}
}

// Nothing that another node sends may cause a panic or leak the relay header extension to a client.
func FuzzBetweenNodes(f *testing.F) {
	r := newRig(f)
	sender := r.newClient(1)
	plain := sender.frame(0, true)[0]
	f.Add(plain, 0)
	f.Add(packet.AppendWithRelayExtension(nil, plain, packet.NewRelayExtension(0).WithCycle(5).WithVideo(true, &packet.Descriptor{})), 0)
	f.Add(packet.AppendWithRelayExtension(nil, withExtensionProfile(f, plain, 0x1000), packet.NewRelayExtension(1).WithCycle(5)), 1)
	f.Add(compound(f, nackOf(3, 4), &rtcp.PictureLossIndication{}, &rtcp.FullIntraRequest{FIR: []rtcp.FIREntry{{}}}), 0)
	f.Add(compound(f, &rtcp.SenderReport{SSRC: cameraSSRC(0), NTPTime: 1 << 63, Reports: []rtcp.ReceptionReport{{}}}), 0)
	f.Fuzz(func(t *testing.T, b []byte, encoding int) {
		r := newRig(t)
		a := r.newClient(1)
		delete(r.clients, 1) // it is at another node
		m := r.room.JoinRemote(r.now, a.id, nullUpstream{})
		r.apply(r.room.SetSources(r.now, a.id, a.sources(2)))
		c := r.join(2, 1)
		y := r.room.JoinRelay(r.now, "far", &relayRecorder{})
		r.apply(r.room.Subscribe(r.now, "far", a.camera(), []int{720}))
		ext := packet.NewRelayExtension(0).WithCycle(5).WithVideo(true, &packet.Descriptor{})
		for i := range 3 {
			m.RTP("upstream", a.camera(), 0, packet.AppendWithRelayExtension(nil, a.frame(0, true)[i], ext), r.now)
		}
		m.RTP("upstream", a.camera(), encoding, append([]byte(nil), b...), r.now)
		m.RTP("upstream", a.mic(), encoding, append([]byte(nil), b...), r.now)
		m.RTCP(a.camera(), encoding, b, r.now)
		y.Feedback(a.camera(), encoding, b, r.now)
		m.Tick(r.now)
		r.wait(20 * time.Millisecond)
		for _, b := range c.egress.rtp {
			var p rtp.Packet
			if p.Unmarshal(b) != nil {
				continue // it was malformed on arrival
			}
			if packet.ReadRelayExtension(b).Present() {
				t.Fatalf("a client got the relay header extension in %x", b)
			}
		}
	})
}
