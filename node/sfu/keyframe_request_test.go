package sfu

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/rtcp"
)

func TestKeyframeRequestsAreMerged(t *testing.T) {
	r := newRig(t)
	a := r.join(1, 1)
	var viewers []*client
	for n := byte(2); n < 12; n++ {
		viewers = append(viewers, r.join(n, 1))
	}
	a.sendFrames(true, 0)
	r.now = r.now.Add(time.Second)
	a.sendFrames(false, 0)
	a.egress.takeRTCP(t)
	sendPLIs := func() {
		for _, v := range viewers {
			ssrc, _ := v.ssrc(a.camera())
			v.sendRTCP(&rtcp.PictureLossIndication{MediaSSRC: ssrc})
		}
	}
	sendPLIs()
	if diff := cmp.Diff([]uint32{cameraSSRC(0)}, a.egress.takePLIs(t)); diff != "" {
		t.Errorf("ten viewers at once: %s", diff)
	}
	var times []time.Duration
	from := r.now
	for range 50 {
		sendPLIs()
		r.wait(50 * time.Millisecond)
		a.sendFrames(false, 0)
		for range a.egress.takePLIs(t) {
			times = append(times, r.now.Sub(from))
		}
	}
	if len(times) < 3 || len(times) > 6 { // each unanswered request is repeated once
		t.Errorf("PLIs at %v in 2.5 s", times)
	}
}

func TestKeyframeClearsPendingRequests(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	c := r.join(3, 1)
	a.sendFrames(true, 0)
	r.wait(time.Second)
	a.sendFrames(false, 0)
	a.egress.takeRTCP(t)
	for _, v := range []*client{b, c} {
		ssrc, _ := v.ssrc(a.camera())
		v.sendRTCP(&rtcp.FullIntraRequest{FIR: []rtcp.FIREntry{{SSRC: ssrc, SequenceNumber: 1}}})
		r.now = r.now.Add(20 * time.Millisecond)
	}
	if n := len(a.egress.takePLIs(t)); n != 1 {
		t.Fatalf("%d requests", n)
	}
	a.sendFrames(true, 0)
	r.wait(300 * time.Millisecond)
	if n := len(a.egress.takePLIs(t)); n != 0 {
		t.Errorf("%d requests after the keyframe came", n)
	}
}

func TestReceiverPLIsAreRateLimited(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	a.sendFrames(true, 0)
	ssrc, _ := b.ssrc(a.camera())
	r.wait(time.Second)
	a.egress.takeRTCP(t)
	asked := 0
	for range 100 {
		a.sendFrames(true, 0)
		b.sendRTCP(&rtcp.PictureLossIndication{MediaSSRC: ssrc})
		r.wait(90 * time.Millisecond)
		asked += len(a.egress.takePLIs(t))
	}
	if asked < 8 || asked > 10 {
		t.Errorf("%d requests in 9 s, want one a second", asked)
	}
}

func TestPLIIsRetriedWhileReceiverWaits(t *testing.T) {
	r := newRig(t)
	a := r.join(1, 1)
	a.sendFrames(true, 0)
	r.wait(time.Second)
	a.sendFrames(false, 0)
	a.egress.takeRTCP(t)
	b := r.join(2, 1)
	asked := len(a.egress.takePLIs(t))
	if asked != 1 {
		t.Fatalf("%d requests when a receiver joins", asked)
	}
	for range 24 {
		r.wait(40 * time.Millisecond)
		a.sendFrames(false, 0)
		asked += len(a.egress.takePLIs(t))
	}
	if asked != 2 {
		t.Errorf("%d requests in a second of waiting, want 2", asked)
	}
	a.sendFrames(true, 0)
	if n := len(b.egress.takeRTP(t)); n != 3 {
		t.Errorf("%d packets of the keyframe", n)
	}
	r.wait(time.Second)
	if n := len(a.egress.takePLIs(t)); n != 0 {
		t.Errorf("%d requests when nobody waits", n)
	}
}

func TestNoPLIToIdleSender(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	_ = b
	r.wait(2 * time.Second)
	if n := len(a.egress.takePLIs(t)); n != 0 {
		t.Errorf("%d requests to a sender that never sent", n)
	}
	a.sendFrames(true, 0)
	if n := len(b.egress.takeRTP(t)); n != 3 {
		t.Errorf("%d packets of the first frame", n)
	}
	r.wait(2 * time.Second) // the camera goes idle
	a.egress.takeRTCP(t)
	c := r.join(3, 1)
	_ = c
	r.wait(2 * time.Second)
	if n := len(a.egress.takePLIs(t)); n != 0 {
		t.Errorf("%d requests to a sender that went idle", n)
	}
}

// requestKeyframe sends a PLI for the camera of another client.
func (p *client) requestKeyframe(of *client) {
	ssrc, _ := p.ssrc(of.camera())
	p.sendRTCP(&rtcp.PictureLossIndication{MediaSSRC: ssrc})
}

// joinerDelay returns the time to a joiner's first picture. The joiner discards what arrives while it sets up the SSRC,
// and then sends a PLI every 200 ms, as libwebrtc does.
func joinerDelay(t *testing.T, where placement, setup time.Duration) time.Duration {
	r := newLayoutRoom(where.rig(t), vp8Simulcast, 720)
	r.settle(time.Second)
	r.sender.rtt.Store(int64(10 * time.Millisecond))
	r.sender.throttled = true
	start, joiner := r.now, r.sender.newDecoder(r.join(9, 1))
	r.sender.play(setup)
	joiner.egress.takeRTP(t)
	for frame := range 50 {
		if frame%5 == 0 {
			joiner.requestKeyframe(r.sender.client)
		}
		r.sender.play(layeredFrameInterval)
		if len(joiner.decode(t).heights) > 0 {
			break
		}
	}
	return r.now.Sub(start)
}

// A joiner that misses its first keyframe asks for another so soon that libwebrtc would ignore the request.
func TestJoinerThatMissesItsKeyframe(t *testing.T) {
	for _, where := range []placement{sameNode, oneLink} {
		for _, setup := range []time.Duration{120 * time.Millisecond, 240 * time.Millisecond} {
			if got := joinerDelay(t, where, setup); got > 500*time.Millisecond {
				t.Errorf("%s, ready after %v: first picture after %v", where.name, setup, got)
			}
		}
	}
}

// libwebrtc also ignores a PLI that closely follows one for another encoding.
func TestIgnoredPLIForAnotherEncodingIsRepeated(t *testing.T) {
	r := newLayoutRoom(newRig(t), vp8Simulcast, 180, 720)
	r.settle(time.Second)
	r.sender.throttled, r.sender.plis = true, nil
	for _, receiver := range r.receivers {
		receiver.requestKeyframe(r.sender.client)
		r.sender.play(120 * time.Millisecond)
	}
	r.sender.play(2 * time.Second)
	if diff := cmp.Diff([]uint32{cameraSSRC(0), cameraSSRC(2), cameraSSRC(2)}, r.sender.plis); diff != "" {
		t.Error(diff)
	}
}

// After an outage, packets are discarded until a keyframe starts. If they have overtaken its first packet, they are
// requested again, because on a path that reorders the next keyframe would fare no better. A keyframe from within the
// outage is too old for that.
func TestOvertakenKeyframeEndsOutage(t *testing.T) {
	r := newRig(t)
	a, b := r.join(1, 1), r.join(2, 1)
	a.sendFrames(true, 0)
	stale := a.frame(0, true)
	for range 20 {
		a.frame(0, false)
		r.wait(33 * time.Millisecond)
	}
	b.egress.takeRTP(t)
	a.sendFrames(false, 0)
	a.send(stale...)
	packets := slices.Concat(a.frame(0, true), a.frame(0, false))
	a.send(packets[2], packets[3], packets[0], packets[1], packets[4], packets[5])
	a.egress.takeRTCP(t)
	r.wait(20 * time.Millisecond)
	for _, p := range a.egress.takeRTCP(t) {
		if nack, ok := p.(*rtcp.TransportLayerNack); ok {
			for _, seq := range nack.Nacks[0].PacketList() {
				a.send(packets[seq-(a.seq[0]-6)])
			}
		}
	}
	ssrc, _ := b.ssrc(a.camera())
	if got := checkReceived(t, b.egress.takeRTP(t), ssrc, 0); len(got) != 6 || !startsKeyframe(&got[0]) {
		t.Errorf("%d packets, want the keyframe and the frame after it", len(got))
	}
}
