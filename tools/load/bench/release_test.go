package bench

import (
	"testing"
	"time"
)

func TestBarsAgainstTheRelease(t *testing.T) {
	result := func(server Kind, first, all time.Duration) Result {
		return Result{Server: server, Relayed: first, CPU: Range[time.Duration]{Median: all}, Core: float64(all) / 20}
	}
	old, single, relayed := result("bin/old", 10, 20), Scenario{Nodes: 1}, Scenario{Nodes: 2, RelayBar: maxRelayCost}
	class := Scenario{Nodes: 1, TotalBar: maxClassCost}
	for name, c := range map[string]struct {
		scenario             Scenario
		node, release        Result
		missed, inconclusive int
	}{
		"unchanged":              {single, result(Node, 0, 20), old, 0, 0},
		"a tenth dearer":         {single, result(Node, 0, 22), old, 0, 0},
		"more than a tenth":      {single, result(Node, 0, 23), old, 1, 0},
		"half in total":          {class, result(Node, 0, 10), old, 0, 0},
		"more than half":         {class, result(Node, 0, 11), old, 1, 0},
		"doubled":                {single, result(Node, 0, 40), old, 1, 0},
		"relayed at the bar":     {relayed, result(Node, 15, 30), old, 0, 0},
		"dearer sending node":    {relayed, result(Node, 16, 26), old, 1, 0},
		"dearer receiving node":  {relayed, result(Node, 10, 31), old, 1, 0},
		"the release is starved": {single, result(Node, 0, 20), Result{Server: "bin/old", Unfinished: "starved"}, 0, 1},
	} {
		o := Outcome{Scenario: c.scenario, Results: []Result{c.node, c.release}}
		if o.judgeRelease("bin/old"); len(o.Missed) != c.missed || len(o.Inconclusive) != c.inconclusive {
			t.Errorf("%s: missed %q, inconclusive %q", name, o.Missed, o.Inconclusive)
		}
	}
}

func TestOverloadedServerIsScaledUp(t *testing.T) {
	for read, want := range map[int64]float64{0: 0.5, 120: 0.5, 100: 0.5, 25: 2} {
		if got := (Window{CPU: time.Second, Elapsed: 2 * time.Second, Sent: 100, Read: read}).Cores(); got != want {
			t.Errorf("%d of 100 packets read: %v cores, want %v", read, got, want)
		}
	}
}
