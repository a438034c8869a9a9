//go:build lab && long && linux

package lab_test

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// smooth is the minimum frame rate between two Chromium.
func smooth(guest, guest) float64 { return 20 }

// TestMeetingOfFiles has three participants, of whom one leaves.
func TestMeetingOfFiles(t *testing.T) {
	m := meet(t, make([]guest, 3))
	m.measureAll(10*time.Second, m.checkMedia(smooth))
	m.chat("three")
	if err := hangUp(m.pages[2]); err != nil {
		t.Fatal(err)
	}
	m.guests, m.pages = m.guests[:2], m.pages[:2]
	for _, p := range m.pages {
		if err := p.Wait("document.querySelectorAll('[data-endpoint]:not([data-local])').length === 1", 10*time.Second); err != nil {
			t.Error(err)
		}
	}
	m.measureAll(10*time.Second, m.checkMedia(smooth))
	m.chat("two")
}

// TestMeetingOfClocks measures the latency between two participants, first on an unchanged network.
func TestMeetingOfClocks(t *testing.T) {
	clock := guest{media: lab.Media{Clock: true}}
	m := meet(t, []guest{clock, clock})
	t.Run("fair", func(t *testing.T) { m.in(t).clocks() })
	t.Run("changing", func(t *testing.T) { m.in(t).changeNetwork() })
}

// in returns the meeting bound to a subtest.
func (m *meeting) in(t *testing.T) *meeting {
	part := *m
	part.T = t
	return &part
}

func (m *meeting) clocks() {
	m.Helper()
	m.measureAll(10*time.Second, func(reports []lab.Report) (problems problemList) {
		for k, report := range reports {
			self := name(uint8(k + 1))
			if got := len(report.Remote()); got != 1 {
				problems.add("%s sees %d others", self, got)
			}
			for _, v := range report.Remote() {
				age, ok := v.Latency()
				m.Logf("%s sees %s: median %v of %d, %.0f fps", self, v.Label, age, len(v.Samples), v.FPS())
				if limit := 2*oneWay + maxPipelineDelay; !ok || age < 2*oneWay || age > limit {
					problems.add("%s: the video of %q has a latency of %v (%v), want %v to %v", self, v.Label, age, ok, 2*oneWay, limit)
				}
				if who, ok := v.Colour(1, 2); !ok || who != m.labelled(v.Label) {
					problems.add("the tile %q has the colour %v of %d (%v)", v.Label, v.Mean, who, ok)
				}
			}
		}
		return problems
	})
}
