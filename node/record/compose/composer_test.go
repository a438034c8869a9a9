package compose

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/at-wat/ebml-go"
	"github.com/at-wat/ebml-go/webm"
	"github.com/google/go-cmp/cmp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/record/bitstream"
	"github.com/atoll-mesh/atoll/node/record/timeline"
	"github.com/atoll-mesh/atoll/node/record/vp8"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/tools/load/trace"
)

func (rec *recording) wantShown(t *testing.T, want map[time.Duration]int) {
	t.Helper()
	for at, id := range want {
		if got := rec.shownAt(at); got != id {
			t.Errorf("at %v the video shows %d, want %d", at, got, id)
		}
	}
	if n := rec.skips(); n > 0 {
		t.Errorf("%d frames lack the one before", n)
	}
}

func (rec *recording) wantLipSync(t *testing.T, s *sender, from time.Duration) {
	t.Helper()
	errs := rec.lipSync(s, from)
	// A tone whose first packets are lost starts late.
	if len(errs) < 3 || errs[0] < -80*milli || errs[len(errs)-1-len(errs)/10] > 80*milli {
		t.Fatalf("the tones of sender %d are late by %v", s.id, errs)
	}
	t.Logf("sender %d: %d tones are late by %v to %v, median %v", s.id, len(errs), errs[0], errs[len(errs)-1], errs[len(errs)/2])
}

// meeting has three senders with drifting clocks take turns of 7 s on a lossy network.
func meeting(t testing.TB, ppm float64) *rig {
	r := newRig(t)
	r.loss, r.jitter = 0.02, 60*milli
	r.join(ppm)
	r.join(-ppm)
	r.join(0)
	r.every(0, 7*second, func(n int) { r.show(r.senders[n%3], false) })
	return r
}

func TestMeeting(t *testing.T) {
	r := meeting(t, 3000) // drifts as far in 42 s as 100 ppm do in 20 minutes
	rec := r.finish(42 * second)
	rec.wantShown(t, map[time.Duration]int{100 * milli: 1, 6900 * milli: 1, 7100 * milli: 2, 14100 * milli: 3, 21100 * milli: 1, 42 * second: 3})
	for _, s := range r.senders {
		rec.wantLipSync(t, s, 0)
		if n := len(rec.tones(s)); n < 42 || n > 43 {
			t.Errorf("%d tones of sender %d", n, s.id)
		}
	}
	if still := rec.longestStill(0); still > 2*frameInterval {
		t.Errorf("the video freezes for %v", still)
	}
}

func TestWithoutSenderReports(t *testing.T) {
	r := newRig(t)
	r.jitter = 100 * milli
	s := r.join(5000)
	s.unreported, s.camera.latency = true, 40*milli
	r.show(s, false)
	rec := r.finish(30 * second)
	rec.wantLipSync(t, s, 0)
}

func TestTimestampsThatJump(t *testing.T) {
	for _, jump := range []time.Duration{-time.Hour, -5 * second, 5 * second, time.Hour} {
		r := newRig(t)
		s := r.join(0)
		r.show(s, false)
		r.runUntil(4500 * milli)
		s.unreported, s.camera.latency = true, 40*milli // the reports before are wrong from now on
		s.microphone.base += uint32(jump / milli * 48)
		s.camera.base += uint32(jump / milli * 90)
		rec := r.finish(10 * second)
		rec.wantLipSync(t, s, 5*second)
		if n := len(rec.tones(s)); n != 10 {
			t.Errorf("a jump by %v leaves %d tones", jump, n)
		}
	}
}

func TestSteppedSystemClock(t *testing.T) {
	r := newRig(t)
	s := r.join(0)
	s.unreported = true
	r.show(s, false)
	r.every(s.start+second, second, func(n int) {
		ntp := packet.NTP(r.clock().Add(time.Minute))
		b := packet.AppendSR(nil, s.microphone.ssrc, ntp, s.microphone.base+uint32(n+1)*48000, 0, 0, "")
		r.RTCP(r.clock(), packet.AppendSR(b, s.camera.ssrc, ntp, s.camera.base+uint32(n+1)*90000, 0, 0, ""))
	})
	rec := r.finish(6 * second)
	rec.wantLipSync(t, s, 0)
}

func TestGatedMicrophone(t *testing.T) {
	r := newRig(t)
	s := r.join(0)
	r.at(1500*milli, func() { s.microphone.on = false })
	r.at(6900*milli, func() { s.microphone.on = true })
	rec := r.finish(8500 * milli)
	if got, want := rec.tones(s), []time.Duration{0, second, 7 * second, 8 * second}; !cmp.Equal(got, want, within(80*milli)) {
		t.Errorf("tones at %v", got)
	}
}

func within(d time.Duration) cmp.Option {
	return cmp.Comparer(func(a, b time.Duration) bool { return (a - b).Abs() <= d })
}

func TestSlotChangesItsSource(t *testing.T) {
	r := newRig(t)
	a, b := r.join(0), r.join(0)
	b.microphone.on = false
	r.show(a, false)
	r.runUntil(2500 * milli)
	a.microphone.on, a.camera.on = false, false
	r.runUntil(2700 * milli)
	b.microphone, b.camera = a.microphone, a.camera
	b.microphone.on = true
	r.SetSource(r.clock(), b.microphone.ssrc, Source{Name: b.name("a")})
	r.show(b, false)
	rec := r.finish(6500 * milli)
	rec.wantShown(t, map[time.Duration]int{2400 * milli: 1, 2800 * milli: 2})
	rec.wantLipSync(t, a, 0)
	rec.wantLipSync(t, b, 0)
}

// withVideoPacket tampers with the nth video packet after 2 s. A frame has three.
func withVideoPacket(t *testing.T, nth int, do func(p *rtp.Packet) (time.Duration, bool)) (*rig, recording) {
	r := newRig(t)
	s := r.join(0)
	s.microphone.on = false
	r.show(s, false)
	r.tamper = func(_ *sender, p *rtp.Packet) (time.Duration, bool) {
		if r.now >= 2*second {
			if nth--; nth == -1 {
				return do(p)
			}
		}
		return 0, false
	}
	rec := r.finish(8 * second)
	rec.wantShown(t, map[time.Duration]int{2200 * milli: 1, 5 * second: 1})
	return r, rec
}

func TestVideoRepair(t *testing.T) {
	for nth := range 3 {
		for late, requests := range map[time.Duration]int{150 * milli: 0, 2 * second: 1} {
			r, rec := withVideoPacket(t, nth, func(*rtp.Packet) (time.Duration, bool) { return late, false })
			if still := rec.longestStill(0); still > frameInterval+milli || len(r.requests) != requests {
				t.Errorf("packet %d is %v late: the video freezes for %v, requests at %v", nth, late, still, r.requests)
			}
		}
		r, rec := withVideoPacket(t, nth, func(*rtp.Packet) (time.Duration, bool) { return 0, true })
		if still := rec.longestStill(0); still > 700*milli || len(r.requests) != 1 {
			t.Errorf("packet %d is lost: the video freezes for %v, requests at %v", nth, still, r.requests)
		}
	}
}

func TestSlowRepairsCostFewKeyframes(t *testing.T) {
	r := newRig(t)
	r.loss, r.repair = 0.02, 400*milli
	s := r.join(0)
	s.microphone.on = false
	r.show(s, false)
	rec := r.finish(time.Minute)
	if still := rec.longestStill(0); len(r.requests) > 10 || still > 700*milli {
		t.Errorf("the video freezes for %v, requests at %v", still, r.requests)
	}
}

func TestMalformedFrameIsLeftOut(t *testing.T) {
	r, rec := withVideoPacket(t, 0, func(p *rtp.Packet) (time.Duration, bool) {
		p.Payload[5] = 0xff // the size of the first partition
		return 0, false
	})
	if still := rec.longestStill(0); still < 2*frameInterval || still > 400*milli || len(r.requests) != 1 {
		t.Errorf("the video freezes for %v, requests at %v", still, r.requests)
	}
}

func TestLastPacketOfAStaticScreenIsLost(t *testing.T) {
	r := newRig(t)
	s := r.join(0)
	s.microphone.on = false
	r.show(s, true)
	r.tamper = func(_ *sender, p *rtp.Packet) (time.Duration, bool) {
		s.camera.on = !p.Marker || r.now < second
		return 0, !s.camera.on
	}
	r.finish(2 * second)
	if !cmp.Equal(r.requests, []time.Duration{1500 * milli}) {
		t.Errorf("requests at %v", r.requests)
	}
}

func TestOversizedFrameIsLeftOut(t *testing.T) {
	r := newRig(t)
	s := r.join(0)
	s.microphone.on = false
	r.show(s, false)
	normal := s.frame
	s.frame = func(n int, key bool) ([]byte, bool) {
		if n == 25 {
			return plainFrame(false, 3<<20), false
		}
		return normal(n, key)
	}
	rec := r.finish(3 * second)
	rec.wantShown(t, map[time.Duration]int{2 * second: 1})
	if len(r.file) > 1<<20 {
		t.Errorf("the file has %d bytes", len(r.file))
	}
}

func TestKeyframeOvertakesTheStage(t *testing.T) {
	r := newRig(t)
	s := r.join(0)
	r.SetSource(r.clock(), s.camera.ssrc, Source{Name: s.name("v")})
	r.at(second, func() { s.camera.on, s.needsKeyframe = true, true })
	r.at(1300*milli, func() { r.SetStage(r.clock(), s.name("v")) })
	rec := r.finish(2 * second)
	rec.wantShown(t, map[time.Duration]int{1250 * milli: 1})
	if len(r.requests) > 0 {
		t.Errorf("requests at %v", r.requests)
	}
}

func TestPadding(t *testing.T) {
	r := newRig(t)
	s := r.join(0)
	r.show(s, false)
	r.every(second, 330*milli, func(int) {
		for _, o := range []*outgoing{&s.microphone, &s.camera} {
			r.send(s, o, rtp.Header{PayloadType: 111, Padding: true, PaddingSize: 200}, nil)
		}
	})
	r.at(6*second, func() { s.camera.seq++ }) // lost padding, once picture IDs are long
	rec := r.finish(9 * second)
	if still := rec.longestStill(0); still > frameInterval+milli || len(r.requests) > 0 || len(rec.tones(s)) != 9 {
		t.Errorf("the video freezes for %v, requests at %v, tones at %v", still, r.requests, rec.tones(s))
	}
}

func TestLayerSwitchCutsAFrameShort(t *testing.T) {
	r := newRig(t)
	s := r.join(0)
	r.show(s, false)
	r.tamper = func(_ *sender, p *rtp.Packet) (time.Duration, bool) {
		cut := p.Marker && r.now > second && r.now < second+frameInterval
		if cut {
			s.camera.seq--
			s.needsKeyframe = true
		}
		return 0, cut
	}
	rec := r.finish(3 * second)
	if still := rec.longestStill(0); still > 2*frameInterval+milli || len(r.requests) > 0 || rec.skips() > 0 {
		t.Errorf("the video freezes for %v, requests at %v", still, r.requests)
	}
}

func TestKeyframeInterval(t *testing.T) {
	r := newRig(t)
	s := r.join(0)
	s.microphone.on = false
	r.show(s, false)
	r.finish(25 * second)
	if want := []time.Duration{10200 * milli, 20500 * milli}; !cmp.Equal(r.requests, want, within(200*milli)) {
		t.Errorf("requests at %v", r.requests)
	}
}

// The SFU asks for the keyframe with which a camera resumes. A second one would cost everybody who watches.
func TestIdleCameraIsNotAskedForKeyframes(t *testing.T) {
	for _, screen := range []bool{false, true} {
		r := newRig(t)
		a, b := r.join(0), r.join(0)
		a.microphone.on, b.microphone.on = false, false
		r.show(a, screen)
		r.at(second, func() { r.show(b, false) })
		r.at(6*second, func() { r.show(a, screen) })
		rec := r.finish(7 * second)
		rec.wantShown(t, map[time.Duration]int{6100 * milli: 1})
		if asked := len(r.requests) > 0; asked != screen {
			t.Errorf("screen %v: requests at %v", screen, r.requests)
		}
	}
}

func TestCard(t *testing.T) {
	for name, c := range map[string]struct {
		screen bool
		change func(r *rig, s *sender)
		card   time.Duration // after the change; -1 for never
	}{
		"nobody on stage": {false, func(r *rig, _ *sender) { r.SetStage(r.clock(), "") }, 0},
		"unknown source":  {false, func(r *rig, _ *sender) { r.SetStage(r.clock(), "0000000f-v0") }, maxTransition},
		"silent camera":   {false, func(_ *rig, s *sender) { s.camera.on = false }, maxFreeze},
		"static screen":   {true, func(_ *rig, s *sender) { s.camera.on = false }, -1},
		"emptied slot":    {true, func(r *rig, s *sender) { r.SetSource(r.clock(), s.camera.ssrc, Source{}) }, maxFreeze},
		"former is needed": {true, func(r *rig, s *sender) {
			r.SetStage(r.clock(), "0000000f-v0")
			r.SetReceived(r.clock(), []room.SourceName{"0000000f-v0", s.name("v")})
			r.at(9*second, func() { r.SetReceived(r.clock(), nil) })
		}, 4*second + maxTransition},
		"no keyframe": {false, func(r *rig, _ *sender) {
			other := r.join(0)
			other.deaf, other.microphone.on = true, false
			r.show(other, false)
		}, maxTransition},
		"other codec": {true, func(r *rig, _ *sender) {
			r.tamper = func(_ *sender, p *rtp.Packet) (time.Duration, bool) { p.PayloadType = 101; return 0, false }
		}, maxFreeze},
		"garbage": {true, func(_ *rig, s *sender) {
			s.frame = func(int, bool) ([]byte, bool) { return bytes.Repeat([]byte{0xfe}, 99), true }
		}, maxFreeze},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			s := r.join(0)
			s.microphone.on = false
			r.at(2500*milli, func() { r.show(s, c.screen) })
			r.at(5*second, func() { c.change(r, s) })
			rec := r.finish(15 * second)
			want := []time.Duration{0, second, 2 * second}
			for at := 5*second + c.card; c.card >= 0 && at < 15*second; at += second {
				want = append(want, at)
			}
			var cards []time.Duration
			for _, f := range rec.frames {
				if f.sender == 0 && f.at < 14500*milli {
					cards = append(cards, f.at)
				}
			}
			if !cmp.Equal(cards, want, within(250*milli)) {
				t.Errorf("cards at %v, want %v", cards, want)
			}
		})
	}
}

func TestCameraReturnsAfterTheCard(t *testing.T) {
	r := newRig(t)
	s := r.join(0)
	s.microphone.on = false
	r.show(s, false)
	r.at(second, func() { s.camera.on = false })
	r.at(11*second, func() { s.camera.on = true })
	rec := r.finish(13 * second)
	rec.wantShown(t, map[time.Duration]int{10 * second: 0, 11500 * milli: 1})
}

func TestStageReturnsToASourceThatStillFlows(t *testing.T) {
	r := newRig(t)
	a, b := r.join(0), r.join(0)
	r.show(a, false)
	r.at(4*second, func() { r.show(b, true) })
	r.at(5*second, func() { r.show(a, false) })
	r.at(5*second, func() { r.Note(r.clock(), timeline.Event{Kind: timeline.Spoke, Participant: "00000001"}) })
	r.at(7*second, func() { r.Note(r.clock(), timeline.Event{Kind: timeline.Left, Participant: "00000002"}) })
	rec := r.finish(7 * second)
	rec.wantShown(t, map[time.Duration]int{3900 * milli: 1, 4100 * milli: 2, 5300 * milli: 1})
	want := []timeline.Event{
		{At: 0, Kind: timeline.Shown},
		{At: 0, Kind: timeline.Shown, Participant: "00000001"},
		{At: 4 * second, Kind: timeline.Shown, Participant: "00000002", Screen: true},
		{At: 5 * second, Kind: timeline.Spoke, Participant: "00000001"},
		{At: 5200 * milli, Kind: timeline.Shown, Participant: "00000001"},
		{At: 7 * second, Kind: timeline.Left, Participant: "00000002"},
	}
	if diff := cmp.Diff(want, rec.events, within(120*milli)); diff != "" {
		t.Error(diff)
	}
}

func TestHostileSenderCostsOnlyItsOwnPart(t *testing.T) {
	r := newRig(t)
	good, bad := r.join(0), r.join(0)
	r.show(bad, false)
	bad.camera.on = false
	r.at(4*second, func() { r.show(good, false) })
	r.every(0, milli, func(n int) {
		noise := make([]byte, 1+r.random.IntN(1400))
		for i := range noise {
			noise[i] = byte(r.random.Uint32())
		}
		r.send(bad, &bad.microphone, rtp.Header{PayloadType: 111, Timestamp: uint32(n * 48)}, noise)
		for range 5 { // more frames than a file has milliseconds
			r.send(bad, &bad.camera, rtp.Header{PayloadType: 100, Timestamp: uint32(n * 90), Marker: true}, slices.Concat([]byte{0x10}, plainFrame(true, 200), []byte{2, 0, 0, 0, 0}))
		}
	})
	bad.camera.latency, bad.microphone.latency = -30*milli, -30*milli
	rec := r.finish(8 * second)
	rec.wantShown(t, map[time.Duration]int{4100 * milli: 1, 8 * second: 1})
	if still := rec.longestStill(4100 * milli); still > frameInterval+milli {
		t.Errorf("the video freezes for %v", still)
	}
	for at := 0; at < len(rec.audio); at += 50 {
		if !slices.ContainsFunc(rec.audio[at:at+10], func(heard byte) bool { return heard>>good.id&1 != 0 }) {
			t.Errorf("no tone in second %d", at/50)
		}
	}
}

func TestClose(t *testing.T) {
	r := newRig(t)
	r.collect(r.Close(epoch))
	var file struct{ Segment webm.Segment }
	if ebml.Unmarshal(bytes.NewReader(r.file), &file) != nil || !vp8.IsCard(file.Segment.Cluster[0].SimpleBlock[0].Data[0]) {
		t.Error("a recording that ends at once has no video")
	}
	for _, out := range []Output{r.Tick(epoch.Add(time.Minute)), r.Close(epoch.Add(time.Minute))} {
		if !cmp.Equal(out, Output{}) {
			t.Errorf("after Close: %v", out)
		}
	}
}

func TestDTXAndRetransmissionsLeaveTheAudioWhole(t *testing.T) {
	// Files and live streams get the same packets of the mix.
	compose := func(late time.Duration) (audio [][]byte) {
		c, err := New(Config{Start: epoch, Live: true})
		if err != nil {
			t.Fatal(err)
		}
		collect := func(out Output) {
			for _, f := range out.Frames {
				if f.Codec == bitstream.Opus {
					audio = append(audio, f.Data)
				}
			}
		}
		c.SetSource(epoch, 1, Source{Name: "00000001-a0"})
		c.RTCP(epoch, packet.AppendSR(nil, 1, packet.NTP(epoch), 0, 0, 0, "cname"))
		for packets := trace.Microphone(late); packets[0].At < 7500*milli; packets = packets[1:] {
			now := epoch.Add(packets[0].At)
			collect(c.Tick(now))
			c.RTP(now, packets[0].Bytes(1))
		}
		collect(c.Tick(epoch.Add(7*second + delay)))
		return audio
	}
	got := compose(300 * milli)
	if len(got) != 7*50 || !slices.EqualFunc(got, compose(0), slices.Equal) {
		t.Errorf("%d frames in 7 s, or others than without retransmissions", len(got))
	}
}
