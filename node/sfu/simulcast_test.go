package sfu

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/rtcp"
	"pgregory.net/rapid"
)

// streamVideo sends the given layers for d, one frame every 40 ms with keyframes on request, and returns what w
// received.
func (p *client) streamVideo(d time.Duration, w *recordingEgress, layers ...int) []receivedPacket {
	var got []receivedPacket
	for end := p.r.now.Add(d); p.r.now.Before(end); {
		asked := p.egress.takePLIs(p.r.t)
		for _, l := range layers {
			p.sendFrames(slices.Contains(asked, cameraSSRC(l)), l)
		}
		p.r.wait(40 * time.Millisecond)
		got = append(got, w.takeRTP(p.r.t)...)
	}
	return got
}

// Each receiver gets the height it wants regardless of the others, and the sender is told the greatest.
func TestLayerSelectionPerReceiver(t *testing.T) {
	r := newRig(t)
	a, b, c := r.join(1, 3), r.join(2, 3), r.join(3, 3)
	last := func(got []receivedPacket, p *client) int {
		ssrc, _ := p.ssrc(a.camera())
		got = withSSRC(got, ssrc)
		if len(got) == 0 {
			return none
		}
		return int(got[len(got)-1].layer)
	}
	r.effects()
	for _, step := range []struct{ b, c, wantB, wantC int }{{720, 720, 2, 2}, {180, 720, 0, 2}, {360, 180, 1, 0}, {180, 0, 0, none}, {90, -1, 0, 2}} {
		b.setConstraints(-1, step.b)
		c.setConstraints(-1, step.c)
		a.streamVideo(time.Second, b.egress, 0, 1, 2)
		c.egress.takeRTP(t)
		gotB, gotC := last(a.streamVideo(100*time.Millisecond, b.egress, 0, 1, 2), b), last(c.egress.takeRTP(t), c)
		if gotB != step.wantB || gotC != step.wantC {
			t.Errorf("encodings %d and %d for %d and %d", gotB, gotC, step.b, step.c)
		}
	}
	heights := []int{}
	for _, e := range effectsOf[SenderConstraints](r.effects()) {
		if e.Source == a.camera() {
			heights = append(heights, e.MaxHeight)
		}
	}
	if diff := cmp.Diff([]int{180, 90, 2160}, heights[len(heights)-3:]); diff != "" {
		t.Errorf("the sender was told %s", diff)
	}
}

func testSwitchDownWhenEncodingStops(t *testing.T, where placement) {
	r := where.rig(t)
	a, b := r.joinSender(1, 3), r.join(2, 3)
	a.streamVideo(time.Second, b.egress, 0, 1, 2)
	got := a.streamVideo(time.Second, b.egress, 0, 1)
	if len(got) == 0 || got[0].layer != 1 || got[len(got)-1].layer != 1 {
		t.Fatalf("%d packets after the highest encoding stopped", len(got))
	}
	if n := len(got) / 3; n < 8 {
		t.Errorf("%d of 25 frames in the second of the switch", n)
	}
	got = a.streamVideo(time.Second, b.egress, 0, 1, 2)
	if got[len(got)-1].layer != 2 {
		t.Error("no switch up when the highest encoding resumes")
	}
}

func TestStartsOnFirstKeyframeAndSwitchesUp(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 3), r.join(2, 3)
	for l := range 3 {
		a.sendFrames(true, l)
	}
	var layers []byte
	for _, m := range b.egress.takeRTP(t) {
		layers = append(layers, m.layer)
	}
	if diff := cmp.Diff([]byte{0, 0, 0, 1, 1, 1, 2, 2, 2}, layers); diff != "" {
		t.Error(diff)
	}
}

func testOnlyHighestEncodingIsSent(t *testing.T, where placement) {
	r := where.rig(t)
	a, b := r.joinSender(1, 3), r.join(2, 3)
	b.setConstraints(-1, 180)
	got := a.streamVideo(time.Second, b.egress, 2)
	if len(got) == 0 || got[len(got)-1].layer != 2 {
		t.Errorf("%d packets of a sender who has only a higher encoding than wanted", len(got))
	}
}

func testHeightsComeFromKeyframes(t *testing.T, where placement) {
	r := where.rig(t)
	a, b := r.joinSender(1, 2), r.join(2, 1) // two encodings: 180 and 360 by their keyframes, 360 and 720 by convention
	a.sendFrames(true, 0, 1)
	b.egress.takeRTP(t)
	b.setConstraints(-1, 360)
	got := a.streamVideo(time.Second, b.egress, 0, 1)
	if got[len(got)-1].layer != 1 {
		t.Errorf("encoding %d for 360", got[len(got)-1].layer)
	}
}

func TestLatePacketsAroundSwitch(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 3), r.join(2, 3)
	first := a.frame(0, true)
	old := a.frame(0, false)
	oldKey := a.frame(0, true)
	a.send(first...)
	a.send(old[0], old[2])
	a.sendFrames(true, 2)
	before := b.egress.takeRTP(t)
	a.send(old[1])
	got := b.egress.takeRTP(t)
	if len(got) != 1 || got[0].SequenceNumber != before[3].SequenceNumber+1 || got[0].layer != 0 {
		t.Errorf("%d packets for the gap before the switch", len(got))
	}
	a.send(oldKey...)
	if got := b.egress.takeRTP(t); len(got) != 0 {
		t.Errorf("%d packets of the old encoding after the switch, from %d on", len(got), got[0].SequenceNumber)
	}
	a.sendFrames(false, 2)
	if got := b.egress.takeRTP(t); len(got) != 3 || got[0].SequenceNumber != before[7].SequenceNumber+1 {
		t.Errorf("%d packets of the new encoding", len(got))
	}
}

func TestLateKeyframeOfOldEncodingDoesNotSwitch(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 3), r.join(2, 3)
	a.sendFrames(true, 0)
	late := a.frame(0, true)
	a.send(late[1:]...)
	a.sendFrames(true, 2)
	b.egress.takeRTP(t)
	a.send(late[0])
	got := b.egress.takeRTP(t)
	a.sendFrames(false, 2)
	got = append(got, b.egress.takeRTP(t)...)
	if len(got) != 4 || got[3].layer != 2 || int16(got[0].SequenceNumber-got[1].SequenceNumber) >= 0 {
		t.Errorf("%d packets", len(got))
	}
}

// An encoding's sequence numbers jump, as they do when its encoder is recreated.
func TestSenderRestartsSequenceNumbers(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	ssrc, _ := b.ssrc(a.camera())
	a.sendFrames(true, 0)
	a.sendFrames(false, 0)
	lost := a.frame(0, false)
	a.send(lost[0], lost[2])
	before := b.egress.takeRTP(t)
	old := before[0].SequenceNumber
	if place, ok := b.slot(a.camera()).stream.Locate(old); ok {
		old = place.Seq
	}
	a.seq[0] -= 20_000
	a.sendFrames(false, 0)
	a.sendFrames(false, 0)
	if n := len(b.egress.takeRTP(t)); n != 0 {
		t.Errorf("%d packets before a keyframe", n)
	}
	a.egress.takeRTCP(t)
	a.sendFrames(false, 0)
	r.wait(20 * time.Millisecond)
	asked := 0
	for _, p := range a.egress.takeRTCP(t) {
		switch p.(type) {
		case *rtcp.PictureLossIndication:
			asked++
		case *rtcp.TransportLayerNack:
			t.Error("NACK for packets from before the restart")
		}
	}
	if asked != 1 {
		t.Errorf("%d keyframe requests", asked)
	}
	a.sendFrames(true, 0)
	a.sendFrames(false, 0)
	got := b.egress.takeRTP(t)
	last := before[len(before)-1]
	if len(got) != 6 || got[0].SequenceNumber != last.SequenceNumber+1 || int32(got[0].Timestamp-last.Timestamp) <= 0 {
		t.Fatalf("%d packets, the first %+v after %+v", len(got), got[0].Header, last.Header)
	}
	// Jump back to the old numbers, for which the cache now holds different packets.
	a.seq[0] = old
	a.sendFrames(false, 0)
	a.sendFrames(false, 0)
	a.sendFrames(true, 0)
	b.egress.takeRTP(t)
	b.sendRTCP(&rtcp.TransportLayerNack{MediaSSRC: ssrc, Nacks: rtcp.NackPairsFromSequenceNumbers([]uint16{before[1].SequenceNumber})})
	if n := len(b.egress.takeRTP(t)); n != 0 {
		t.Error("a packet from before the restart was retransmitted")
	}
}

// Constraints change, packets are lost and encodings start and stop at random. The receiver gets one stream whose only
// gaps are the lost packets and in which every switch starts with a keyframe.
func TestSimulcastStreamIsContinuous(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := newRig(t)
		a, b := r.join(1, 3), r.join(2, 3)
		ssrc, rtx := b.ssrc(a.camera())
		sending := []int{0, 1, 2}
		var got []receivedPacket
		retransmitted := map[uint16]bool{}
		for range rapid.IntRange(10, 120).Draw(rt, "frames") {
			switch rapid.IntRange(0, 20).Draw(rt, "event") {
			case 0:
				b.setConstraints(-1, rapid.SampledFrom([]int{0, 90, 180, 360, 720, -1}).Draw(rt, "height"))
			case 1:
				sending = rapid.SampledFrom([][]int{{0, 1, 2}, {0, 1}, {0}, {2}, {1, 2}}).Draw(rt, "sending")
			}
			asked := a.egress.takePLIs(t)
			for _, l := range sending {
				packets := a.frame(l, slices.Contains(asked, cameraSSRC(l)) || rapid.IntRange(0, 30).Draw(rt, "key") == 0)
				switch rapid.IntRange(0, 9).Draw(rt, "fate") {
				case 0:
					packets = packets[:2]
				case 1:
					packets[1], packets[2] = packets[2], packets[1]
				case 2:
					packets = append(packets, packets[0])
				}
				a.send(packets...)
			}
			r.wait(time.Duration(rapid.IntRange(1, 60).Draw(rt, "ms")) * time.Millisecond)
			for _, m := range b.egress.takeRTP(t) {
				switch m.SSRC {
				case ssrc:
					got = append(got, m)
				case rtx:
					retransmitted[m.SequenceNumber] = true
				}
			}
		}
		slices.SortStableFunc(got, func(x, y receivedPacket) int { return int(int16(x.SequenceNumber - y.SequenceNumber)) })
		for i := 1; i < len(got); i++ {
			x, y := got[i-1], got[i]
			step := y.SequenceNumber - x.SequenceNumber
			if step == 0 {
				rt.Fatalf("sequence number %d twice", x.SequenceNumber)
			}
			if int32(y.Timestamp-x.Timestamp) < 0 {
				rt.Fatalf("timestamp goes back at %d", y.SequenceNumber)
			}
			pictureIDStep := (y.vp8.PictureID - x.vp8.PictureID) & 0x7fff
			switch {
			case x.layer != y.layer:
				if step != 1 || y.vp8.S != 1 || y.vp8.Payload[0]&1 != 0 {
					rt.Fatalf("switch from encoding %d to %d with a step of %d, start %d", x.layer, y.layer, step, y.vp8.S)
				}
				if pictureIDStep != 1 || y.vp8.TL0PICIDX != x.vp8.TL0PICIDX+1 {
					rt.Fatalf("switch with picture ID %d after %d", y.vp8.PictureID, x.vp8.PictureID)
				}
			case step > 6:
				rt.Fatalf("%d packets missing, at most every third of a frame was lost", step-1)
			case pictureIDStep > 2:
				rt.Fatalf("picture ID %d after %d", y.vp8.PictureID, x.vp8.PictureID)
			}
		}
	})
}
