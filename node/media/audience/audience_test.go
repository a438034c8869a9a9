package audience

import (
	"errors"
	"math"
	"math/cmplx"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
	"github.com/atoll-mesh/atoll/tools/load/trace"
)

const ann, bob = "aaaaaaaa-v0", "bbbbbbbb-v0"

func TestEachViewerGetsTheLayerThatFits(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		r.show(r.camera(ann, sfu.VP8, 3))
		fast, medium, slow := r.join(browserFormats(), 0), r.join(browserFormats(), 900_000), r.join(browserFormats(), 300_000)
		r.play(15 * time.Second)
		fast.wantOnly(t, view{vp8Type, 2}, 24)
		medium.wantOnly(t, view{vp8Type, 1}, 20)
		slow.wantOnly(t, view{vp8Type, 0}, 20)

		slow.mu.Lock()
		slow.bitrate = 0
		slow.mu.Unlock()
		r.play(20 * time.Second)
		slow.wantOnly(t, view{vp8Type, 2}, 24)
	})
}

func TestStageChangesCodecWithoutAGap(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		vp8Only, h264Only := browserFormats(), browserFormats()
		vp8Only.Video.Formats, h264Only.Video.Formats = vp8Only.Video.Formats[:1], h264Only.Video.Formats[1:]
		both, vp8, h264 := r.join(browserFormats(), 0), r.join(vp8Only, 0), r.join(h264Only, 0)
		first, second := r.show(r.camera(ann, sfu.VP8, 1)), r.camera(bob, sfu.H264, 1)
		r.play(4 * time.Second)
		both.wantOnly(t, view{vp8Type, 0}, 24)
		if got := h264.frames(time.Hour); len(got) > 0 {
			t.Errorf("a viewer without VP8 got %v", got)
		}

		r.show(second)
		r.play(4 * time.Second)
		both.wantOnly(t, view{h264Type, 0}, 24)
		h264.wantOnly(t, view{h264Type, 0}, 24)
		vp8.wantOnly(t, view{vp8Type, -1}, 1)

		r.show(first)
		r.play(4 * time.Second)
		both.wantOnly(t, view{vp8Type, 0}, 24)
		vp8.wantOnly(t, view{vp8Type, 0}, 24)
		packets := both.since(9*time.Second, videoSSRC)
		for i, a := range packets[1:] {
			if last := packets[i]; a.SequenceNumber != last.SequenceNumber+1 || a.at.Sub(last.at) > 2*frameInterval || int32(a.Timestamp-last.Timestamp) <= 0 {
				t.Fatalf("%v after %v follows %v", a.at.Sub(last.at), last.Header, a.Header)
			}
		}
	})
}

func TestCard(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		p := r.join(browserFormats(), 0)
		r.play(3 * time.Second)
		p.wantOnly(t, view{vp8Type, -1}, 1)

		r.show(r.camera(ann, sfu.VP8, 1))
		stubborn := r.camera(bob, sfu.H264, 1)
		stubborn.ignoresRequests = true
		r.play(3 * time.Second)
		p.wantOnly(t, view{vp8Type, 0}, 24)

		r.show(stubborn)
		r.play(stillTimeout + 3*time.Second)
		p.wantOnly(t, view{vp8Type, -1}, 1)
		r.mu.Lock()
		stubborn.needsKeyframe[0] = true
		r.mu.Unlock()
		r.play(3 * time.Second)
		p.wantOnly(t, view{h264Type, 0}, 24)
	})
}

func TestFormerSourceGoesOnUntilALateKeyframe(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		vp8Only := browserFormats()
		vp8Only.Video.Formats = vp8Only.Video.Formats[:1]
		early, vp8 := r.join(browserFormats(), 0), r.join(vp8Only, 0)
		first, stubborn := r.show(r.camera(ann, sfu.VP8, 1)), r.camera(bob, sfu.H264, 1)
		stubborn.ignoresRequests = true
		r.play(2 * time.Second)
		r.cast(Cast{Current: &stubborn.source, Former: &first.source})
		r.play(5 * time.Second)
		late := r.join(browserFormats(), 0)
		r.play(5 * time.Second)
		early.wantOnly(t, view{vp8Type, 0}, 24)
		late.wantOnly(t, view{vp8Type, 0}, 24)

		r.mu.Lock()
		stubborn.needsKeyframe[0] = true
		r.mu.Unlock()
		r.play(time.Second)
		vp8.send(&rtcp.PictureLossIndication{MediaSSRC: videoSSRC}) // this keyframe must not bring the others back
		r.play(2 * time.Second)
		early.wantOnly(t, view{h264Type, 0}, 24)
		vp8.wantOnly(t, view{vp8Type, 0}, 24)
	})
}

func TestKeyframeRequestsAreMerged(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		c := r.show(r.camera(ann, sfu.VP8, 1))
		r.play(2 * time.Second)
		for range 3 * maxShardSize {
			r.join(browserFormats(), 0)
			r.play(2 * tickInterval)
		}
		r.play(2 * time.Second)
		for _, p := range r.players {
			if len(p.frames(time.Second)) != 1 {
				t.Fatal("a viewer has no video")
			}
		}
		if got := r.counters.KeyframeRequests.Load(); got > 8 || r.audience.Size() != 3*maxShardSize {
			t.Errorf("%d viewers that came within 6 s caused %d requests", r.audience.Size(), got)
		}

		for _, p := range r.players[2:] {
			p.Leave()
			p.Leave()
		}
		r.players = r.players[:2]
		r.each = func() { r.players[0].send(&rtcp.PictureLossIndication{MediaSSRC: videoSSRC}) }
		r.play(30 * time.Second)
		before := r.counters.KeyframeRequests.Load()
		r.play(20 * time.Second)
		if got := r.counters.KeyframeRequests.Load() - before; got < 9 || got > 10 {
			t.Errorf("a viewer that asks all the time caused %d requests in 20 s, want one every 2 s", got)
		}
		if len(r.audience.shards) != 1 || r.audience.Size() != 2 || c.requests != int(r.counters.KeyframeRequests.Load()) {
			t.Errorf("%d shards are left for %d viewers; the sender got %d requests", len(r.audience.shards), r.audience.Size(), c.requests)
		}
	})
}

func TestRetransmission(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		plain := browserFormats()
		plain.Video.RTX = 0
		with, without := r.join(browserFormats(), 0), r.join(plain, 0)
		r.show(r.camera(ann, sfu.VP8, 1))
		r.play(3 * time.Second)
		nack := func(p *player) *rtp.Packet {
			lost := p.since(200*time.Millisecond, videoSSRC)[0].Packet
			p.send(&rtcp.TransportLayerNack{MediaSSRC: videoSSRC, Nacks: []rtcp.NackPair{{PacketID: lost.SequenceNumber}}})
			r.play(2 * tickInterval)
			return lost
		}

		lost := nack(with)
		want := append([]byte{byte(lost.SequenceNumber >> 8), byte(lost.SequenceNumber)}, lost.Payload...)
		if rtx := with.since(time.Second, rtxSSRC); len(rtx) != 1 || rtx[0].PayloadType != vp8RTX || !slices.Equal(rtx[0].Payload, want) {
			t.Errorf("the retransmissions are %v", rtx)
		}

		for range 8 { // as a player on pion does
			with.send(&rtcp.TransportLayerNack{MediaSSRC: videoSSRC, Nacks: []rtcp.NackPair{{PacketID: lost.SequenceNumber}}})
			r.play(4 * tickInterval)
		}
		if got := len(with.since(time.Hour, rtxSSRC)); got != maxRetransmissions {
			t.Errorf("a packet was retransmitted %d times", got)
		}

		// Other bytes under the same SRTP index would reuse a nonce.
		lost = nack(without)
		same := slices.DeleteFunc(without.since(time.Second, videoSSRC), func(a arrival) bool { return a.SequenceNumber != lost.SequenceNumber })
		if len(same) != 2 || len(without.since(time.Hour, rtxSSRC)) > 0 {
			t.Fatalf("without RTX the packet was sent %d times", len(same))
		}
		original, _ := same[0].Marshal()
		repeated, _ := same[1].Marshal()
		if diff := cmp.Diff(original, repeated); diff != "" {
			t.Error(diff)
		}
	})
}

func TestMicrophonesAreMixed(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		p := r.join(Formats{Audio: browserFormats().Audio}, 0)
		r.show(r.camera(ann, sfu.VP8, 1))
		r.audience.SetMicrophones([]sfu.Mapping{{Source: "aaaaaaaa-a0", SSRC: 1}, {Source: "bbbbbbbb-a0", SSRC: 2}})
		first, late, unmapped := r.tone(1, 400, 0), r.tone(2, 1000, time.Second), r.tone(3, 2000, 0)
		r.each = func() { first(); late(); unmapped() }
		r.play(2 * time.Second)

		var decoder opus.Decoder
		var pcm []float32
		for _, a := range p.since(time.Second, audioSSRC) {
			frame := make([]float32, opus.MaxSamples)
			n, err := decoder.Decode(a.Payload, frame)
			if err != nil || a.PayloadType != opusType {
				t.Fatalf("payload type %d: %v", a.PayloadType, err)
			}
			pcm = append(pcm, frame[:n]...)
		}
		for hz, want := range map[float64]float64{400: 0.3, 1000: 0.3, 2000: 0} {
			var sum complex128
			for i, x := range pcm {
				sum += cmplx.Rect(float64(x), 2*math.Pi*hz*float64(i)/opus.Rate)
			}
			if got := 2 * cmplx.Abs(sum) / float64(len(pcm)); !(math.Abs(got-want) < 0.05) {
				t.Errorf("the amplitude at %v Hz is %.2f, want %v", hz, got, want)
			}
		}
		if len(p.since(time.Hour, audioSSRC)) != len(p.received) {
			t.Error("a viewer without video gets more than audio")
		}
	})
}

func TestSenderReportsKeepLipSync(t *testing.T) {
	const latency = 300 * time.Millisecond
	inBubble(t, func(t *testing.T, r *rig) {
		p := r.join(browserFormats(), 0)
		r.show(r.camera(ann, sfu.VP8, 1))
		r.audience.SetMicrophones([]sfu.Mapping{{Source: "aaaaaaaa-a0", SSRC: 1}})
		r.each = r.tone(1, 400, latency)
		r.play(5 * time.Second)

		p.mu.Lock()
		reports := map[uint32]*rtcp.SenderReport{}
		for _, report := range p.reports {
			switch report := report.(type) {
			case *rtcp.SenderReport:
				reports[report.SSRC] = report
			case *rtcp.SourceDescription:
				if cname := report.Chunks[0].Items[0].Text; cname != StreamID {
					t.Errorf("the CNAME is %q", cname)
				}
			}
		}
		p.mu.Unlock()
		age := func(ssrc uint32, rate time.Duration) time.Duration { // of a packet when it leaves
			report, a := reports[ssrc], p.since(200*time.Millisecond, ssrc)[0]
			if report == nil {
				t.Fatalf("no sender report for %d", ssrc)
			}
			return a.at.Sub(packet.FromNTP(report.NTPTime)) - oneWayDelay - time.Duration(int32(a.Timestamp-report.RTPTime))*time.Second/rate
		}
		if got := age(videoSSRC, videoClockRate); got.Abs() > tickInterval {
			t.Errorf("the video is reported to be %v old", got)
		}
		if got, want := age(audioSSRC, opus.Rate), latency+mixDelay+frameDuration; (got - want).Abs() > tickInterval {
			t.Errorf("the audio is reported to be %v old, want %v", got, want)
		}
	})
}

type brokenTransport struct{ *player }

func (brokenTransport) WriteRTP(*rtp.Header, []byte) error { panic("broken") }

func TestPanicClosesOnlyTheAudience(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		v, _ := r.audience.Add(brokenTransport{new(player)}, browserFormats())
		r.play(time.Second)
		v.Leave()
		if _, err := r.audience.Add(new(player), browserFormats()); !r.audience.IsClosed() || !errors.Is(err, ErrClosed) {
			t.Errorf("adding a viewer after a panic: %v", err)
		}
	})
}

func TestKeyframesForOtherNodesCountTowardsTheRate(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		c := r.show(r.camera(ann, sfu.VP8, 1))
		r.join(browserFormats(), 0)
		r.each = func() { r.players[0].send(&rtcp.PictureLossIndication{MediaSSRC: videoSSRC}) }
		playWithOthers := func() {
			for range 10 {
				r.requestKeyframe(c.source.Name, 0)
				r.play(time.Second)
			}
		}
		playWithOthers()
		r.counters.KeyframeRequests.Store(0)
		playWithOthers()
		if got := r.counters.KeyframeRequests.Swap(0); got != 0 {
			t.Errorf("%d requests while a keyframe arrives every second", got)
		}
		r.play(sustainedKeyframeInterval)
		if got := r.counters.KeyframeRequests.Load(); got != 1 {
			t.Errorf("%d requests after the others have stopped, want 1", got)
		}
	})
}

func TestMixUsesRetransmittedPacketsAndKeepsLipSync(t *testing.T) {
	// hear returns the second sentence, and by how much the last sender report says that the mix is older.
	hear := func(late time.Duration) (pcm []float32, latency time.Duration) {
		m, packets := newMixdown(time.Unix(1e9, 0)), trace.Microphone(late)
		m.setSlots(&[]sfu.Mapping{{Source: "aaaaaaaa-a0", SSRC: 1}})
		m.push(m.start, packet.AppendSR(nil, 1, 0, 0, 0, 0, "microphone"))
		var decoder opus.Decoder
		frame := make([]float32, opus.Rate/50)
		for now := time.Duration(0); now < 9*time.Second; now += frameDuration {
			for ; packets[0].At <= now; packets = packets[1:] {
				m.push(m.start.Add(now), packets[0].Bytes(1))
			}
			m.tick(m.start.Add(now), "aaaaaaaa", func(b []byte) {
				var h packet.Header
				if now > 6*time.Second && !isRTCP(b) && packet.Parse(b, roomExtensions, &h) == nil {
					n, _ := decoder.Decode(b[h.Payload:h.End], frame)
					pcm = append(pcm, frame[:n]...)
				}
			})
		}
		return pcm, m.latency
	}
	onset := func(pcm []float32) time.Duration {
		return time.Duration(slices.IndexFunc(pcm, func(x float32) bool { return x > 0.1 })) * time.Second / opus.Rate
	}
	want, _ := hear(0)
	got, latency := hear(300 * time.Millisecond)
	mismatch := trace.Mismatch(got, want[:5*opus.Rate/2], opus.Rate/50)
	if mismatch > 0.005 {
		t.Errorf("the second sentence differs by %.4f", mismatch)
	}
	delay := onset(got) - onset(want)
	if (delay - latency).Abs() > frameDuration {
		t.Errorf("the audio is delayed by %v, and reported to be by %v", delay, latency)
	}
}

func TestAudioIsRetransmitted(t *testing.T) {
	inBubble(t, func(t *testing.T, r *rig) {
		p := r.join(browserFormats(), 0)
		var lost arrival
		for range 2 { // the first NACK starts the cache
			r.play(500 * time.Millisecond)
			lost = p.since(100*time.Millisecond, audioSSRC)[0]
			p.send(&rtcp.TransportLayerNack{MediaSSRC: audioSSRC, Nacks: []rtcp.NackPair{{PacketID: lost.SequenceNumber}}})
		}
		all := p.since(0, audioSSRC)
		got, _ := all[len(all)-1].Marshal()
		want, _ := lost.Marshal()
		if !slices.Equal(got, want) { // other bytes would reuse an SRTP nonce
			t.Errorf("got %x, want %x again", got, want)
		}
	})
}
