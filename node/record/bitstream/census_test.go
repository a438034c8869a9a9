package bitstream

import (
	"testing"
	"time"
)

func TestSize(t *testing.T) {
	for name, c := range map[string]struct {
		seconds map[Size]int
		want    Size
	}{
		"no video":             {nil, DefaultSize},
		"a low layer first":    {map[Size]int{{320, 180}: 5, {640, 360}: 3, {1280, 720}: 2}, Size{1280, 720}},
		"a moment in 4K":       {map[Size]int{{3840, 2160}: 5, {1280, 720}: 95}, Size{1280, 720}},
		"slides among cameras": {map[Size]int{{1920, 1080}: 20, {1280, 720}: 80}, Size{1920, 1080}},
		"mostly a phone":       {map[Size]int{{1280, 720}: 40, {180, 320}: 30, {360, 640}: 30}, Size{360, 640}},
		"an odd window":        {map[Size]int{{1033, 771}: 9}, Size{1032, 770}},
	} {
		var census Census
		for size, seconds := range c.seconds {
			census.Shown(size, time.Duration(seconds)*time.Second)
		}
		if got := census.Size(); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestRate(t *testing.T) {
	for want, measured := range map[int][]float64{10: {1, 5}, 15: {14.2, 15.4}, 24: {23.98}, 25: {25, 24.9}, 30: {5, 5, 5, 28, 31}, 60: {59.9}} {
		var census Census
		for _, rate := range measured {
			census.Sample(61, time.Duration(60/rate*float64(time.Second)))
		}
		census.Sample(5, time.Millisecond) // a burst after a repair
		if got := census.Rate(); got != want {
			t.Errorf("%v: %d, want %d", measured, got, want)
		}
	}
}
