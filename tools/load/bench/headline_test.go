package bench

import (
	"slices"
	"testing"
	"time"
)

// atTheLimits returns the headline's outcomes, with the node's CPU time and latency at multiples of their limits.
func atTheLimits(t *testing.T, cpu, latency float64) (all []Outcome) {
	t.Helper()
	scenarios, _, err := Choose(false, []string{"headline"})
	if err != nil {
		t.Fatal(err)
	}
	row := func(kind Kind, cpu, latency float64) Result {
		w := Window{CPU: time.Duration(cpu * 1e6), P99: time.Duration(latency * 1e6), Delivered: 1}
		return Result{Server: kind, Windows: slices.Repeat([]Window{w}, minWindows)}
	}
	for _, s := range scenarios {
		cost := map[Kind]float64{lastRelease: 100, oneNode: 100}
		for _, b := range headline {
			if b.scenario == s.Name {
				cost[b.against] = 1 / b.limit
			}
		}
		o := Outcome{Scenario: s, Results: []Result{
			row(Node, cpu, latency*latencyLimit),
			row(lastRelease, cost[lastRelease], 1), row(oneNode, cost[oneNode], 1),
		}}
		o.Pairs, _ = o.pairsWith(lastRelease)
		all = append(all, o)
	}
	return all
}

func TestHeadline(t *testing.T) {
	within := atTheLimits(t, 0.99, 0.99)
	wantVerdict(t, "within", judgeHeadline(within, true), 0, 0)
	wantVerdict(t, "dearer", judgeHeadline(atTheLimits(t, 1.01, 0.99), true), len(headline), 0)
	wantVerdict(t, "slower, but for the muted", judgeHeadline(atTheLimits(t, 0.99, 1.01), true), len(within)-1, 0)
	wantVerdict(t, "no release", judgeHeadline(atTheLimits(t, 1.01, 1.01), false), 2, 0)
	for _, row := range []Kind{Node, oneNode} {
		starved := atTheLimits(t, 0.99, 0.99)
		for _, o := range starved {
			o.result(row).Windows[0].Discarded = "late"
		}
		wantVerdict(t, "starved "+string(row), judgeHeadline(starved, false), 0, 2)
	}
}
