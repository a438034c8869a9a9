//go:build lab && long && linux

package lab_test

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// maxControlConcealed bounds the concealed audio of a control: compared with a broken one, everything would pass.
const maxControlConcealed = 0.03

// TestBadLines drops 10 % of one participant's downlink packets, then 20 % on a longer path; almost no audio may be
// concealed. Then another participant's uplink falls to 250 kbit/s: after 4 s its audio must be intact and its video
// must move.
func TestBadLines(t *testing.T) {
	camera := guest{
		media:  lab.Media{Format: picture.Format{Width: 640, Height: 360, FPS: 15, Noise: true}},
		window: lab.Window{Width: 880, Height: 1000},
	}
	window := *lossyFlag
	m := meet(t, []guest{camera, {}, {engine: *engineFlag}}, codecParameter())
	time.Sleep(3 * time.Second)
	var control float64
	measure(t, m.lab, func() (problems problemList) {
		if _, control = m.received3("without loss", window); control > maxControlConcealed {
			problems.add("%.1f %% of the audio is concealed without loss", 100*control)
		}
		return problems
	})
	set := func(from, to string, f func(*wan.Impairment)) {
		if err := m.lab.Change(from, to, f); err != nil {
			t.Fatal(err)
		}
	}
	check := func(when string, minMoving int, maxMoreConcealed float64) {
		time.Sleep(4 * time.Second) // estimators adapt
		measure(t, m.lab, func() (problems problemList) {
			if moving, concealed := m.received3(when, window); moving < minMoving || concealed > control+maxMoreConcealed {
				problems.add("%s: %d videos move, %.1f %% of the audio is concealed, %.1f %% without loss", when, moving, 100*concealed, 100*control)
			}
			return problems
		})
	}
	set("hub", place(3), func(i *wan.Impairment) { i.Loss = 0.1 })
	check("10 % loss", 1, 0.01)
	set("hub", place(3), func(i *wan.Impairment) { i.Loss, i.Delay = 0.2, i.Delay+50*ms })
	check("20 % loss", 1, 0.02)
	set("hub", place(3), func(i *wan.Impairment) { i.Loss = 0 })
	set(place(1), "hub", func(i *wan.Impairment) { i.Rate, i.Queue = 250_000, 30_000 })
	check("uplink of 250 kbit/s", 2, 0.01)
}
