package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"
)

const (
	// Limits on the CPU per packet, as multiples of the release's.
	maxPooledRegression   = 1.1
	maxScenarioRegression = 1.25
	// One pair varies by about 12 %, so the median of fewer pairs would cross the pooled limit by chance.
	minPooledPairs = 30

	pairWindow = time.Second
	// pairOffset is half the common period of audio and video, so that neither server's packets always follow the other's.
	pairOffset = 50 * time.Millisecond
)

// Pair is a window of the node and one of the release, taken at the same time or in direct succession.
type Pair struct {
	Node    Window `json:"node"`
	Release Window `json:"release"`
}

// compareWithRelease starts the release beside a node. It returns the valid pairs, and why the last invalid one was discarded.
func (b Bench) compareWithRelease(ctx context.Context, node *room) (pairs []Pair, discarded string, err error) {
	release, err := fill(ctx, b.Release, node.scenario, b.Programs, node.pool)
	if err != nil {
		return nil, "", err
	}
	defer func() { err = errors.Join(err, release.close()) }()
	release.wakeReceivers = node.wakeReceivers
	for round := 0; round < 2*b.Pairs && len(pairs) < b.Pairs; round++ {
		var p Pair
		if round%2 == 0 {
			p.Node, p.Release, err = measureBoth(ctx, node, release)
		} else {
			p.Release, p.Node, err = measureBoth(ctx, release, node)
		}
		if err != nil {
			return nil, "", err
		}
		p.Node.Discarded, p.Release.Discarded = p.Node.starved(), p.Release.starved()
		if b.Verbose {
			_, _ = fmt.Fprintf(b.Out, "  %s\n  %s\n", p.Node.line(node.kind, round), p.Release.line(release.kind, round))
		}
		switch {
		case p.Node.Discarded != "":
			discarded = fmt.Sprintf("%s: %s", node.kind, p.Node.Discarded)
		case p.Release.Discarded != "":
			discarded = fmt.Sprintf("%s: %s", release.kind, p.Release.Discarded)
		default:
			pairs = append(pairs, p)
		}
	}
	return pairs, discarded, nil
}

func measureBoth(ctx context.Context, first, second *room) (a, b Window, err error) {
	var running sync.WaitGroup
	var firstErr error
	running.Go(func() { a, firstErr = first.measureFor(ctx, pairWindow) })
	if first.scenario.Heavy {
		running.Wait()
	}
	if err = sleep(ctx, pairOffset); err == nil {
		b, err = second.measureFor(ctx, pairWindow)
	}
	running.Wait()
	return a, b, errors.Join(firstErr, err)
}

// ratios returns each pair's cost at the node as a multiple of that at the release.
func ratios(pairs []Pair, cost func(Window) float64) (all []float64) {
	for _, p := range pairs {
		all = append(all, cost(p.Node)/cost(p.Release))
	}
	return all
}

func cpuPerPacket(w Window) float64 { return float64(w.CPU) / float64(w.units()) }

func senderCPUPerPacket(w Window) float64 { return float64(w.Each[0]) / float64(w.Sent) }

// judgeRelease checks one scenario against the release: all nodes together, and a cluster's sending node.
func (o *Outcome) judgeRelease(v *Verdict) {
	if len(o.Pairs) < minWindows {
		v.inconclusive("%d pairs of windows are valid; %s", len(o.Pairs), o.Discarded)
		return
	}
	v.regression("CPU per packet", ratios(o.Pairs, cpuPerPacket), maxScenarioRegression)
	if o.Nodes > 1 && o.Meetings == nil {
		v.regression("CPU per packet at the senders' node", ratios(o.Pairs, senderCPUPerPacket), maxScenarioRegression)
	}
}

// judgePooled checks the pairs that were taken at the same time on single nodes.
func judgePooled(outcomes []Outcome) Verdict {
	v := Verdict{Name: "pooled"}
	var pooled []float64
	for _, o := range outcomes {
		if o.Nodes == 1 && !o.Heavy && o.Meetings == nil {
			pooled = append(pooled, ratios(o.Pairs, cpuPerPacket)...)
		}
	}
	if len(pooled) >= minPooledPairs {
		v.regression("CPU per packet", pooled, maxPooledRegression)
	} else if len(pooled) > 0 {
		v.regression("CPU per packet", pooled, maxScenarioRegression)
	}
	return v
}

func (v *Verdict) regression(what string, ratios []float64, limit float64) {
	v.median(what+" / release", ratios, limit, limit)
}

// medianInterval returns the 95 % confidence interval of the median from order statistics, which assumes no distribution.
func medianInterval(values []float64) (low, high float64) {
	sorted, n := slices.Sorted(slices.Values(values)), float64(len(values))
	k := max(0, int(math.Round((n-1.96*math.Sqrt(n))/2))-1)
	return sorted[k], sorted[len(sorted)-1-k]
}
