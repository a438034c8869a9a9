//go:build lab && long && linux

package lab_test

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// TestFallingLine drops one of three downlinks from 4 to 1 Mbit/s after 5 of 15 seconds, as often as -lab.falls says. It checks how
// many more frames than before are not shown, on average.
func TestFallingLine(t *testing.T) {
	n := *fallsFlag
	camera := guest{
		media:  lab.Media{Format: picture.Format{Width: 1280, Height: 720, FPS: 15, Noise: true}},
		window: small,
	}
	m := meet(t, []guest{camera, camera, {engine: *engineFlag, window: lab.Window{Width: 880, Height: 1000}, media: noisy(180)}}, codecParameter())
	measure(t, m.lab, func() (problems problemList) {
		sum := 0.0
		for range n {
			m.shapeDownlink(4_000_000, 100_000)
			time.Sleep(9 * time.Second)
			control := m.missedFrames(8 * time.Second)
			if control > 0.1 {
				problems.add("%.1f %% of the frames are not shown before the fall", 100*control)
			}
			time.AfterFunc(5*time.Second, func() { m.shapeDownlink(1_000_000, 25_000) })
			missing := m.missedFrames(15 * time.Second)
			t.Logf("%.1f %% of the frames not shown, %.1f %% before", 100*missing, 100*control)
			sum += missing - control
		}
		problems.check(t, tier.AtMost("% more of the frames not shown", 100*sum/float64(n), 15, 5))
		return problems
	})
}

// missedFrames returns which part of the pictures that the others took for d the third guest did not get to see.
func (m *meeting) missedFrames(d time.Duration) float64 {
	m.Helper()
	reports := m.judge(d)
	taken, shown := 0.0, 0.0
	for _, r := range reports[:2] {
		taken += r.SentFPS()
	}
	for _, v := range reports[2].Remote() {
		m.Logf("%s: %.0f decoded, %d lines, frozen for %.1f s in all, %d key frames, %d requests for them", v.Label, v.Decoded, v.Last.Height, v.Last.FreezeSeconds, v.Last.KeyFrames, v.Last.PLIs)
	}
	stats := reports[2].Stats
	first, last := stats[0].Inbound, stats[len(stats)-1].Inbound
	for i, s := range last {
		if s.Kind == "video" && i < len(first) && first[i].SSRC == s.SSRC && s.Timestamp > first[i].Timestamp {
			shown += float64(s.FramesDecoded-first[i].FramesDecoded) * 1000 / (s.Timestamp - first[i].Timestamp)
		}
	}
	if taken == 0 {
		m.Fatal("nobody takes pictures")
	}
	return 1 - shown/taken
}
