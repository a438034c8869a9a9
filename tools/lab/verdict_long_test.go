//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
)

// errorCounter counts what a test would report.
type errorCounter struct {
	testing.TB
	faults, inconclusive int
}

func (e *errorCounter) Error(...any) { e.faults++ }

func (e *errorCounter) Errorf(format string, args ...any) {
	if strings.HasPrefix(fmt.Sprintf(format, args...), "INCONCLUSIVE ") {
		e.inconclusive++
	} else {
		e.faults++
	}
}

func TestStarvedMeasurementNeverPasses(t *testing.T) {
	var slow, wrongTile problemList
	slow.add("slow")
	wrongTile.add("slow")
	wrongTile.must("somebody else")
	for name, c := range map[string]struct {
		load                 lab.Load
		problems             problemList
		faults, inconclusive int
	}{
		"met":                 {lab.Load{Lab: 1}, nil, 0, 0},
		"missed":              {lab.Load{Lab: 1}, slow, 1, 0},
		"missed, lab spins":   {lab.Load{Lab: float64(runtime.NumCPU())}, slow, 1, 0},
		"met, starved":        {lab.Load{Others: maxForeignLoad}, nil, 0, 1},
		"missed, starved":     {lab.Load{Others: maxForeignLoad}, slow, 0, 1},
		"wrong tile, starved": {lab.Load{Others: maxForeignLoad}, wrongTile, 1, 1},
	} {
		got := errorCounter{TB: t}
		if report(&got, c.load, c.problems); got.faults != c.faults || got.inconclusive != c.inconclusive {
			t.Errorf("%s: %d faults and %d inconclusive, want %d and %d", name, got.faults, got.inconclusive, c.faults, c.inconclusive)
		}
	}
}

// Another participant's video is a certain fault, and unreadable video is not.
func TestWrongIdentityIsCertain(t *testing.T) {
	of := func(strips ...int64) (v lab.Video) {
		for k, s := range strips {
			v.Samples = append(v.Samples, [2]int64{s, int64(k)})
		}
		return v
	}
	own, other := int64(picture.Strip(3, 0)), int64(picture.Strip(4, 0))
	for name, c := range map[string]struct {
		video          lab.Video
		problems, sure bool
	}{
		"own":        {of(own, own), false, false},
		"other":      {of(other, other), true, true},
		"unreadable": {of(own, -1), true, false},
		"both":       {of(own, other), true, false},
		"none":       {of(), true, false},
	} {
		var problems problemList
		problems.identity("it", c.video, 3)
		if got := len(problems) > 0; got != c.problems || got && problems[0].certain != c.sure {
			t.Errorf("%s: %+v, want wrong %v and sure %v", name, problems, c.problems, c.sure)
		}
	}
}

func TestFrameRateFollowsTheSender(t *testing.T) {
	for name, c := range map[string]struct {
		decoded, encoded float64
		ok               bool
	}{
		"a slow machine":           {9, 10, true},
		"a missing temporal layer": {15, 30, false},
		"a stalled sender":         {2, 2, false},
		"no statistics":            {0, 0, false},
	} {
		if check := frameRate(name, c.decoded, c.encoded, 20); check.OK() != c.ok {
			t.Errorf("%v: passes: %t", check, check.OK())
		}
	}
}
