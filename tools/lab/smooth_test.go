//go:build lab && long && linux

package lab_test

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// smooth is the bar for pictures between two Chromium, in frames a second.
func smooth(guest, guest) float64 { return 20 }

// TestMeetingOfFiles is three participants, of whom two stay.
func TestMeetingOfFiles(t *testing.T) {
	m := meet(t, make([]guest, 3))
	m.judged(10*time.Second, m.meets(smooth))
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
	m.judged(10*time.Second, m.meets(smooth))
	m.chat("two")
}

// TestMeetingOfClocks is two participants whose pictures tell their age, first in fair weather.
func TestMeetingOfClocks(t *testing.T) {
	clock := guest{media: lab.Media{Clock: true}}
	m := meet(t, []guest{clock, clock})
	t.Run("fair", func(t *testing.T) { m.in(t).clocks() })
	t.Run("changing", func(t *testing.T) { m.in(t).weather() })
}

// in is the same meeting in a part of the test.
func (m *meeting) in(t *testing.T) *meeting {
	part := *m
	part.T = t
	return &part
}

func (m *meeting) clocks() {
	m.Helper()
	m.judged(10*time.Second, func(reports []lab.Report) (wrong complaints) {
		for k, report := range reports {
			self := name(uint8(k + 1))
			if got := len(report.Remote()); got != 1 {
				wrong.add("%s sees %d others", self, got)
			}
			for _, v := range report.Remote() {
				age, ok := v.Latency()
				m.Logf("%s sees %s: median %v of %d, %.0f fps", self, v.Label, age, len(v.Samples), v.FPS())
				if limit := 2*oneWay + maxPipelineDelay; !ok || age < 2*oneWay || age > limit {
					wrong.add("%s: pictures of %q are %v old (%v), want %v to %v", self, v.Label, age, ok, 2*oneWay, limit)
				}
				if who, ok := v.Colour(1, 2); !ok || who != m.labelled(v.Label) {
					wrong.add("the tile %q has the colour %v of %d (%v)", v.Label, v.Mean, who, ok)
				}
			}
		}
		return wrong
	})
}
