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

// complaint is a missed bar.
type complaint struct {
	what string
	sure bool // CPU starvation cannot cause it
}

func (c complaint) String() string { return c.what }

type complaints []complaint

// add records a miss that CPU starvation can cause.
func (c *complaints) add(format string, args ...any) {
	*c = append(*c, complaint{what: fmt.Sprintf(format, args...)})
}

// must records a miss that CPU starvation cannot cause.
func (c *complaints) must(format string, args ...any) {
	*c = append(*c, complaint{what: fmt.Sprintf(format, args...), sure: true})
}

// quality records a missed bar on frame rate, delay, loss or bitrate. Only the long tier has such bars: they need a quiet machine.
func (c *complaints) quality(format string, args ...any) {
	if tier.Long() {
		c.add(format, args...)
	}
}

// moving checks that a video is not frozen.
func (c *complaints) moving(seen string, v lab.Video, minFrames int) {
	switch n := len(v.Samples); {
	case n < 2:
		c.add("%s stands still: it shows %d frames", seen, n)
	case n < minFrames:
		c.quality("%s shows %d frames, want %d or more", seen, n, minFrames)
	}
}

// rate checks the frame rate of a video.
func (c *complaints) rate(seen string, v lab.Video, minFPS float64) {
	if v.FPS() < minFPS {
		c.quality("%s has %.1f fps, want %.1f or more", seen, v.FPS(), minFPS)
	}
}

// identity checks whose video a tile shows.
func (c *complaints) identity(seen string, v lab.Video, want uint8) {
	id, sure := v.Identity()
	switch {
	case sure >= 0.9 && id != want:
		c.must("%s shows %d in %.2f of %d frames", seen, id, sure, len(v.Samples))
	case id != want || sure < 0.9:
		c.add("%s shows %d in %.2f of %d frames", seen, id, sure, len(v.Samples))
	}
}

// verdict checks the reports of one window.
type verdict func(reports []lab.Report) complaints

// measure runs one measurement, once, and reports its complaints.
func measure(t *testing.T, l *lab.Lab, run func() complaints) {
	t.Helper()
	var wrong complaints
	load, err := l.Load(func() { wrong = run() })
	if err != nil {
		t.Fatal(err)
	}
	report(t, load, wrong)
}

// report fails a test for each complaint. In the long tier, a starved measurement is inconclusive even without complaints, because a
// starved control hides faults.
func report(t testing.TB, load lab.Load, wrong complaints) {
	t.Helper()
	t.Logf("the lab takes %.2f cores, other processes %.2f; the emulator is late by %v", load.Lab, load.Others, load.Late)
	starved := tier.Long() && load.Others >= maxForeignLoad
	var doubtful complaints
	for _, w := range wrong {
		if starved && !w.sure {
			doubtful = append(doubtful, w)
		} else {
			t.Error(w)
		}
	}
	if starved {
		tier.Inconclusive(t, "other processes took %.2f cores; missed meanwhile: %q", load.Others, doubtful)
	}
}
