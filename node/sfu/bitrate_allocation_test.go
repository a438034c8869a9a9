package sfu

import (
	"slices"
	"testing"
	"time"
)

// However many heights are wanted, a subscription lists eight, including the greatest and the smallest.
func TestSubscribedHeightsAreBounded(t *testing.T) {
	var s source
	for h := 90; h <= 2160; h += 30 {
		s.wantHeight(h)
	}
	if len(s.heights) != maxHeights || s.heights[0] != 2160 || s.heights[maxHeights-1] != 90 {
		t.Errorf("%v", s.heights)
	}
	if !slices.IsSortedFunc(s.heights, func(a, b int) int { return b - a }) {
		t.Errorf("%v are not in order", s.heights)
	}
}

// A receiver gets no more than its assumed bandwidth or its downlink's capacity, and always gets audio.
func testAssumedBandwidth(t *testing.T, where placement) {
	r := where.rig(t)
	a, c := r.joinSender(1, 3), r.join(3, 1)
	v := newViewer(newSimDownlink(c, 20e6, 60_000))
	for _, step := range []struct{ capacity, assumed, minRate, maxRate int }{
		{20e6, 0, 1500e3, 2e6},
		{20e6, 800e3, 500e3, 800e3},
		{20e6, 1, 40e3, 60e3},
		{20e6, 0, 1500e3, 2e6},
		{1e6, 10e6, 500e3, 1e6},
	} {
		v.rate = step.capacity
		r.apply(r.room.SetConstraints(r.now, c.id, Constraints{LastN: -1, DefaultHeight: 720, MaxBitrate: step.assumed}))
		r.runWithViewer(v, 4*time.Second, a)
		if bits := r.forwardedBitrate(v, a); bits < step.minRate || bits > step.maxRate {
			t.Errorf("%+v: %d bit/s", step, bits)
		}
	}
}

// forwardedBitrate runs the cameras for a while and returns the bitrate sent to the viewer, without retransmissions.
func (r *rig) forwardedBitrate(v *viewer, cameras ...*client) int {
	const seconds = 2
	before := v.Counters().ForwardedOctets
	r.runWithViewer(v, seconds*time.Second, cameras...)
	return int(8 * (v.Counters().ForwardedOctets - before) / seconds)
}

// A camera that stalls briefly is not allocated a layer that does not fit.
func testStallingCamera(t *testing.T, where placement) {
	r := where.rig(t)
	a, c := r.joinSender(1, 3), r.join(3, 1)
	v := newViewer(newSimDownlink(c, 20e6, 60_000))
	r.apply(r.room.SetConstraints(r.now, c.id, Constraints{LastN: -1, DefaultHeight: 720, MaxBitrate: 1_300_000}))
	r.runWithViewer(v, 4200*time.Millisecond, a)
	r.runWithViewer(v, 400*time.Millisecond)
	for k := range 20 {
		r.runWithViewer(v, 100*time.Millisecond, a)
		if layer := c.slot(a.camera()).targetLayer(); layer != 1 {
			t.Fatalf("layer %d, %d ms after the stall", layer, 100*k)
		}
	}
}
