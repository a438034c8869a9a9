package sfu

import (
	"testing"
	"time"

	"github.com/pion/rtcp"
)

// REMB applies from the first one that decreases, and only for a receiver without TWCC feedback.
func testREMB(t *testing.T, where placement) {
	for _, alone := range []bool{true, false} {
		r := where.rig(t)
		a, c := r.joinSender(1, 3), r.join(3, 1)
		v := newViewer(newSimDownlink(c, 20e6, 200_000))
		v.noTWCC = alone
		r.runWithViewer(v, time.Second, a)
		for _, step := range []struct {
			remb   float32
			layer  int32
			padded bool
		}{{300e3, 2, false}, {2e6, 2, false}, {200e3, 0, false}, {1.2e6, 1, true}, {2e6, 2, false}} {
			s := c.slot(a.camera())
			c.sendRTCP(&rtcp.ReceiverEstimatedMaximumBitrate{Bitrate: step.remb, SSRCs: []uint32{s.ssrc}})
			r.runWithViewer(v, 3*time.Second, a)
			before := s.rtxSeq
			r.runWithViewer(v, time.Second, a)
			if !alone {
				step.layer, step.padded = 2, false
			}
			if padding := s.rtxSeq - before; s.currentLayer.Load() != step.layer || s.droppedTemporal > 0 || padding > 150 != step.padded || padding > 300 {
				t.Errorf("REMB alone %v, %+v: layer %d with %d temporal layers dropped, %d padding packets", alone, step, s.currentLayer.Load(), s.droppedTemporal, padding)
			}
		}
	}
}
