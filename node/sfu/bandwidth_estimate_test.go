package sfu

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/tools/tier"
)

// countSent runs the cameras for d, and returns the audio packets and the bitrate of all else that the node sends.
func (r *rig) countSent(v *viewer, d time.Duration, cameras ...*client) (audio, other int) {
	v.observe = func(b []byte, _ time.Time, _ bool) {
		if b[1]&0x7f == payloadType(Opus) {
			audio++
		} else {
			other += 8 * len(b)
		}
	}
	r.runWithViewer(v, d, cameras...)
	return audio, int(float64(other) / d.Seconds())
}

// When all RTCP stops, video stops within a second and audio after 15 s. Both return with the feedback.
func TestRTCPTimeout(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, 3), r.join(2, 1)
	v := newViewer(newSimDownlink(c, 20e6, 200_000))
	r.runWithViewer(v, 2*time.Second, a)
	v.feedbackLoss = 1
	r.runWithViewer(v, time.Second, a)
	plis := a.Counters().PLIsSent
	if audio, other := r.countSent(v, 13*time.Second, a); audio != 13*50 || other > 10_000 || a.Counters().PLIsSent != plis {
		t.Errorf("without feedback: %d audio packets, %d bit/s besides, %d PLIs", audio, other, a.Counters().PLIsSent-plis)
	}
	r.runWithViewer(v, 2*time.Second, a)
	if audio, other := r.countSent(v, 5*time.Second, a); audio > 5*4 || other > 10_000 {
		t.Errorf("after the timeout: %d audio packets, %d bit/s besides", audio, other)
	}
	v.feedbackLoss = 0
	r.runWithViewer(v, time.Second, a)
	if audio, other := r.countSent(v, time.Second, a); audio != 50 || other < 1.4e6 {
		t.Errorf("with feedback again: %d audio packets, %d bit/s besides", audio, other)
	}
}

// A receiver that has never sent RTCP is not cut off, and after a second no longer paced.
func TestReceiverWithoutRTCP(t *testing.T) {
	r := newRig(t)
	r.room.settings.slowStart = true
	a, b, c := r.join(1, 3), r.join(2, 3), r.join(3, 1)
	v := newViewer(newSimDownlink(c, 20e6, 200_000))
	v.feedbackLoss = 1
	taken := r.runWithViewer(v, 17*time.Second, a, b)
	if shown, _ := v.takeStats(); shown < taken-4 || c.down.pacer.media.rate != 0 {
		t.Errorf("%d of %d frames shown, pacing rate %v", shown, taken, c.down.pacer.media.rate)
	}
}

// Without TWCC feedback, receiver reports of heavy loss cut the bitrate tenfold, and clean ones restore it.
func TestCongestionCircuitBreaker(t *testing.T) {
	r := newRig(t)
	a, b, c := r.join(1, 3), r.join(2, 3), r.join(3, 1)
	v := newViewer(newSimDownlink(c, 20e6, 200_000))
	v.noTWCC = true
	for _, step := range []struct {
		lost, seconds    int
		minRate, maxRate int
	}{{5, 8, 3e6, 4e6}, {88, 5, 0, 340e3}, {0, 30, 3e6, 4e6}} {
		bitrate := 0
		for range step.seconds {
			block := rtcp.ReceptionReport{SSRC: c.slot(a.camera()).ssrc, FractionLost: uint8(step.lost * 256 / 100)}
			c.sendRTCP(&rtcp.ReceiverReport{Reports: []rtcp.ReceptionReport{block}})
			_, bitrate = r.countSent(v, time.Second, a, b)
		}
		if bitrate < step.minRate || bitrate > step.maxRate {
			t.Errorf("%+v: %d bit/s", step, bitrate)
		}
	}
}

// The next node starts at the estimate of the last, and so loses nothing.
func TestEstimateTravelsWithHandover(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, 3), r.join(2, 3)
	r.runWithViewer(newViewer(newSimDownlink(c, 800_000, 20_000)), 5*time.Second, a)
	f := c.Export()
	there, a, c := importAtNewNode(r, &f, c, true)
	v := newViewer(newSimDownlink(c, 800_000, 20_000))
	there.runWithViewer(v, 3*time.Second, a)
	if shown, _ := v.takeStats(); v.lost > 0 || shown < 75 {
		t.Errorf("%d packets lost and %d frames shown after a hand-over at %d bit/s", v.lost, shown, f.BandwidthEstimate)
	}
}

// Neither reordering nor congestion loss is answered with more traffic.
func TestOnlyInherentLossAddsRedundancy(t *testing.T) {
	for name, change := range map[string]func(*viewer){
		"reordering": func(v *viewer) { v.reordered = 0.05 },
		"policer":    func(v *viewer) { v.rate, v.policerBurst = 1e6, 10_000 },
	} {
		r := newRig(t)
		a, c := r.join(1, 3), r.join(2, 1)
		v := newViewer(newSimDownlink(c, 20e6, 200_000))
		change(v)
		r.runWithViewer(v, 3*time.Second, a)
		if audio, _ := r.countSent(v, 10*time.Second, a); audio > 10*55 {
			t.Errorf("%s: %d audio packets in 10 s", name, audio)
		}
	}
}

// Finding out whether loss is inherent costs no speaker a packet.
func TestLossTestSparesAudio(t *testing.T) {
	r := newRig(t)
	speakers, c := []*client{r.join(1, 1), r.join(2, 1), r.join(3, 1)}, r.join(4, 1)
	l := newSimDownlink(c, 20e6, 200_000)
	l.loss = 0.1
	const packets, warmUp = 3000, 100
	for i := range packets {
		if i == warmUp {
			l.got = nil
		}
		for _, p := range speakers {
			p.send(append(p.audioPacket(100), make([]byte, 80)...))
		}
		for range 4 {
			r.step()
			l.advance(t, r.now)
		}
	}
	heard := map[[2]uint32]bool{}
	for _, m := range l.got {
		if m.codec == Opus {
			heard[[2]uint32{m.SSRC, m.Timestamp}] = true
		}
	}
	if want := len(speakers) * (packets - warmUp); len(heard) < want*994/1000 {
		t.Errorf("%d of %d packets heard", len(heard), want)
	}
}

// One packet of 1,200 bytes takes 87 ms on such a downlink, which is no stall.
func TestVerySlowDownlink(t *testing.T) {
	for _, rate := range []int{110_000, 120_000} {
		r := newRig(t)
		a, c := r.join(1, 3), r.join(2, 1)
		r.apply(r.room.SetAudioSubscription(r.now, c.id, AudioSubscription{IncludeOnly: true}))
		v := newViewer(newSimDownlink(c, 5e6, 30_000))
		r.runWithViewer(v, 3*time.Second, a)
		v.rate = rate
		r.runWithViewer(v, 2*time.Second, a)
		for second := range 15 {
			r.runWithViewer(v, time.Second, a)
			if estimate := int(c.down.estimator.Estimate()); estimate < rate/2 || estimate > rate*6/5 {
				t.Errorf("%d bit/s, second %d: estimate %d", rate, second, estimate)
			}
		}
	}
}

// A busy receiver reads its socket late, which looks like a queue. While little flows, that must not reduce any video.
func TestSparseVideoToBusyReceiver(t *testing.T) {
	for seed := range uint64(5) {
		r, rnd := newRig(t), rand.New(rand.NewPCG(seed, 1))
		r.room.settings.slowStart = true
		var cameras []*client
		for n := range byte(5) {
			cameras = append(cameras, r.join(1+n, 1))
		}
		c := r.join(9, 1)
		l := newSimDownlink(c, 100e6, 1e6)
		for k := range 90 * 200 {
			if n := k % 66; n%13 == 0 && n/13 < len(cameras) { // 3 fps and 12 kbit/s each
				p := cameras[n/13]
				p.ts[0] += 30_000
				p.send(append(p.packet(0, true, true, true), make([]byte, 450)...))
			}
			if rnd.IntN(60) == 0 {
				l.stalledUntil = later(l.stalledUntil, r.now.Add(time.Duration(rnd.IntN(250))*ms))
			}
			r.step()
			l.advance(t, r.now)
			if k%200 != 0 {
				continue
			}
			if status := c.downlinkStatus(); !status.unconstrained() {
				t.Fatalf("seed %d, after %v: %+v", seed, r.now.Sub(startTime), status)
			}
		}
	}
}

// With all video suspended and nobody speaking, no feedback would ever show that the downlink has recovered.
func TestSuspendedVideoReturnsInSilentRoom(t *testing.T) {
	for _, handOver := range []bool{false, true} {
		r := newRig(t)
		a, c := r.join(1, 3), r.join(2, 3)
		a.silent, a.noTemporalLayers = true, true
		v := newViewer(newSimDownlink(c, 5e6, 30_000))
		r.runWithViewer(v, 2*time.Second, a)
		v.rate = 60_000
		r.runWithViewer(v, 8*time.Second, a)
		if status := c.downlinkStatus(); len(status.Suspended) != 1 {
			t.Fatalf("%+v", status)
		}
		if handOver {
			f := c.Export()
			r, a, c = importAtNewNode(r, &f, c, true)
			a.silent, a.noTemporalLayers = true, true
			v = newViewer(newSimDownlink(c, 0, 30_000))
		}
		v.rate = 5e6
		r.runWithViewer(v, 12*time.Second, a)
		if status := c.downlinkStatus(); !status.unconstrained() {
			t.Errorf("hand-over %v: %+v", handOver, status)
		}
	}
}

// A video that has nothing to drop but itself keeps flowing while its loss is tested.
func TestLossTestSuspendsNoVideo(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, 3), r.join(2, 1)
	a.silent, a.noTemporalLayers = true, true
	c.setConstraints(-1, 180)
	v := newViewer(newSimDownlink(c, 20e6, 200_000))
	v.setRTT(2 * oneWayDelay)
	r.runWithViewer(v, 2*time.Second, a)
	v.loss = 0.08
	v.takeStats()
	taken := r.runWithViewer(v, 30*time.Second, a)
	if shown, freeze := v.takeStats(); shown < taken*97/100 || freeze > 600*ms || c.down.estimator.InherentLoss() == 0 {
		t.Errorf("%d of %d frames, longest freeze %v, inherent loss %v", shown, taken, freeze, c.down.estimator.InherentLoss())
	}
}

// A receiver may negotiate TWCC for video only. Its audio is then not taken for lost.
func TestReceiverThatReportsNoAudio(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, 3), r.join(2, 1)
	c.setConstraints(-1, 180)
	v := newViewer(newSimDownlink(c, 20e6, 200_000))
	v.noAudioTWCC = true
	audio, _ := r.countSent(v, 10*time.Second, a)
	if loss, _ := c.down.estimator.Loss(); audio != 10*50 || loss > 0 || c.down.estimator.Estimate() > 0 {
		t.Errorf("%d audio packets, loss %v, estimate %d", audio, loss, c.down.estimator.Estimate())
	}
	a.sendAudio(100)
	if m := c.egress.takeRTP(t)[0]; m.GetExtension(5) != nil || m.GetExtension(1) == nil {
		t.Errorf("extensions %v", m.GetExtensionIDs())
	}
}

// Two speakers and the lowest layer of a busy camera take more than all of 300 kbit/s. The queue that the drop has filled
// must still drain, and its loss must not be answered with redundant audio.
func TestFullQueueDrainsAtTheLowestLayer(t *testing.T) {
	tier.Sim(t)
	for seed := range tier.Pick(12, 24) {
		r := newRig(t)
		a, b, c := r.join(1, 3), r.join(2, 3), r.join(3, 1)
		a.lowestBitrate, a.keyframeFactor, b.lowestBitrate = 170_000+10_000*(seed%6), 4+4*(seed%4), 60_000
		v := newViewer(newSimDownlink(c, 5e6, 60_000))
		v.setRTT(80 * ms)
		v.jitter, v.rnd = 20*ms, rand.New(rand.NewPCG(uint64(seed), 1))
		r.runWithViewer(v, 4*time.Second+time.Duration(seed)*35*ms, a, b)
		v.rate, v.queue = 300_000, 30_000
		r.runWithViewer(v, 2*time.Second, a, b)
		v.lost = 0
		v.takeStats()
		for second := range 8 {
			r.runWithViewer(v, time.Second, a, b)
			if shown, _ := v.takeStats(); shown < 10 && a.keyframeFactor == 4 {
				t.Errorf("seed %d: %d frames in second %d", seed, shown, 3+second)
			}
		}
		v.maxAudioDelay = 0
		audio, _ := r.countSent(v, 10*time.Second, a, b)
		if shown, _ := v.takeStats(); v.lost > 0 || audio > 2*10*50 || v.maxAudioDelay > 400*ms || shown < 10*10 {
			t.Errorf("seed %d: %d lost, %d audio packets delayed by up to %v, %d frames", seed, v.lost, audio, v.maxAudioDelay, shown)
		}
	}
}

// Firefox reports the packets of a new video SSRC as lost until it has a decoder, which takes about half a second. That
// is no loss of the path, neither when the receiver joins nor when a sender does.
func TestReceiverThatIsSlowToSetUpStreams(t *testing.T) {
	for _, setupTime := range []time.Duration{300 * ms, 500 * ms, 3 * time.Second} {
		r := newRig(t)
		r.room.settings.slowStart = true
		cameras, c := []*client{r.join(1, 3), r.join(2, 3)}, r.join(9, 1)
		c.setConstraints(-1, 180)
		v := newViewer(newSimDownlink(c, 20e6, 200_000))
		v.setupTime = setupTime
		for n := range byte(3) {
			r.runWithViewer(v, 5*time.Second, cameras...)
			if loss, _ := c.down.estimator.Loss(); loss > 0 || c.down.estimator.Estimate() > 0 {
				t.Errorf("setup time %v, %d cameras: loss %.2f, estimate %d", setupTime, len(cameras), loss, c.down.estimator.Estimate())
			}
			cameras = append(cameras, r.join(3+n, 3))
		}
	}
}
