package sfu

import (
	"math"
	"testing"
	"time"
)

func TestInstantAge(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	for _, c := range []struct {
		name string
		s    instant
		want time.Duration
	}{
		{"none", 0, math.MaxInt64},
		{"just now", instantOf(now), 0},
		{"before", instantOf(now.Add(-time.Second)), time.Second},
		{"ahead, because another goroutine was later", instantOf(now.Add(time.Millisecond)), 0},
		{"ahead, because the clock was set back", instantOf(now.Add(time.Hour)), math.MaxInt64},
	} {
		if got := c.s.age(now); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
