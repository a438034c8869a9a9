package allocate

import (
	"fmt"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/sfu/bwe"
)

func TestAllocator(t *testing.T) {
	type step struct {
		duration time.Duration
		limit    bwe.Bitrate // kbit/s
		backlog  int         // KB
		want     string      // cap and dropped temporal layers of each video at the end
	}
	const moment = 100 * time.Millisecond
	for name, steps := range map[string][]step{
		"lowest layers come first":                {{moment, 700, 0, "1-0 0-0"}, {moment, 310, 0, "0-0 0-0"}},
		"the least important video is suspended":  {{moment, 180, 0, "0-0 -1-0"}},
		"the most important keeps half its rate":  {{moment, 85, 0, "0-1 -1-0"}},
		"a short shortage costs frames only":      {{time.Second, 2400, 0, "8-0 8-1"}, {moment, 3100, 0, "8-0 8-0"}},
		"a long shortage costs a layer":           {{2 * time.Second, 2400, 0, "8-0 1-0"}},
		"a second shortage costs a layer at once": {{moment, 1100, 0, "1-0 1-0"}, {moment, 700, 0, "1-0 0-0"}},
		"layers stay within the tolerance":        {{5 * time.Second, 2850, 0, "8-0 8-0"}},
		"a backlog costs frames, then a layer":    {{moment, 3100, 220, "8-0 8-1"}, {4 * moment, 3100, 220, "8-0 1-0"}},
		"a backlog suspends nothing":              {{moment, 320, 0, "0-0 0-0"}, {2 * time.Second, 320, 10, "0-0 0-0"}},
		"an upgrade is immediate":                 {{moment, 700, 0, "1-0 0-0"}, {moment, 3100, 0, "2-0 2-0"}},
		"a failed upgrade waits longer": {
			{moment, 700, 0, "1-0 0-0"},
			{time.Second, 1050, 0, "1-0 1-0"},
			{5 * moment, 1050, 40, "1-0 0-0"},
			{2 * time.Second, 1050, 0, "1-0 0-0"},
			{2 * time.Second, 1050, 0, "1-0 1-0"},
		},
		"unless the limit grows": {
			{moment, 700, 0, "1-0 0-0"},
			{time.Second, 1050, 0, "1-0 1-0"},
			{5 * moment, 1050, 40, "1-0 0-0"},
			{moment, 1300, 0, "1-0 1-0"},
		},
	} {
		var a Allocator
		camera := Video{Bitrates: [MaxLayers]int32{150e3, 500e3, 1500e3}, Wanted: 2, MaxTemporal: 2, Cap: MaxLayers}
		videos, now := []Video{camera, camera}, time.UnixMilli(1e12)
		for i, s := range steps {
			b := Budget{Limit: 1000 * s.limit, Tolerance: 80 * s.limit, Backlog: 1000 * s.backlog}
			for range s.duration / moment {
				now = now.Add(moment)
				a.Allocate(videos, b, now)
			}
			if got := fmt.Sprintf("%d-%d %d-%d", videos[0].Cap, videos[0].Dropped, videos[1].Cap, videos[1].Dropped); got != s.want {
				t.Errorf("%s, step %d: %s, want %s", name, i, got, s.want)
			}
		}
	}
}
