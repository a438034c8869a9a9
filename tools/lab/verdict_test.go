//go:build lab && linux

package lab_test

import (
	"fmt"
	"testing"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// maxForeignLoad is how many cores processes outside the lab may take during a measurement. The lab's own load is no excuse: it may
// be a node that spins.
const maxForeignLoad = 0.4

// maxPipelineDelay is how much older than its network path a displayed frame may be.
const maxPipelineDelay = 120 * ms

// problem is a missed limit.
type problem struct {
	what    string
	certain bool // CPU starvation cannot cause it
}

func (c problem) String() string { return c.what }

type problemList []problem

// add records a miss that CPU starvation can cause.
func (c *problemList) add(format string, args ...any) {
	*c = append(*c, problem{what: fmt.Sprintf(format, args...)})
}

// must records a miss that CPU starvation cannot cause.
func (c *problemList) must(format string, args ...any) {
	*c = append(*c, problem{what: fmt.Sprintf(format, args...), certain: true})
}

// quality records a missed limit on frame rate, delay, loss or bitrate. Only the long tier has such limits, because
// they need a quiet machine.
func (c *problemList) quality(format string, args ...any) {
	if tier.Long() {
		c.add(format, args...)
	}
}

// check logs a measurement with its limit and goal, and records a missed limit as quality does.
func (c *problemList) check(t testing.TB, check tier.Check) {
	t.Helper()
	t.Log(check)
	if !check.OK() {
		c.quality("%v", check)
	}
}

// moving checks that a video is not frozen.
func (c *problemList) moving(seen string, v lab.Video, minFrames int) {
	switch n := len(v.Samples); {
	case n < 2:
		c.add("%s is frozen: it shows %d frames", seen, n)
	case n < minFrames:
		c.quality("%s shows %d frames, want %d or more", seen, n, minFrames)
	}
}

// frameRate compares a video with what its sender has encoded. Browsers that saturate the cores encode less, so the absolute rate is
// only a goal. A missing temporal layer halves the rate.
func frameRate(seen string, decoded, encoded, goal float64) tier.Check {
	const minShare, minFPS = 0.7, 3
	return tier.AtLeast(seen+", fps", decoded, min(goal, max(minShare*encoded, minFPS)), goal)
}

// identity checks whose video a tile shows.
func (c *problemList) identity(seen string, v lab.Video, want uint8) {
	id, sure := v.Identity()
	switch {
	case sure >= 0.9 && id != want:
		c.must("%s shows %d in %.2f of %d frames", seen, id, sure, len(v.Samples))
	case id != want || sure < 0.9:
		c.add("%s shows %d in %.2f of %d frames", seen, id, sure, len(v.Samples))
	}
}

// verdict checks the reports of one window.
type verdict func(reports []lab.Report) problemList

// measure runs one measurement, once, and reports its problems.
func measure(t *testing.T, l *lab.Lab, run func() problemList) {
	t.Helper()
	var problems problemList
	load, err := l.Load(func() { problems = run() })
	if err != nil {
		t.Fatal(err)
	}
	report(t, load, problems)
}

// report fails a test for each problem. In the long tier, a starved measurement is inconclusive even without problems,
// because a starved control hides faults.
func report(t testing.TB, load lab.Load, problems problemList) {
	t.Helper()
	t.Logf("the lab takes %.2f cores, other processes %.2f; the emulator is late by %v", load.Lab, load.Others, load.Late)
	starved := tier.Long() && load.Others >= maxForeignLoad
	var doubtful problemList
	for _, w := range problems {
		if starved && !w.certain {
			doubtful = append(doubtful, w)
		} else {
			t.Error(w)
		}
	}
	if starved {
		tier.Inconclusive(t, "other processes took %.2f cores; missed meanwhile: %q", load.Others, doubtful)
	}
}
