package edge

import (
	"testing"
	"time"
)

func TestArrivalTimeIsRelativeToReadTime(t *testing.T) {
	now := time.Now()
	wall := now.Round(0)
	for name, x := range map[string]struct {
		at   time.Time
		want time.Duration // before now
	}{
		"no timestamp":          {time.Time{}, 0},
		"waited":                {wall.Add(-30 * time.Millisecond), 30 * time.Millisecond},
		"clock stepped back":    {wall.Add(time.Hour), 0},
		"clock stepped forward": {wall.Add(-time.Hour), maxSocketDelay},
	} {
		if got := now.Sub(arrivalTime(now, x.at)); got != x.want {
			t.Errorf("%s: %v before it was read, want %v", name, got, x.want)
		}
	}
}
