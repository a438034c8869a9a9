package bench

import (
	"fmt"
	"slices"
)

// bar bounds a scenario's CPU time, as a multiple of that of the last release or of the same meetings on one node.
type bar struct {
	scenario    string
	against     Kind
	limit, goal float64
}

var headline = []bar{
	{"20-calls-split", oneNode, 3.4, 2.2},
	{"10-meetings-split", oneNode, 3, 1.8},
	{"20-calls", lastRelease, 1.1, 0.85},
	{"10-meetings", lastRelease, 1.1, 0.85},
	{"1-to-1-relayed-vp8", lastRelease, 0.92, 0.5},
	{"500-muted", lastRelease, 0.5, 0.5},
	{"1-to-50", lastRelease, 1.15, 1},
	{"10-all-to-all", lastRelease, 1.15, 1},
}

// The p99 latency of every scenario, as a multiple of the release's.
const (
	latencyLimit = 2
	latencyGoal  = 1
)

func inHeadline(s Scenario) bool {
	return slices.ContainsFunc(headline, func(b bar) bool { return b.scenario == s.Name })
}

// judgeHeadline checks the bars of the scenarios that ran. Those against the release need one.
func judgeHeadline(outcomes []Outcome, withRelease bool) Verdict {
	v := Verdict{Name: "headline"}
	for _, b := range headline {
		i := slices.IndexFunc(outcomes, func(o Outcome) bool { return o.Name == b.scenario })
		switch {
		case i < 0:
		case b.against == oneNode:
			pairs, _ := outcomes[i].pairsWith(oneNode)
			v.median(b.scenario+": CPU / one node", ratios(pairs, cpuPerPacket), b.limit, b.goal)
		case withRelease:
			v.median(b.scenario+": CPU / release", ratios(outcomes[i].Pairs, cpuPerPacket), b.limit, b.goal)
		}
	}
	for _, o := range outcomes {
		if withRelease && !o.silent() {
			v.median(o.Name+": p99 latency / release", ratios(o.Pairs, p99Latency), latencyLimit, latencyGoal)
		}
	}
	return v
}

func p99Latency(w Window) float64 { return float64(w.P99) }

// median checks the median of the ratios of some pairs.
func (v *Verdict) median(what string, ratios []float64, limit, goal float64) {
	if len(ratios) < minWindows {
		v.inconclusive("%s: %d pairs of windows are valid", what, len(ratios))
		return
	}
	low, high := medianInterval(ratios)
	what = fmt.Sprintf("%s (%d pairs, 95 %% interval %.3f to %.3f)", what, len(ratios), low, high)
	v.atMost(what, rangeOf(ratios).Median, limit, goal)
}
