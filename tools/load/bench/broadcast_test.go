package bench

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestBroadcastVerdict(t *testing.T) {
	for _, test := range []struct {
		want   string
		change func(*BroadcastCost)
	}{
		{"<nil>", func(*BroadcastCost) {}},
		{"MISSED v: s to the first frame", func(c *BroadcastCost) { c.FirstFrameP95 += time.Millisecond }},
		{"MISSED v: % change of media between nodes", func(c *BroadcastCost) { c.Many.LinkBytes = 111 }},
		{"MISSED v: % change of media between nodes", func(c *BroadcastCost) { c.Many.LinkBytes = 89 }},
		{"MISSED v: % change of control traffic", func(c *BroadcastCost) { c.Many.LinkFrames = 111 }},
		{"MISSED v: % change of signalling", func(c *BroadcastCost) { c.Many.Signalling = 89 }},
		{"INCONCLUSIVE v: viewers got 98.0", func(c *BroadcastCost) { c.Many.Delivered = 0.98 }},
		{"INCONCLUSIVE v: no media between ", func(c *BroadcastCost) { c.Few.LinkBytes = 0 }},
	} {
		c := BroadcastCost{
			Name: "v", FirstFrameP95: 3 * time.Second,
			Few:  BroadcastWindow{Viewers: 10, Delivered: 1, LinkBytes: 100, LinkFrames: 100, Signalling: 100},
			Many: BroadcastWindow{Viewers: 1000, Delivered: 1, LinkBytes: 109, LinkFrames: 109, Signalling: 109},
		}
		test.change(&c)
		if got := fmt.Sprint(c.verdict().Err()); !strings.HasPrefix(got, test.want) {
			t.Errorf("got %s, want %s", got, test.want)
		}
	}
}
