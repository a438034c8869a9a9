package shed

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// meeting returns the steps of one microphone and some cameras.
func meeting(cameras int) []Step {
	steps := []Step{{Source: "00000000-a0", Bitrate: 50e3, Priority: Speech}}
	for layer, bitrate := range []int{150e3, 350e3, 1000e3} {
		for i := range cameras {
			steps = append(steps, Step{Source: room.SourceName(fmt.Sprintf("%08x-v0", i)), Layer: layer, Bitrate: bitrate, Priority: Optional})
		}
	}
	steps[1].Priority = Primary
	return steps
}

type link struct {
	Allocator
	now time.Time
	rnd *rand.Rand
}

func newLink() *link { return &link{now: time.Unix(1e9, 0), rnd: rand.New(rand.NewPCG(1, 2))} }

// run returns the nominal bitrate that each room is granted in the end. Measured bitrates vary by 2 %.
func (l *link) run(d time.Duration, budget int, cameras ...int) []int {
	granted := make([]int, len(cameras))
	for range d / (100 * time.Millisecond) {
		l.now = l.now.Add(100 * time.Millisecond)
		l.Allocate(l.now, budget)
		clear(granted)
		for i, n := range cameras {
			steps := meeting(n)
			for k := range steps {
				steps[k].Bitrate -= l.rnd.IntN(steps[k].Bitrate / 50)
			}
			l.Update(l.now, budget, fmt.Sprint(i), steps)
			for k, nominal := range meeting(n) {
				if steps[k].Granted {
					granted[i] += nominal.Bitrate
				}
			}
		}
	}
	return granted
}

func TestShares(t *testing.T) {
	for name, c := range map[string]struct {
		budget        int
		cameras, want []int
	}{
		"speech is never shed":            {10e3, []int{3}, []int{50e3}},
		"every room's speaker first":      {420e3, []int{20, 1}, []int{200e3, 200e3}},
		"a large room gets no more":       {3300e3, []int{20, 3}, []int{1550e3, 1550e3}},
		"what one leaves the other takes": {8600e3, []int{6, 1}, []int{6050e3, 1550e3}},
	} {
		if got := newLink().run(5*time.Second, c.budget, c.cameras...); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestSawtoothChangesNothing(t *testing.T) {
	for budget := 300_000; budget < 12e6; budget += budget / 7 {
		l := newLink()
		var settled uint64
		for second := range 40 {
			l.run(time.Second, budget*(75+5*(second%6))/100, 3, 3)
			if second == 20 {
				settled = l.Report().Total
			}
		}
		if n := l.Report().Total - settled; n > 0 {
			t.Errorf("budget %d: %d layers shed after settling", budget, n)
		}
	}
}

func TestBackoff(t *testing.T) {
	l := newLink()
	for range 30 {
		l.run(4*time.Second, 3e6, 1)
		l.run(time.Second, 1e6, 1)
	}
	if n := l.Report().Total; n > 12 {
		t.Errorf("shed %d times in 30 dips", n)
	}
	if got := l.run(time.Second, 100e3, 1); got[0] != 200e3 {
		t.Errorf("%v in a short dip, want the speaker's lowest layer", got)
	}
}

func TestRestoresGraduallyAtDemand(t *testing.T) {
	l := newLink()
	l.run(3*time.Second, 250e3, 6)
	if r := l.Report(); r.Layers != 17 || r.Sources != 5 || r.Total != 17 || r.Bitrate < 8.6e6 {
		t.Errorf("%+v", r)
	}
	if got := l.run(2200*time.Millisecond, l.Demand(), 6); got[0] <= 200e3 || got[0] > 2e6 {
		t.Errorf("%v after the first batch", got)
	}
	l.run(3*time.Second, l.Demand(), 6)
	if r := l.Report(); r != (Report{Total: 17}) {
		t.Errorf("with the budget that was asked for: %+v", r)
	}
	l.run(2*time.Second, 1e6)
	if l.Demand() != 0 {
		t.Errorf("a demand of %d without rooms", l.Demand())
	}
}
