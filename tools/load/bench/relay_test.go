package bench

import (
	"testing"
	"time"
)

func TestRelayBar(t *testing.T) {
	result := func(server Kind, first, both time.Duration) Result {
		return Result{Server: server, Relayed: first, CPU: Range[time.Duration]{Median: both}}
	}
	for name, c := range map[string]struct {
		node   Result
		missed int
	}{
		"at the bar":      {result(Node, 15, 30), 0},
		"dearer sender":   {result(Node, 16, 26), 1},
		"dearer receiver": {result(Node, 10, 31), 1},
		"not measured":    {Result{Server: Node, Unfinished: "starved"}, 1},
	} {
		o := Outcome{Scenario: Scenario{RelayBar: maxRelayCost}, Results: []Result{c.node, result("bin/old", 10, 20)}}
		o.judgeRelay("bin/old")
		if len(o.Missed) != c.missed {
			t.Errorf("%s: missed %q", name, o.Missed)
		}
	}
}
