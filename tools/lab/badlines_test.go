//go:build lab && long && linux

package lab_test

import (
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

// TestBadLines: of what is sent to one of three a tenth gets lost, then a fifth on a longer way. Hardly anything of the sound does. Then
// another can send no more than 250 kbit/s: after a moment all of the sound comes, and pictures that move.
func TestBadLines(t *testing.T) {
	camera := guest{
		media:  lab.Media{Format: picture.Format{Width: 640, Height: 360, FPS: 15, Noise: true}},
		window: lab.Window{Width: 880, Height: 1000},
	}
	window := *lossyFlag
	m := meet(t, []guest{camera, {}, {engine: *engineFlag}}, preferred())
	time.Sleep(3 * time.Second)
	_, control := m.received3("without loss", window)
	set := func(from, to string, f func(*wan.Impairment)) {
		if err := m.lab.Change(from, to, f); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		loss  float64
		delay time.Duration
		most  float64 // more of the sound than before
	}{{0.1, 0, 0.01}, {0.2, 50 * time.Millisecond, 0.02}} {
		set("hub", place(3), func(i *wan.Impairment) { i.Loss, i.Delay = c.loss, i.Delay+c.delay })
		time.Sleep(4 * time.Second) // until the node has seen it
		moving, concealed := m.received3("with loss", window)
		if concealed > control+c.most { // a window has three hundred packets of a sound, of which six are two points
			moving, concealed = m.received3("with loss, for longer", 3*window)
		}
		if moving == 0 || concealed > control+c.most {
			t.Errorf("%.0f %% lost: %d pictures move, %.1f %% of the sound is concealed, %.1f %% without loss", 100*c.loss, moving, 100*concealed, 100*control)
		}
	}
	set("hub", place(3), func(i *wan.Impairment) { i.Loss = 0 })
	set(place(1), "hub", func(i *wan.Impairment) { i.Rate, i.Queue = 250_000, 30_000 })
	time.Sleep(4 * time.Second) // until the browser has seen it
	moving, concealed := 0, 0.0
	for end := time.Now().Add(15 * time.Second); moving < 2 && time.Now().Before(end); {
		moving, concealed = m.received3("from who can send little", 4*time.Second)
	}
	if moving < 2 || concealed > control+0.01 {
		t.Errorf("%d pictures move, %.1f %% of the sound is concealed, when one of them can send little", moving, 100*concealed)
	}
}
