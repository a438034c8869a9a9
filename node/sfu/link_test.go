package sfu

import (
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

func TestMediaCrossesLink(t *testing.T) {
	m, a, c, bs := twoNodes(t, 3, 2)
	m.play(a, 3*time.Second, 0, 1, 2)
	m.wait(200 * time.Millisecond)
	for _, b := range bs {
		got := b.egress.takeRTP(t)
		checkNoRelayExtension(t, got)
		camera, _ := b.ssrc(a.camera())
		mic, _ := b.ssrc(a.mic())
		video, audio := checkReceived(t, got, camera, 0), checkReceived(t, got, mic, 0)
		if len(video) < 3*70 || video[len(video)-1].layer != 2 {
			t.Errorf("%d video packets, the last of encoding %d", len(video), video[len(video)-1].layer)
		}
		if len(audio) < 140 {
			t.Errorf("%d audio packets", len(audio))
		}
	}
	if c.nacks != 0 {
		t.Errorf("%d NACKs without loss", c.nacks)
	}
	if n := c.relay.Counters(); n != (RelayCounters{KeyframeRequests: n.KeyframeRequests}) || n.KeyframeRequests > 2 {
		t.Errorf("counted %+v", n)
	}
}

// Packets that a link loses, duplicates and reorders reach every client exactly once, and the sender gets no NACK or
// PLI.
func TestLossIsRepairedPerHop(t *testing.T) {
	m, a, c, bs := twoNodes(t, 1, 2)
	m.play(a, time.Second, 0)
	c.loss, c.duplication, c.jitter = 0.05, 0.1, 30*time.Millisecond
	before, asked := a.Counters(), c.plis
	m.play(a, 20*time.Second, 0)
	c.loss = 0
	m.play(a, time.Second, 0)
	m.wait(200 * time.Millisecond)
	for _, b := range bs {
		got := b.egress.takeRTP(t)
		checkNoRelayExtension(t, got)
		ssrc, _ := b.ssrc(a.camera())
		if n := len(checkReceived(t, got, ssrc, 0)); n < 3*21*25 {
			t.Errorf("%d video packets", n)
		}
		mic, _ := b.ssrc(a.mic())
		checkReceived(t, got, mic, 0)
	}
	n := a.Counters()
	if n.NACKsSent != before.NACKsSent || n.PLIsSent != before.PLIsSent || c.plis != asked {
		t.Errorf("the sender got NACKs or PLIs: %+v, before %+v", n, before)
	}
	if r := c.relay.Counters(); c.dropped < 50 || r.Retransmitted < 30 || c.nacks == 0 {
		t.Errorf("%d dropped, %+v", c.dropped, r)
	}
}

// A link is down for 300 ms, which is as long as a route change takes.
func TestShortLinkOutage(t *testing.T) {
	m, a, c, bs := twoNodes(t, 1, 1)
	m.play(a, 2*time.Second, 0)
	asked := a.Counters().PLIsSent
	c.cut = true
	m.play(a, 300*time.Millisecond, 0)
	c.cut = false
	m.play(a, 2*time.Second, 0)
	m.wait(200 * time.Millisecond)
	ssrc, _ := bs[0].ssrc(a.camera())
	if got := checkReceived(t, bs[0].egress.takeRTP(t), ssrc, 0); len(got) < 3*25*4 {
		t.Errorf("%d packets", len(got))
	}
	if c.dropped < 20 || a.Counters().PLIsSent != asked {
		t.Errorf("%d dropped, %d keyframe requests", c.dropped, a.Counters().PLIsSent-asked)
	}
}

// By the sender reports, a client at the leaf plays audio and video that were captured together at the same time.
func TestLipSyncAcrossLink(t *testing.T) {
	m, a, _, bs := twoNodes(t, 1, 1)
	const videoBase, audioBase = 77_000, 990_000
	start := m.now
	sendVideo := func() {
		a.ts[0] = uint32(videoBase) + rtpTicks(m.now.Sub(start), 90000) - 3000
		a.sendFrames(m.now.Equal(start), 0)
		a.ts[3] = audioBase + rtpTicks(m.now.Sub(start), 48000) - 960
		a.sendAudio(100)
	}
	sendVideo()
	ntp := func() uint64 { return packet.NTP(m.now.Add(26 * time.Hour)) }
	a.sendRTCP(&rtcp.SenderReport{SSRC: cameraSSRC(0), NTPTime: ntp(), RTPTime: videoBase})
	a.sendRTCP(&rtcp.SenderReport{SSRC: micSSRC, NTPTime: ntp(), RTPTime: audioBase})
	m.wait(200 * time.Millisecond)
	sendVideo()
	bs[0].egress.takeRTCP(t)
	m.wait(time.Second)
	camera, _ := bs[0].ssrc(a.camera())
	mic, _ := bs[0].ssrc(a.mic())
	got := bs[0].egress.takeRTP(t)
	video, audio := withSSRC(got, camera), withSSRC(got, mic)
	at := map[uint32]time.Time{}
	for _, p := range bs[0].egress.takeRTCP(t) {
		if sr, ok := p.(*rtcp.SenderReport); ok {
			rate, ts := uint32(90000), video[len(video)-1].Timestamp
			if sr.SSRC == mic {
				rate, ts = 48000, audio[len(audio)-1].Timestamp
			}
			at[sr.SSRC] = packet.FromNTP(sr.NTPTime).Add(-time.Duration(int32(sr.RTPTime-ts)) * time.Second / time.Duration(rate))
		}
	}
	if d := at[camera].Sub(at[mic]); len(at) != 2 || d < -2*time.Millisecond || d > 2*time.Millisecond {
		t.Errorf("%d reports, audio and video %v apart", len(at), d)
	}
}
