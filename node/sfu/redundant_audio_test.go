package sfu

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/sfu/bwe"
	"github.com/atoll-mesh/atoll/node/sfu/twcc"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// Only the receiver with 10 % loss gets redundant audio, silence is not duplicated, and redundancy ends with the loss.
func TestRedundantAudioOnLossyDownlink(t *testing.T) {
	r := newRig(t)
	a, b, c := r.join(1, 1), r.join(2, 1), r.join(3, 1)
	rnd := rand.New(rand.NewPCG(1, 2))
	recorder := twcc.New(9)
	loss := 0.1
	// play returns the share of audio packets that b never got, and how often each packet was sent to b and to c.
	play := func(d time.Duration, level uint8) (lost, toB, toC float64) {
		sent, came, packets, others := 0, map[uint32]bool{}, 0, 0
		for end := r.now.Add(d); r.now.Before(end); r.wait(20 * time.Millisecond) {
			a.sendAudio(level)
			sent++
			for _, m := range b.egress.takeRTP(t) {
				packets++
				if rnd.Float64() < loss {
					continue
				}
				came[m.Timestamp] = true
				if e := m.GetExtension(5); len(e) == 2 {
					recorder.Record(uint16(e[0])<<8|uint16(e[1]), r.now)
				}
			}
			for recorder.Due(r.now) {
				b.RTCP(recorder.AppendFeedback(nil, 1, r.now), r.now)
			}
			others += len(c.egress.takeRTP(t))
		}
		return 1 - float64(len(came))/float64(sent), float64(packets) / float64(sent), float64(others) / float64(sent)
	}
	play(5*time.Second, 100)
	if lost, toB, toC := play(60*time.Second, 100); lost > 0.01 || toB < 2.5 || toC != 1 {
		t.Errorf("%.1f %% lost, each sent %.2f times to the lossy receiver and %.2f to the other", 100*lost, toB, toC)
	}
	if _, toB, _ := play(hangover-time.Second/10, 20); toB != 1 {
		t.Errorf("silence is sent %.2f times", toB)
	}
	loss = 0
	for range 20 {
		play(20*time.Millisecond, 100)
		play(time.Second, 20)
	}
	if _, toB, _ := play(10*time.Second, 100); toB != 1 {
		t.Errorf("sent %.2f times after the loss ended", toB)
	}
}

// Redundant audio leaves a sixth of a congested downlink for video.
func TestRedundancyLeavesBandwidthForVideo(t *testing.T) {
	for _, c := range []struct {
		audio, limit bwe.Bitrate
		copies       int8
	}{{40_000, 0, 2}, {40_000, 300_000, 2}, {100_000, 300_000, 1}, {130_000, 300_000, 0}} {
		var r redundancy
		r.update(0.1, 0)
		r.fit(c.audio, c.limit)
		r.update(0.1, 0)
		if r.copies != c.copies {
			t.Errorf("%d of %d bit/s: %d copies, want %d", c.audio, c.limit, r.copies, c.copies)
		}
	}
}

// Audio without the TWCC extension, which not every sender adds, is duplicated like any other.
func TestRedundantAudioWithoutTWCC(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	b.down.redundancy.update(0.1, 0)
	bare, err := (&rtp.Packet{Header: rtp.Header{Version: 2, PayloadType: 111, SSRC: micSSRC}, Payload: []byte{1}}).Marshal()
	if err != nil {
		t.Fatal(err)
	}
	a.send(bare)
	if n := len(b.egress.takeRTP(t)); n != 3 {
		t.Errorf("sent %d times, want 3", n)
	}
}

// A rise in delay on a lossy downlink briefly looks like a queue. Audio keeps at least one copy throughout, and two for
// all but a second.
func TestRedundancySurvivesDelayIncrease(t *testing.T) {
	tier.Sim(t)
	for seed := range uint64(10) {
		r := newRig(t)
		a, b, c := r.join(1, 3), r.join(2, 3), r.join(3, 1)
		c.setConstraints(-1, 180)
		v := newViewer(newSimDownlink(c, 20e6, 100_000))
		v.loss, v.delay, v.jitter, v.rnd = 0.1, 30*time.Millisecond, 10*time.Millisecond, rand.New(rand.NewPCG(seed, 0))
		r.runWithViewer(v, 6*time.Second, a, b)
		v.loss, v.delay = 0.2, 80*time.Millisecond
		var copies []int8
		for range 40 {
			r.runWithViewer(v, 250*time.Millisecond, a, b)
			copies = append(copies, c.down.redundancy.copies)
		}
		if sorted := slices.Sorted(slices.Values(copies)); sorted[0] < 1 || sorted[4] < 2 {
			t.Errorf("seed %d: copies each quarter of a second: %d", seed, copies)
		}
	}
}

// A packet that is sent only once is concealed if it is lost. While video measures the loss, audio need not.
func TestAllAudioIsRedundantBesideVideo(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, 3), r.join(2, 1)
	v := newViewer(newSimDownlink(c, 20e6, 200_000))
	v.loss = 0.1
	r.runWithViewer(v, 5*time.Second, a)
	if audio, _ := r.countSent(v, 10*time.Second, a); audio != 3*10*50 {
		t.Errorf("%d audio packets in 10 s, want 3 times 500", audio)
	}
}
