package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// The rows of a scenario of meetings beside those of [Bench.Servers].
const (
	lastRelease Kind = "release"
	oneNode     Kind = "atoll, one node"
)

// turnWarmUp lets streams resume after the turns of the others, which takes a keyframe.
const turnWarmUp = 500 * time.Millisecond

// entrant is a server that takes turns with others.
type entrant struct {
	Result
	room *room
}

// playMeetings measures the rows of Atoll, and then each peer alone, because an overloaded one disturbs the others.
func (b Bench) playMeetings(ctx context.Context, s Scenario) (Outcome, error) {
	o := Outcome{Scenario: s}
	err := b.playRows(ctx, &o)
	for _, kind := range s.of(b.Servers) {
		if err == nil && !kind.node() {
			o.Results = append(o.Results, Result{Server: kind})
			err = b.playTogether(ctx, &o, o.Results[len(o.Results)-1:])
		}
	}
	return o, err
}

// playRows loads them in turn, because two cores do not carry a scenario of meetings twice.
func (b Bench) playRows(ctx context.Context, o *Outcome) (err error) {
	s := o.Scenario
	pool, err := udppool.NewPool()
	if err != nil {
		return err
	}
	defer pool.Close()
	pool.Whole(b.Offload)
	var entrants []*entrant
	for _, row := range b.rows(s) {
		r, failed := b.fillRow(ctx, row, s, pool)
		if failed != nil {
			return failed
		}
		defer func() { err = errors.Join(err, r.close()) }()
		r.wakeReceivers = b.WakeReceivers
		if s.silent() {
			stop := background(ctx, r.sendPings)
			defer stop()
		}
		entrants = append(entrants, &entrant{Result{Server: row}, r})
	}
	err = b.takeTurns(ctx, s, entrants)
	if err != nil {
		return err
	}
	for _, e := range entrants {
		err = b.finish(ctx, e)
		if err != nil {
			return fmt.Errorf("%s: %w", e.Server, err)
		}
		o.Results = append(o.Results, e.Result)
	}
	o.Pairs, o.Discarded = o.pairsWith(lastRelease)
	if s.Nodes == 1 && slices.Contains(b.Servers, Plain) {
		o.Floor, err = b.measureFloor(ctx, s, pool)
	}
	return err
}

// rows puts the node between the two that it is judged by, so that their windows adjoin its own.
func (b Bench) rows(s Scenario) []Kind {
	rows := slices.DeleteFunc(s.of(b.Servers), func(k Kind) bool { return !k.node() })
	if b.Release != "" {
		rows = slices.Insert(rows, 0, lastRelease)
	}
	if s.Split {
		rows = slices.Insert(rows, slices.Index(rows, Node)+1, oneNode)
	}
	return rows
}

func (b Bench) fillRow(ctx context.Context, row Kind, s Scenario, pool *udppool.Pool) (*room, error) {
	switch row {
	case lastRelease:
		row = b.Release
	case oneNode:
		row, s.Nodes = Node, 1
	}
	return fill(ctx, row, s, b.Programs, pool)
}

// takeTurns measures rounds, forwards and backwards, until enough are valid in every row or twice as many have run.
func (b Bench) takeTurns(ctx context.Context, s Scenario, entrants []*entrant) error {
	length := b.Window / 2
	if s.silent() {
		length = b.Window
		err := sleep(ctx, b.Settle)
		if err != nil {
			return err
		}
	}
	entrants = slices.Clone(entrants)
	for round, valid := 0, 0; round < 2*b.Pairs && valid < b.Pairs; round++ {
		counts := true
		for _, e := range entrants {
			w, err := e.room.measure(ctx, turnWarmUp, func(ctx context.Context) error { return sleep(ctx, length) })
			if err != nil {
				return err
			}
			counted := b.record(&e.Result, w, round)
			counts = counts && counted
		}
		if counts {
			valid++
		}
		slices.Reverse(entrants)
	}
	return nil
}

// pairsWith returns the rounds that are valid at the node and in another row, and why the last other one is not.
func (o *Outcome) pairsWith(row Kind) (pairs []Pair, discarded string) {
	node, other := o.result(Node), o.result(row)
	if node == nil || other == nil {
		return nil, ""
	}
	for i, w := range node.Windows {
		why := cmp.Or(w.Discarded, other.Windows[i].Discarded)
		discarded = cmp.Or(why, discarded)
		if why == "" {
			pairs = append(pairs, Pair{w, other.Windows[i]})
		}
	}
	return pairs, discarded
}

// finish sums the windows up, and then takes the measurements that would have disturbed them.
func (b Bench) finish(ctx context.Context, e *entrant) error {
	err := errors.Join(e.room.checkPaths(), e.sum(e.room))
	if err == nil && e.room.scenario.silent() {
		err = b.checkIntake(ctx, e.room)
	}
	if err != nil {
		return err
	}
	e.Allocs, err = b.measureAllocs(ctx, e.room)
	if err != nil {
		return err
	}
	return b.profile(ctx, e.Server, e.room)
}

// measureAllocs returns the allocations per packet, less those of asking for them.
func (b Bench) measureAllocs(ctx context.Context, r *room) (float64, error) {
	r.countAllocs = true
	var readings [3]uint64 // the first warms the server's caches
	for i := range readings {
		n, _, err := r.allocated(ctx)
		if err != nil {
			return 0, err
		}
		readings[i] = n
	}
	w, err := r.measureFor(ctx, b.Window)
	asking := int64(readings[2] - readings[1])
	return float64(max(0, w.Allocated-asking)) / float64(max(1, w.units())), err
}

// checkIntake fails if the nodes do not read what is sent to them, which no receiver shows in a silent scenario.
func (b Bench) checkIntake(ctx context.Context, r *room) error {
	const name, minShare = "atoll_media_received_packets_total", 0.9
	n := r.server.(*node)
	before, err := n.counter(ctx, name)
	if err != nil {
		return err
	}
	start := r.generator.total
	_, err = r.measureFor(ctx, b.Window/2)
	if err != nil {
		return err
	}
	sent := r.generator.total - start
	after, err := n.counter(ctx, name)
	if err == nil && float64(after-before) < minShare*float64(sent) {
		return fmt.Errorf("the nodes have read %d of %d packets", after-before, sent)
	}
	return err
}

// profile loads the node once more, if profiles are wanted.
func (b Bench) profile(ctx context.Context, row Kind, r *room) error {
	if row != Node || b.Profiles == "" {
		return nil
	}
	_, err := r.measure(ctx, b.Window/4, func(ctx context.Context) error { return b.saveProfiles(ctx, r) })
	return err
}

// saveProfiles writes a CPU profile of five windows' length for each node, and its allocations in that time.
func (b Bench) saveProfiles(ctx context.Context, r *room) error {
	nodes := r.server.(*node).nodes
	errs := make([]error, 2*len(nodes))
	var running sync.WaitGroup
	for i := range errs {
		running.Go(func() {
			kind := []string{"profile", "allocs"}[i%2]
			raw, err := nodes[i/2].Get(ctx, fmt.Sprintf("/debug/pprof/%s?seconds=%.0f", kind, 5*b.Window.Seconds()))
			if err == nil {
				name := fmt.Sprintf("%s.%d.%s", r.scenario.Name, i/2+1, kind)
				err = os.WriteFile(filepath.Join(b.Profiles, name), raw, 0o644)
			}
			errs[i] = err
		})
	}
	running.Wait()
	return errors.Join(errs...)
}
