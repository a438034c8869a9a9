package sfu

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// The downlink of one of three participants loses bandwidth in steps. The receiver is told that videos are reduced,
// then that the less important one is suspended, then that all is restored. The others are told of no limit.
func testDownlinkStatus(t *testing.T, where placement) {
	r := where.rig(t)
	a, b, c := r.joinSender(1, 3), r.joinSender(2, 3), r.join(3, 1)
	r.apply(r.room.SetDominant(r.now, b.id, nil))
	r.apply(r.room.SetConstraints(r.now, c.id, Constraints{LastN: -1, DefaultHeight: 720, OnStage: []room.SourceName{a.camera()}}))
	link := newSimDownlink(c, 20e6, 200_000)
	var last DownlinkStatus
	var gets []room.SourceName
	told := 0
	play := func(d time.Duration) {
		told = 0
		for end, k := r.now.Add(d), 0; r.now.Before(end); k++ {
			a.sendCameraFrames(k)
			b.sendCameraFrames(k)
			for range 8 {
				r.step()
				link.advance(t, r.now)
			}
			fx := r.effects()
			for _, e := range effectsOf[DownlinkStatus](fx) {
				if e.To != c.id {
					if e.Estimate != 0 || !e.unconstrained() {
						t.Errorf("%+v", e)
					}
					continue
				}
				last = e
				told++
			}
			for _, e := range effectsOf[Forwarded](fx) {
				if e.To == c.id {
					gets = e.Sources
				}
			}
		}
	}
	r.effects()
	gets = c.forwarded
	play(31 * time.Second)
	if diff := cmp.Diff(DownlinkStatus{To: c.id}, last); diff != "" || told != 2 {
		t.Errorf("%d statuses in 31 s on an uncongested downlink: %s", told, diff)
	}
	link.rate, link.queue = 700_000, 50_000
	play(15 * time.Second)
	t.Logf("700 kbit/s: %+v, gets %v", last, gets)
	if len(last.Reduced) == 0 || len(last.Suspended) > 0 || last.Estimate == 0 || last.Estimate > 900_000 {
		t.Errorf("over 700 kbit/s: %+v", last)
	}
	if diff := cmp.Diff(names(a.camera(), b.camera()), gets); diff != "" {
		t.Error(diff)
	}
	link.rate, link.queue = 200_000, 25_000
	play(15 * time.Second)
	t.Logf("200 kbit/s: %+v, gets %v", last, gets)
	if diff := cmp.Diff(names(b.camera()), last.Suspended); diff != "" {
		t.Errorf("over 200 kbit/s: %s", diff)
	}
	if diff := cmp.Diff(names(a.camera()), gets); diff != "" {
		t.Errorf("forwarded over 200 kbit/s: %s", diff)
	}
	link.rate, link.queue = 20e6, 200_000
	play(40 * time.Second)
	t.Logf("recovered: %+v, gets %v", last, gets)
	if !last.unconstrained() {
		t.Errorf("after the downlink recovered: %+v", last)
	}
	if diff := cmp.Diff(names(a.camera(), b.camera()), gets); diff != "" {
		t.Errorf("forwarded after the downlink recovered: %s", diff)
	}
}
