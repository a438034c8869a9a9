package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

func linkedSenderScenario() Scenario {
	return Scenario{Name: "1-to-50-behind-link", measure: func(ctx context.Context, b Bench, v *Verdict) error { return b.measureLinkedSender(ctx, v) }}
}

// measureLinkedSender compares the CPU time of a node with 50 receivers whose sender is at another node with that of one where the sender
// is local. Both nodes have a peer, and so the same heartbeats and standby records.
func (b Bench) measureLinkedSender(ctx context.Context, v *Verdict) (err error) {
	pool, err := udppool.NewPool()
	if err != nil {
		return err
	}
	defer pool.Close()
	pool.Whole(b.Offload)
	var rooms [2]*room
	for i := range rooms {
		s := Scenario{Name: v.Name, Senders: 1, Receivers: 50, Encodings: 1, Trace: Equal, Nodes: 2, localSender: i == 0}
		if rooms[i], err = fill(ctx, Node, s, b.Programs, pool); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, rooms[i].close()) }()
	}
	// The machine's speed drifts, so each ratio comes from two short windows in direct succession.
	var costs [2][]time.Duration
	var ratios []float64
	for round := range 4 * b.Windows {
		for _, i := range []int{round % 2, 1 - round%2} {
			w, err := rooms[i].measureFor(ctx, b.Window/2)
			if err != nil {
				return err
			}
			costs[i] = append(costs[i], w.Each[1]/time.Duration(max(1, w.Delivered)))
		}
		ratios = append(ratios, float64(costs[1][round])/float64(costs[0][round]))
	}
	_, _ = fmt.Fprintf(b.Out, "%-22s the receivers' node takes %.2f us per packet with a local sender, and %.2f us with one behind a link\n",
		v.Name, micros(rangeOf(costs[0]).Median), micros(rangeOf(costs[1]).Median))
	v.median("CPU behind a link / local", ratios, 1.6, 1.25)
	return nil
}
