package sfu

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// When a receiver's limit ends, it gets the video that it wants and is told so, whatever its slot was doing at that
// moment. One limit leaves only the lowest layer, and the other none.
func TestNoCapOutlastsItsLimit(t *testing.T) {
	type step struct {
		limited, muted, hidden bool
		other                  bool // another camera takes over the slot
		lasts                  time.Duration
	}
	const long = 1200 * time.Millisecond
	limited := step{limited: true, lasts: long}
	for name, steps := range map[string][]step{
		"in sight":            {limited, {}},
		"soon after a change": {{limited: true, lasts: 400 * time.Millisecond}, {}},
		"camera off":          {limited, {limited: true, muted: true, lasts: long}, {muted: true, lasts: long}, {}},
		"out of sight":        {limited, {limited: true, hidden: true, lasts: long}, {hidden: true, lasts: long}, {}},
		"next source":         {limited, {hidden: true, lasts: long}, {other: true}},
	} {
		for _, where := range []placement{sameNode, oneLink} {
			t.Run(name+"/"+where.name, func(t *testing.T) {
				for _, limit := range []int{250_000, 1} {
					r := newLayoutRoom(where.rig(t), vp8Simulcast, 720)
					receiver, camera := r.receivers[0], r.sender.camera()
					ssrc, _ := receiver.ssrc(camera)
					r.settle(time.Second)
					for _, s := range steps {
						if s.other {
							r.sender = &layeredEncoder{client: r.joinSender(9, 3)}
							r.sender.configure(vp8Simulcast)
							r.receivers[0], camera = r.sender.newDecoder(receiver.client), r.sender.camera()
						}
						c := Constraints{LastN: 1, DefaultHeight: 720, Selected: names(camera)}
						if s.limited {
							c.MaxBitrate = limit
						}
						if s.hidden {
							c.DefaultHeight = 0
						}
						r.apply(r.room.SetVideoType(r.now, camera, room.Camera, s.muted))
						r.apply(r.room.SetConstraints(r.now, receiver.id, c))
						r.settle(s.lasts)
						if status := receiver.lastStatus(); s == limited && status.unconstrained() {
							t.Fatalf("a limit of %d has no effect", limit)
						}
					}
					r.settle(2 * time.Second)
					r.expect(720)
					if status := receiver.lastStatus(); !status.unconstrained() {
						t.Errorf("after a limit of %d: %+v", limit, status)
					}
					if now, _ := receiver.ssrc(camera); now != ssrc {
						t.Errorf("the slot changed from SSRC %d to %d", ssrc, now)
					}
				}
			})
		}
	}
}

// The downlink is congested, and recovers while the camera is off and no video could show that it has.
func TestDownlinkRecoversWhileCameraIsOff(t *testing.T) {
	r := newRig(t)
	a, c := r.join(1, 3), r.join(2, 1)
	v := newViewer(newSimDownlink(c, 20e6, 30_000))
	r.runWithViewer(v, 3*time.Second, a)
	v.rate = 300_000
	r.runWithViewer(v, 4*time.Second, a)
	if status := c.lastStatus(); status.unconstrained() {
		t.Fatal("the congestion has no effect")
	}
	v.rate = 20e6
	r.apply(r.room.SetVideoType(r.now, a.camera(), room.Camera, true))
	r.runWithViewer(v, 8*time.Second)
	r.apply(r.room.SetVideoType(r.now, a.camera(), room.Camera, false))
	r.runWithViewer(v, 15*time.Second, a)
	if bitrate, status := r.forwardedBitrate(v, a), c.lastStatus(); bitrate < 1_500_000 || !status.unconstrained() {
		t.Errorf("%d bit/s, %+v", bitrate, status)
	}
}
