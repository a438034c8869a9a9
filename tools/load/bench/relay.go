package bench

import (
	"fmt"
	"slices"
)

// judgeRelay compares the cost of a relayed packet with that of an earlier release, at the sending node and at both nodes together.
func (o *Outcome) judgeRelay(release Kind) {
	node, control := o.result(Node), o.result(release)
	if o.RelayBar == 0 || node == nil || control == nil {
		return
	}
	if node.Unfinished != "" || control.Unfinished != "" {
		o.Missed = append(o.Missed, "cpu per relayed packet: there are too few windows to tell")
		return
	}
	ratio := max(float64(node.Relayed)/float64(control.Relayed), float64(node.CPU.Median)/float64(control.CPU.Median))
	if ratio > o.RelayBar {
		o.Missed = append(o.Missed, fmt.Sprintf("a relayed packet costs %.2f times that of %s, the limit is %.2f", ratio, release, o.RelayBar))
	}
}

func (o *Outcome) result(server Kind) *Result {
	if i := slices.IndexFunc(o.Results, func(r Result) bool { return r.Server == server }); i >= 0 {
		return &o.Results[i]
	}
	return nil
}
