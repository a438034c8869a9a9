package sfu

import (
	"slices"
	"testing"
	"time"

	"github.com/pion/rtcp"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// shareScreen makes the sender's video source a screen share at every node.
func (r *rig) shareScreen(p *client) {
	nodes := []*rig{r}
	if r.upstream != nil {
		nodes = nil
		for _, s := range r.upstream.nodes {
			nodes = append(nodes, s.rig)
		}
	}
	for _, at := range nodes {
		at.apply(at.room.SetVideoType(r.now, p.camera(), room.Desktop, false))
	}
}

// holdStatic advances time while the sender sends only a keyframe for each PLI of one encoding. It returns the total
// number of PLIs.
func (r *rig) holdStatic(d time.Duration, p *client, encoding int) (requests int) {
	for range d / (20 * time.Millisecond) {
		r.wait(20 * time.Millisecond)
		asked := p.egress.takePLIs(r.t)
		requests += len(asked)
		if slices.Contains(asked, cameraSSRC(encoding)) {
			p.sendFrames(true, encoding)
		}
	}
	return requests
}

// A screen that sends nothing while it is static gets a keyframe request while a viewer waits, and only then.
func testStaticScreen(t *testing.T, where placement) {
	for _, c := range []struct{ encodings, sent int }{{1, 0}, {3, 2}, {3, 0}} {
		r := where.rig(t)
		a := r.joinSender(1, c.encodings)
		r.shareScreen(a)
		for i := range 40 {
			a.sendFrames(i == 0, c.sent)
			r.wait(50 * time.Millisecond)
		}
		if n := r.holdStatic(5*time.Second, a, c.sent); n != 0 {
			t.Errorf("%+v: %d requests without a viewer", c, n)
		}
		expectKeyframe := func(who string, viewer *client) {
			t.Helper()
			r.holdStatic(300*time.Millisecond, a, c.sent)
			if len(viewer.egress.takeRTP(t)) == 0 {
				t.Errorf("%+v: %s got no keyframe", c, who)
			}
			r.holdStatic(time.Second, a, c.sent)
			if n := r.holdStatic(5*time.Second, a, c.sent); n != 0 {
				t.Errorf("%+v: %d requests after %s was served", c, n, who)
			}
		}
		first := r.join(2, 1)
		expectKeyframe("the first viewer", first)
		expectKeyframe("the second viewer", r.join(3, 1))
		first.egress.takeRTP(t)
		ssrc, _ := first.ssrc(a.camera())
		first.sendRTCP(&rtcp.PictureLossIndication{MediaSSRC: ssrc})
		expectKeyframe("the viewer who sent a PLI", first)

		late := r.join(4, 1)
		r.wait(300 * time.Millisecond)
		a.egress.takeRTCP(t)
		r.holdStatic(time.Second, a, c.sent)
		if len(late.egress.takeRTP(t)) == 0 {
			t.Errorf("%+v: a lost request was not repeated", c)
		}
	}
}

// A static screen costs no bandwidth and is therefore not suspended.
func testStaticScreenOnCongestedDownlink(t *testing.T, where placement) {
	r := where.rig(t)
	a, b, viewer := r.joinSender(1, 1), r.joinSender(2, 1), r.join(3, 1)
	r.shareScreen(a)
	limit := func(lastN, bitrate int) {
		r.apply(r.room.SetConstraints(r.now, viewer.id, Constraints{LastN: lastN, DefaultHeight: 720, MaxBitrate: bitrate}))
	}
	limit(0, 0)
	a.sendFrames(true, 0)
	r.wait(3 * time.Second)
	for _, bitrate := range []int{1, 2_000_000} { // the camera is suspended and resumes; all PLIs are lost meanwhile
		limit(-1, bitrate)
		for range 40 {
			b.sendFrames(true, 0)
			r.wait(50 * time.Millisecond)
		}
	}
	a.egress.takeRTCP(t)
	viewer.egress.takeRTP(t)
	r.holdStatic(time.Second, a, 0)
	if ssrc, _ := viewer.ssrc(a.camera()); !slices.ContainsFunc(withSSRC(viewer.egress.takeRTP(t), ssrc), func(m receivedPacket) bool { return m.sender == a.n }) {
		t.Error("no keyframe of the screen")
	}
}

// A node is in this state after it has taken over the sender following a crash.
func TestStaticScreenWithoutPriorPackets(t *testing.T) {
	r := newRig(t)
	a, viewer := r.join(1, 3), r.join(2, 1)
	r.shareScreen(a)
	if n := r.holdStatic(900*time.Millisecond, a, 1); n != 0 {
		t.Errorf("%d requests to a screen that has just begun", n)
	}
	r.holdStatic(300*time.Millisecond, a, 1)
	if len(viewer.egress.takeRTP(t)) == 0 {
		t.Error("no keyframe")
	}
}
