package sfu

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// relayRecorder is a RelayEgress that records what it is sent.
type relayRecorder struct {
	rtp       [][]byte
	reports   [][]byte
	classes   []Class
	encodings []int
}

func (l *relayRecorder) Send(_ room.SourceName, encoding int, class Class, b []byte) {
	b = append([]byte(nil), b...)
	if b[1] == packet.TypeSR {
		l.reports = append(l.reports, b)
		return
	}
	l.rtp, l.classes, l.encodings = append(l.rtp, b), append(l.classes, class), append(l.encodings, encoding)
}

// newSubscribedSender returns a sender whose camera and microphone another node subscribes to.
func newSubscribedSender(t testing.TB, encodings int) (*rig, *client, *Relay, *relayRecorder) {
	r := newRig(t)
	a := r.join(1, encodings)
	out := &relayRecorder{}
	y := r.room.JoinRelay(r.now, "far", out)
	r.apply(r.room.Subscribe(r.now, "far", a.camera(), []int{720}))
	r.apply(r.room.Subscribe(r.now, "far", a.mic(), []int{1}))
	return r, a, y, out
}

// relayExtensions returns the extended sequence numbers and relay header extensions of the recorded packets.
func (l *relayRecorder) relayExtensions() (numbers []uint64, ms []packet.RelayExtension) {
	for _, b := range l.rtp {
		m := packet.ReadRelayExtension(b)
		numbers, ms = append(numbers, m.Extended(binary.BigEndian.Uint16(b[2:]))), append(ms, m)
	}
	return numbers, ms
}

func (l *relayRecorder) clear() { *l = relayRecorder{} }

func TestOriginWritesRelayExtension(t *testing.T) {
	_, a, _, out := newSubscribedSender(t, 2)
	a.sendFrames(true, 0)
	a.sendFrames(true, 1)
	a.sendFrames(false, 1)
	a.sendAudio(100)
	_, ms := out.relayExtensions()
	if len(ms) != 10 {
		t.Fatalf("%d packets", len(ms))
	}
	for i, m := range ms {
		if !m.Present() || m.Keyframe() != (i == 0 || i == 3) || int(m.Encoding()) != out.encodings[i] || out.encodings[i] != []int{0, 0, 0, 1, 1, 1, 1, 1, 1, 0}[i] {
			t.Errorf("packet %d of encoding %d: relay header extension %x", i, out.encodings[i], uint64(m))
		}
		if level, ok := m.Level(); ok != (i == 9) || ok && level != 100 {
			t.Errorf("packet %d: level %d, %v", i, level, ok)
		}
	}
}

func TestLayersAndClassesByCodec(t *testing.T) {
	r, a, _, out := newSubscribedSender(t, 1)
	a.sendFrames(true, 0)
	header := func(pt uint8) rtp.Header {
		a.seq[0]++
		return rtp.Header{Version: 2, PayloadType: pt, SSRC: cameraSSRC(0), SequenceNumber: a.seq[0] - 1, Timestamp: a.ts[0]}
	}
	type want struct {
		Class             Class
		Temporal, Spatial uint8
		Discardable       bool
	}
	for i, c := range []struct {
		pt      uint8
		payload []byte
		want    want
	}{
		{100, []byte{0x90, 0xe0, 0x80, 1, 2, 0x00, 1, 7, 7}, want{ClassVideo, 0, 0, false}},
		{100, []byte{0x90, 0xe0, 0x80, 1, 2, 0x40, 1, 7, 7}, want{ClassVideo, 1, 0, false}},
		{100, []byte{0xb0, 0xe0, 0x80, 1, 2, 0x80, 1, 7, 7}, want{ClassDiscardable, 2, 0, true}},
		{101, []byte{0xa8, 0x80, 1, 0x00, 1, 7, 7}, want{ClassVideo, 0, 0, false}},
		{101, []byte{0xe9, 0x80, 1, 2<<5 | 1<<1, 1, 7, 7}, want{ClassDiscardable, 2, 1, true}},
		{101, []byte{0xe8, 0x80, 1, 2<<5 | 0<<1, 1, 7, 7}, want{ClassVideo, 2, 0, false}},
		{101, []byte{0xe9, 0x80, 1, 1<<5 | 1<<1, 1, 7, 7}, want{ClassVideo, 1, 1, false}}, // temporal layer 2 references it
		{101, []byte{0xe9, 0x80, 1, 0<<5 | 1<<1, 1, 7, 7}, want{ClassVideo, 0, 1, false}}, // the next picture references it
		{107, []byte{0x67, 1, 2}, want{ClassVideo, 0, 0, false}},
		{107, []byte{0x01, 1, 2}, want{ClassDiscardable, 0, 0, true}},
		{107, []byte{0x41, 1, 2}, want{ClassVideo, 0, 0, false}},
	} {
		out.clear()
		a.send(a.marshal(header(c.pt), c.payload))
		_, ms := out.relayExtensions()
		if len(ms) != 1 {
			t.Fatalf("case %d: %d packets", i, len(ms))
		}
		spatial := uint8(ms[0]>>19) & 7 // bits 5-3 of byte 3
		got := want{out.classes[0], ms[0].Temporal(), spatial, ms[0].Discardable()}
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("case %d: %s", i, diff)
		}
	}
	r.apply(r.room.SetDominant(r.now, a.id, nil))
	out.clear()
	a.codec = VP8
	a.sendFrames(true, 0)
	a.sendAudio(100)
	if diff := cmp.Diff([]Class{ClassSpeaker, ClassSpeaker, ClassSpeaker, ClassAudio}, out.classes); diff != "" {
		t.Errorf("classes of the dominant speaker: %s", diff)
	}
	r.apply(r.room.SetDominant(r.now, endpoint(9), nil))
	out.clear()
	a.sendFrames(false, 0)
	if out.classes[0] != ClassVideo {
		t.Errorf("previous dominant speaker: class %d", out.classes[0])
	}
}

// Extended sequence numbers increase across wraps, stream restarts, layer switches and a rejoin.
func TestExtendedSequenceNumbersIncrease(t *testing.T) {
	r, a, _, out := newSubscribedSender(t, 2)
	a.seq[1] = 65_530
	step := func(sendVideo func()) (numbers []uint64) {
		t.Helper()
		out.clear()
		sendVideo()
		numbers, ms := out.relayExtensions()
		if len(numbers) == 0 {
			t.Fatal("no packets were relayed")
		}
		for i := range ms {
			if out.encodings[i] != 1 {
				t.Fatal("the wrong encoding was relayed")
			}
		}
		return numbers
	}
	last := uint64(0)
	grows := func(what string, numbers []uint64, maxStep uint64) {
		t.Helper()
		for i, n := range numbers {
			if last != 0 && (n <= last || n-last > maxStep) {
				t.Errorf("%s, packet %d: %d after %d", what, i, n, last)
			}
			last, maxStep = n, 1
		}
	}
	grows("start", step(func() { a.sendFrames(true, 1) }), 0)
	grows("wrap", step(func() {
		for range 6 {
			a.sendFrames(false, 1)
		}
	}), 1)
	a.seq[1] -= 20_000
	grows("restart", step(func() {
		a.sendFrames(false, 1)
		a.sendFrames(true, 1)
	}), 1<<20)
	r.apply(r.room.Subscribe(r.now, "far", a.camera(), []int{180}))
	a.sendFrames(false, 0)
	r.wait(20 * time.Millisecond)
	a.sendFrames(true, 0)
	a.sendFrames(false, 0)
	r.apply(r.room.Subscribe(r.now, "far", a.camera(), []int{720}))
	r.wait(20 * time.Millisecond)
	grows("switched away and back", step(func() { a.sendFrames(true, 1) }), 1<<20)
	r.now = r.now.Add(30 * time.Second)
	r.apply(r.room.Leave(r.now, a.id))
	a.Participant = r.room.Join(r.now, a.id, a.egress)
	a.Connected(r.now)
	r.apply(r.room.SetSources(r.now, a.id, a.sources(2)))
	a.seq[1] = 5
	grows("joined again", step(func() { a.sendFrames(true, 1) }), 1<<40)
	// A late packet keeps its own number.
	out.clear()
	late := a.frame(1, false)
	a.send(late[0], late[2], late[1])
	numbers, _ := out.relayExtensions()
	if diff := cmp.Diff([]uint64{last + 1, last + 3, last + 2}, numbers); diff != "" {
		t.Errorf("out of order: %s", diff)
	}
}

// A packet that the sender's uplink lost is relayed when its retransmission arrives.
func TestRecoveredPacketsAreRelayed(t *testing.T) {
	_, a, _, out := newSubscribedSender(t, 1)
	a.sendFrames(true, 0)
	f := a.frame(0, false)
	a.send(f[0], f[2])
	out.clear()
	p := unmarshal(t, f[1])
	rtx := &rtp.Packet{Header: p.Header, Payload: append(binary.BigEndian.AppendUint16(nil, p.SequenceNumber), p.Payload...)}
	rtx.PayloadType, rtx.SSRC, rtx.SequenceNumber = 96, cameraRTX(0), 1
	b, err := rtx.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	a.send(b)
	if len(out.rtp) != 1 {
		t.Fatalf("%d packets", len(out.rtp))
	}
	got := unmarshal(t, out.rtp[0])
	if got.SSRC != p.SSRC || got.SequenceNumber != p.SequenceNumber || got.PayloadType != p.PayloadType || !cmp.Equal(got.Payload, p.Payload) {
		t.Errorf("%+v, want %+v", got, p)
	}
}

// Sender reports are relayed once per second and encoding with the sender's time unchanged, which preserves lip sync at
// the leaf.
func TestSenderReportsAreRelayed(t *testing.T) {
	r, a, y, out := newSubscribedSender(t, 2)
	theirs := packet.NTP(r.now.Add(-77 * time.Hour))
	for range 20 {
		a.sendRTCP(&rtcp.SenderReport{SSRC: cameraSSRC(1), NTPTime: theirs, RTPTime: 5, PacketCount: 6, OctetCount: 7})
		r.wait(100 * time.Millisecond)
	}
	a.sendRTCP(&rtcp.SenderReport{SSRC: micSSRC, NTPTime: theirs + 1, RTPTime: 8, Reports: []rtcp.ReceptionReport{{SSRC: 5}}})
	var got []rtcp.SenderReport
	for _, b := range out.reports {
		ps, err := rtcp.Unmarshal(b)
		if err != nil || len(ps) != 1 {
			t.Fatalf("%x: %v", b, err)
		}
		got = append(got, *ps[0].(*rtcp.SenderReport))
	}
	video := rtcp.SenderReport{SSRC: cameraSSRC(1), NTPTime: theirs, RTPTime: 5, PacketCount: 6, OctetCount: 7}
	audio := rtcp.SenderReport{SSRC: micSSRC, NTPTime: theirs + 1, RTPTime: 8}
	want := []rtcp.SenderReport{video, video, video, audio}
	for i := range got {
		got[i].Reports, got[i].ProfileExtensions = nil, nil
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatal(diff)
	}
	r.now = r.now.Add(150 * time.Millisecond)
	b, err := rtcp.Marshal([]rtcp.Packet{&rtcp.ReceiverReport{Reports: []rtcp.ReceptionReport{
		{SSRC: micSSRC, LastSenderReport: packet.ShortNTP(theirs + 1), Delay: 65536 / 20},
	}}})
	if err != nil {
		t.Fatal(err)
	}
	y.Feedback(a.mic(), 0, b, r.now)
	if d := y.rttOrDefault(); d < 99*time.Millisecond || d > 101*time.Millisecond {
		t.Errorf("round trip %v, want 100 ms", d)
	}
}

// A peer may forward only one encoding of video that lacks the bit.
func TestRelayedVideoIsPerEncoding(t *testing.T) {
	_, a, _, out := newSubscribedSender(t, 1)
	a.sendFrames(true, 0)
	if _, all := out.relayExtensions(); len(all) == 0 || all[0] != all[0].WithPerEncoding() {
		t.Errorf("%x", all)
	}
}
