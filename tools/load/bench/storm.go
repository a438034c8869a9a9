package bench

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// Storm measures a meeting while many clients join its node. They run in a separate process at low priority.
//
// Joins saturate the cores, which alone delays packets. So there are two controls: the meeting on an idle machine, and the meeting
// while the clients join another node on the same machine.
type Storm struct {
	Programs
	Rush   []string // command line that calls RunRush with the appended arguments
	People int
	Within time.Duration
	Calm   time.Duration // length of the idle control
	Rounds int           // number of storms, rounded up to be odd; one storm has few packets
	Out    io.Writer
}

// RushResult is the join times of one storm.
type RushResult struct {
	All  time.Duration   `json:"all_ns"`
	Each []time.Duration `json:"each_ns"`
}

// StormResult holds the median storm, by the meeting's p99 latency.
type StormResult struct {
	RushResult        // of all storms; All is of the slowest
	Calm       Window `json:"calm"`   // of the meeting, before
	Busy       Window `json:"busy"`   // during joins at another node
	Stormy     Window `json:"stormy"` // during joins at the same node
}

// Verdict checks the joins, and the meeting beside them.
func (w StormResult) Verdict() Verdict {
	v := Verdict{Name: "storm"}
	v.atMost("s until all have joined", w.All.Seconds(), 15, 15)
	v.atMost("% of the meeting's packets lost", 100*w.Stormy.Loss(), 1, 1)
	return v
}

// times returns the p99 latency relative to a control.
func (w StormResult) times(control Window) float64 {
	return float64(w.Stormy.P99) / float64(max(1, control.P99))
}

func meeting() Scenario {
	return Scenario{Name: "storm", Senders: 1, Receivers: 10, Encodings: 1, Trace: Equal, Nodes: 1}
}

// Run measures.
func (s Storm) Run(ctx context.Context) (w StormResult, err error) {
	pool, err := udppool.NewPool()
	if err != nil {
		return w, err
	}
	defer pool.Close()
	r, err := fill(ctx, Node, meeting(), s.Programs, pool)
	if err != nil {
		return w, err
	}
	defer func() { err = errors.Join(err, r.close()) }()
	if w.Calm, err = r.measure(ctx, time.Second, func(ctx context.Context) error { return sleep(ctx, s.Calm) }); err != nil {
		return w, err
	}
	other, err := start(ctx, Node, meeting(), s.Programs)
	if err != nil {
		return w, err
	}
	defer func() { err = errors.Join(err, other.stop()) }()
	var busy, stormy []Window
	for range max(1, s.Rounds) | 1 {
		_, b, err := s.storm(ctx, r, other)
		if err != nil {
			return w, err
		}
		rushed, st, err := s.storm(ctx, r, r.server)
		if err != nil {
			return w, err
		}
		busy, stormy = append(busy, b), append(stormy, st)
		w.All, w.Each = max(w.All, rushed.All), append(w.Each, rushed.Each...)
	}
	w.Busy, w.Stormy = middle(busy), middle(stormy)
	if s.Out != nil {
		_, _ = fmt.Fprintf(s.Out, "%d joined within %v, %d times: all in after %.1f s, each after %.2f/%.2f s (p50/p95); the node spent %.1f ms for each\n", s.People, s.Within,
			len(stormy), w.All.Seconds(), quantile(w.Each, 0.5).Seconds(), quantile(w.Each, 0.95).Seconds(), millis(w.Stormy.CPU)/float64(s.People))
		show := func(what string, w Window) {
			_, _ = fmt.Fprintf(s.Out, "  a meeting %-50s latency p50/p99 %.2f/%.2f ms, %.2f %% lost\n", what, millis(w.P50), millis(w.P99), 100*w.Loss())
		}
		show("meanwhile:", w.Stormy)
		show("while as many join at another node of the machine:", w.Busy)
		show("before:", w.Calm)
		_, _ = fmt.Fprintf(s.Out, "  the 99th percentile is %.1f times that of the second, %.1f times that of the third (goal 3)\n", w.times(w.Busy), w.times(w.Calm))
	}
	return w, nil
}

// middle returns the median of an odd number of windows, by p99 latency.
func middle(all []Window) Window {
	slices.SortFunc(all, func(a, b Window) int { return cmp.Compare(a.P99, b.P99) })
	return all[len(all)/2]
}

// storm measures the meeting while everybody joins at a node.
func (s Storm) storm(ctx context.Context, r *room, at server) (out RushResult, w Window, err error) {
	var rush *load.Process
	w, err = r.measure(ctx, time.Second, func(ctx context.Context) (err error) {
		out, rush, err = s.rush(ctx, at.(*node).nodes[0])
		return err
	})
	if rush != nil {
		err = errors.Join(err, empty(ctx, rush, leaveTime))
	}
	return out, w, err
}

// leaveTime is how long a rush may take until everybody has left.
const leaveTime = 30 * time.Second

// empty waits for a rush to exit, and stops it after a timeout.
func empty(ctx context.Context, rush *load.Process, within time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	select {
	case <-rush.Ended():
		return nil
	case <-ctx.Done():
		return errors.Join(fmt.Errorf("the rush leaves: %w", ctx.Err()), rush.Stop())
	}
}

// rush starts the joining process and returns its result. The process exits after its clients have left.
func (s Storm) rush(ctx context.Context, at *load.Node) (out RushResult, p *load.Process, err error) {
	first := make(chan string, 1)
	p, err = load.Spawn("rush", first, append(append([]string(nil), s.Rush...), at.URL, at.Domain, strconv.Itoa(s.People), s.Within.String())...)
	if err != nil {
		return out, nil, err
	}
	select {
	case line := <-first:
		err = json.Unmarshal([]byte(line), &out)
	case <-p.Ended():
		err = fmt.Errorf("the rush told nothing:\n%s", p.Log())
	case <-ctx.Done():
		err = errors.Join(ctx.Err(), p.Stop())
	}
	return out, p, err
}

// RunRush is the joining process. It prints a [RushResult] as JSON.
func RunRush(ctx context.Context, args []string, out io.Writer) error {
	if len(args) != 4 {
		return errors.New("a rush needs URL, domain, people and within")
	}
	people, err := strconv.Atoi(args[2])
	if err != nil {
		return fmt.Errorf("people: %w", err)
	}
	within, err := time.ParseDuration(args[3])
	if err != nil {
		return fmt.Errorf("within: %w", err)
	}
	const low = 5
	if err := SetPriority(low); err != nil {
		return err
	}
	each, all, leave, err := load.Rush{URL: args[0], Domain: args[1], Room: "rush", People: people, Within: within}.Run(ctx)
	defer leave()
	if err != nil {
		return err
	}
	if err := json.NewEncoder(out).Encode(RushResult{all, each}); err != nil {
		return err
	}
	return sleep(ctx, 2*gracePeriod) // their leaving is not part of the window
}
