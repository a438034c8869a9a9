package bench

import (
	"context"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
)

const (
	minShards     = 8
	shardsWarmUp  = 4 * time.Second
	shardsProfile = 15 * time.Second
	lockWaitTotal = "go_sync_mutex_wait_total_seconds_total"
)

// shardScenarios measure the part of the packet work that cannot be shared among cores.
func shardScenarios() []Scenario {
	spread := func(name string, rooms, nodes int, m roomShape) Scenario {
		return Scenario{Name: name, measure: func(ctx context.Context, b Bench, v *Verdict) error {
			return b.measureSpread(ctx, v, rooms, nodes, m)
		}}
	}
	return []Scenario{
		spread("shards-20-meetings", 20, 1, roomShape{size: 10, cameras: 10, speakers: 1, silent: true, plan: thinPlan()}),
		spread("shards-room-150", 1, 1, roomShape{size: 150, cameras: 150, speakers: 2, silent: true, plan: thinPlan(), lastN: 9}),
		spread("shards-lecture-500", 1, 2, roomShape{size: 500, cameras: 1, speakers: 1, plan: thinPlan()}),
		{Name: "shards-1-and-2", measure: func(ctx context.Context, b Bench, v *Verdict) error { return b.measureDoubling(ctx, v) }},
	}
}

// measureSpread profiles the last node, which has the receivers.
func (b Bench) measureSpread(ctx context.Context, v *Verdict, rooms, nodes int, m roomShape) (err error) {
	shards := max(minShards, runtime.NumCPU())
	t, err := startTestbed(ctx, b.Node, nodes, "--shards", strconv.Itoa(shards))
	if err != nil {
		return err
	}
	defer t.close(&err)
	n := t.nodes[nodes-1]
	g, err := t.join(ctx, rooms, m, t.nodes[0], n)
	if err != nil {
		return err
	}
	g.play(ctx)
	if err := sleep(ctx, shardsWarmUp); err != nil {
		return err
	}
	var profile []byte
	growth, err := metricGrowth(ctx, n, []string{lockWaitTotal, "atoll_media_sent_packets_total"}, func() (err error) {
		profile, err = n.Get(ctx, fmt.Sprintf("/debug/pprof/profile?seconds=%.0f", shardsProfile.Seconds()))
		return err
	})
	if err != nil {
		return err
	}
	samples, err := readSamples(profile)
	if err != nil {
		return err
	}
	work, total := make(map[string]uint64), uint64(0)
	for _, s := range samples {
		if name := packetGoroutine(s); name != "" {
			work[name] += s.count
			total += s.count
		}
	}
	if total == 0 {
		v.inconclusive("the profile has no packet work")
		return nil
	}
	busiest := slices.MaxFunc(slices.Collect(maps.Keys(work)), func(a, b string) int { return int(work[a]) - int(work[b]) })
	spent := (time.Duration(total) * samplePeriod).Seconds()
	_, _ = fmt.Fprintf(b.Out, "%-22s %d shards send %.0f packets/s on %.2f cores; the busiest goroutine is %s with %d of %d samples\n",
		v.Name, shards, growth[1]/shardsProfile.Seconds(), spent/shardsProfile.Seconds(), busiest, work[busiest], total)
	v.atMost("% of the packet work in the busiest goroutine", 100*float64(work[busiest])/float64(total), 25, 20)
	v.atMost("waiting for locks, in % of the packet work", 100*growth[0]/spent, 5, 2)
	return nil
}

// packetGoroutine names the goroutine of a sample, or returns "" if it does no packet work. The goroutines of links have no label, so all
// that began in one function count as one.
func packetGoroutine(s sample) string {
	if s.goroutine != "" {
		return s.goroutine
	}
	if slices.ContainsFunc(s.stack, func(f string) bool { return strings.Contains(f, "/quic-go") || strings.Contains(f, "/cascade/link") }) {
		return s.stack[len(s.stack)-1]
	}
	return ""
}

// metricGrowth returns by how much some metrics grow during a function.
func metricGrowth(ctx context.Context, n *load.Node, names []string, during func() error) ([]float64, error) {
	before, err := n.Get(ctx, "/metrics")
	if err == nil {
		err = during()
	}
	if err != nil {
		return nil, err
	}
	after, err := n.Get(ctx, "/metrics")
	if err != nil {
		return nil, err
	}
	growth := make([]float64, len(names))
	for i, name := range names {
		from, _ := load.Metric(before, name) // fails as the next call does
		to, err := load.Metric(after, name)
		if err != nil {
			return nil, err
		}
		growth[i] = to - from
	}
	return growth, nil
}

const (
	doublingShare  = 0.15 // of a core, per shard
	doublingRounds = 5
	doublingWindow = 2 * time.Second
)

// measureDoubling offers more than they can carry to a node with one shard and to one with two, in turn. The load is audio, which is
// never shed.
func (b Bench) measureDoubling(ctx context.Context, v *Verdict) (err error) {
	var beds [2]*testbed
	var groups [2]*group
	for i := range beds {
		if beds[i], err = startTestbed(ctx, b.Node, 1, "GOMAXPROCS="+strconv.Itoa(i+1)); err != nil {
			return err
		}
		defer beds[i].close(&err)
		n := beds[i].nodes[0]
		if groups[i], err = beds[i].join(ctx, 5*(i+1), roomShape{size: 16, speakers: 16}, n, n); err != nil {
			return err
		}
	}
	var rates [2][]float64
	var ratios []float64
	for round := range doublingRounds {
		for i, g := range groups {
			rate, saturated, err := carried(ctx, beds[i].nodes[0], g, float64(i+1)*doublingShare)
			if err != nil {
				return err
			}
			if !saturated {
				v.inconclusive("%d shards carry all that is offered", i+1)
				return nil
			}
			rates[i] = append(rates[i], rate)
		}
		ratios = append(ratios, rates[1][round]/rates[0][round])
	}
	_, _ = fmt.Fprintf(b.Out, "%-22s one shard on %.2f cores sends %.0f packets/s, two on %.2f send %.0f\n",
		v.Name, doublingShare, rangeOf(rates[0]).Median, 2*doublingShare, rangeOf(rates[1]).Median)
	v.atLeast("packets of two shards / one", rangeOf(ratios).Median, 1.6, 1.8)
	return nil
}

// carried returns the packets per second that a node delivers to a group on a share of a core.
func carried(ctx context.Context, n *load.Node, g *group, share float64) (rate float64, saturated bool, err error) {
	g.play(ctx)
	release := n.Limit(share)
	err = sleep(ctx, time.Second)
	start, before := time.Now(), g.received()
	if err == nil {
		err = sleep(ctx, doublingWindow)
	}
	rate = float64(g.received()-before) / time.Since(start).Seconds()
	g.stopTraffic()
	release()
	if err == nil {
		err = sleep(ctx, time.Second) // for the backlog
	}
	offered := float64(len(g.people)*g.scenario.listeners()) / audioPeriod.Seconds()
	return rate, rate < 0.9*offered, err
}
