package bench

import (
	"cmp"
	"fmt"
	"slices"
)

// maxRegression is what a node may spend per packet as a multiple of the earlier release, unless the scenario has a RelayBar or a
// TotalBar.
const maxRegression = 1.1

// judgeRelease compares the CPU per packet with that of an earlier release: of all nodes together, and of a cluster's sending node.
func (o *Outcome) judgeRelease(release Kind) {
	node, control := o.result(Node), o.result(release)
	if node == nil || control == nil || node.Unfinished != "" {
		return
	}
	if control.Unfinished != "" {
		o.Inconclusive = append(o.Inconclusive, fmt.Sprintf("%s: %s", release, control.Unfinished))
		return
	}
	if o.TotalBar > 0 {
		if ratio := node.Core / control.Core; ratio > o.TotalBar {
			o.Missed = append(o.Missed, fmt.Sprintf("cpu is %.2f times that of %s, the limit is %.2f", ratio, release, o.TotalBar))
		}
		return
	}
	ratio := float64(node.CPU.Median) / float64(control.CPU.Median)
	if o.Nodes > 1 {
		ratio = max(ratio, float64(node.Relayed)/float64(control.Relayed))
	}
	if limit := cmp.Or(o.RelayBar, maxRegression); ratio > limit {
		o.Missed = append(o.Missed, fmt.Sprintf("cpu per packet is %.2f times that of %s, the limit is %.2f", ratio, release, limit))
	}
}

func (o *Outcome) result(server Kind) *Result {
	if i := slices.IndexFunc(o.Results, func(r Result) bool { return r.Server == server }); i >= 0 {
		return &o.Results[i]
	}
	return nil
}
