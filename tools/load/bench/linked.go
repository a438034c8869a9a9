package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/socket"
)

func linkedSenderScenario() Scenario {
	return Scenario{Name: "1-to-50-behind-link", measure: func(ctx context.Context, b Bench, v *Verdict) error { return b.measureLinkedSender(ctx, v) }}
}

// measureLinkedSender compares the CPU time of a node with 50 receivers whose sender is at another node with that of one where the sender
// is local. Both nodes have a peer, and so the same heartbeats and standby records.
func (b Bench) measureLinkedSender(ctx context.Context, v *Verdict) (err error) {
	pool, err := socket.NewPool()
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
	var costs [2][]time.Duration
	for range b.Windows {
		for i, r := range rooms {
			w, err := r.measureFor(ctx, b.Window)
			if err != nil {
				return err
			}
			costs[i] = append(costs[i], w.Each[1]/time.Duration(max(1, w.Delivered)))
		}
	}
	local, linked := rangeOf(costs[0]).Median, rangeOf(costs[1]).Median
	_, _ = fmt.Fprintf(b.Out, "%-22s the receivers' node takes %.2f us per packet with a local sender, and %.2f us with one behind a link\n",
		v.Name, micros(local), micros(linked))
	v.atMost("CPU behind a link / local", float64(linked)/float64(local), 1.6, 1.25)
	return nil
}
