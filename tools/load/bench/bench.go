package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/recorded"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// Bench says what to measure, and for how long.
type Bench struct {
	Programs
	Scenarios     []Scenario
	ClientTypes   []ClientType // whose memory is measured
	Profiles      string       // folder for their heap profiles, and for CPU profiles of the scenarios; may be empty
	Servers       []Kind
	Windows       int           // valid windows per server and scenario
	Window        time.Duration // length of one
	Release       Kind          // path of the last release; without it, there is no regression check
	Pairs         int           // valid pairs of windows per scenario for that check
	Settle        time.Duration // between the joins and the windows of a silent scenario
	Out           io.Writer     // gets the figures and checks of each scenario
	Verbose       bool          // print every window
	Offload       bool          // segmentation costs the server nothing, as with a capable network card
	WakeReceivers bool          // every arrival wakes its receiver, which a server on loopback pays for
}

// Report is the result of a run.
type Report struct {
	Version       string    `json:"node"`
	Begun         time.Time `json:"begun"`
	Machine       string    `json:"machine"`
	Cores         int       `json:"cores"`
	WakeReceivers bool      `json:"wake_receivers,omitempty"`
	Offload       bool      `json:"offload,omitempty"`
	Verdicts      []Verdict `json:"verdicts"`

	Outcomes  []Outcome      `json:"scenarios"`
	Memory    []MemoryUsage  `json:"memory,omitempty"`
	Standby   *StandbyCost   `json:"standby,omitempty"`
	Recording *recorded.Cost `json:"recording,omitempty"`
	Broadcast *BroadcastCost `json:"broadcast,omitempty"`
}

// Outcome is the result of one forwarding scenario.
type Outcome struct {
	Scenario
	Results   []Result      `json:"servers"`
	Pairs     []Pair        `json:"pairs,omitempty"`
	Discarded string        `json:"discarded,omitempty"`           // why the last invalid pair was discarded
	Floor     time.Duration `json:"floor_ns_per_packet,omitempty"` // the CPU time of only sending
}

// Result is the figures of one server in one scenario.
type Result struct {
	Server     Kind                 `json:"server"`
	Windows    []Window             `json:"windows"`
	Counted    int                  `json:"windows_counted"`
	CPU        Range[time.Duration] `json:"cpu_ns_per_packet"`
	Core       float64              `json:"cores"`                               // median
	Relayed    time.Duration        `json:"cpu_ns_per_relayed_packet,omitempty"` // at a cluster's first node, per packet sent to it, less its idle load
	Idle       time.Duration        `json:"cpu_ns_per_idle_second,omitempty"`    // at that node before any join
	P50        time.Duration        `json:"latency_p50_ns"`
	P99        time.Duration        `json:"latency_p99_ns"`
	Loss       float64              `json:"loss"`
	Allocs     float64              `json:"allocations_per_packet"` // 0 if the server does not count
	JoinP50    time.Duration        `json:"join_p50_ns"`
	JoinP95    time.Duration        `json:"join_p95_ns"`
	JoinVideo  time.Duration        `json:"join_to_video_p50_ns,omitempty"`
	Trips      int                  `json:"join_round_trips"`
	Empty      int64                `json:"bytes_at_start"`
	PerPerson  int64                `json:"bytes_per_client"`     // growth of resident memory until the end
	OwnEach    int64                `json:"own_bytes_per_client"` // the same without the program's file
	Ratio      float64              `json:"ratio,omitempty"`      // CPU relative to plain pion
	RatioP99   float64              `json:"ratio_p99,omitempty"`
	Unfinished string               `json:"unfinished,omitempty"` // why there are too few windows
}

const (
	maxJoinTrips = 12
	minWindows   = 3 // valid ones, for a verdict
)

// Run measures. Its error says that a measurement failed; [Report.Err] says whether the limits hold.
func (b Bench) Run(ctx context.Context) (Report, error) {
	report := Report{Begun: time.Now(), Cores: runtime.NumCPU(), WakeReceivers: b.WakeReceivers, Offload: b.Offload, Machine: machine(), Version: version(ctx, b.Node)}
	add := func(v Verdict) {
		v.Print(b.Out)
		report.Verdicts = append(report.Verdicts, v)
	}
	for _, s := range b.Scenarios {
		start := time.Now()
		v, err := b.runScenario(ctx, s, &report)
		if err != nil {
			return report, fmt.Errorf("%s: %w", s.Name, err)
		}
		add(v)
		_, _ = fmt.Fprintf(b.Out, "%-22s took %v\n", s.Name, time.Since(start).Round(time.Second))
	}
	add(judgePooled(report.Outcomes))
	var err error
	report.Memory, err = b.measureMemory(ctx)
	for _, usage := range report.Memory {
		add(usage.Verdict())
	}
	add(judgeHeadline(report.Outcomes, b.Release != ""))
	return report, err
}

// runScenario adds a scenario's figures to the report, and returns its verdict.
func (b Bench) runScenario(ctx context.Context, s Scenario, report *Report) (Verdict, error) {
	switch {
	case s.measure != nil:
		v := Verdict{Name: s.Name}
		err := s.measure(ctx, b, &v)
		return v, err
	case s.Standby:
		cost, err := b.measureStandby(ctx, s)
		report.Standby = &cost
		return cost.verdict(), err
	case s.Recordings > 0:
		cost, err := b.measureRecording(ctx, s)
		report.Recording = &cost
		return Verdict{Name: s.Name, Checks: cost.Checks(maxRecordingCost)}, err
	case s.Viewers > 0:
		cost, err := b.measureBroadcast(ctx, s)
		report.Broadcast = &cost
		return cost.verdict(), err
	}
	o, err := b.play(ctx, s)
	if err != nil {
		return Verdict{}, err
	}
	v := o.judge()
	if b.Release != "" {
		o.judgeRelease(&v)
	}
	o.print(b.Out)
	report.Outcomes = append(report.Outcomes, o)
	return v, nil
}

// measureMemory measures all client types at once, each at its own node, because the measurement mostly waits.
func (b Bench) measureMemory(ctx context.Context) ([]MemoryUsage, error) {
	if len(b.ClientTypes) == 0 {
		return nil, nil
	}
	if err := evict(b.Node); err != nil {
		return nil, err
	}
	usage, errs := make([]MemoryUsage, len(b.ClientTypes)), make([]error, len(b.ClientTypes))
	var running sync.WaitGroup
	for i, clients := range b.ClientTypes {
		running.Go(func() {
			usage[i], errs[i] = MemoryBench{Programs: b.Programs, People: 50, Settle: 22 * time.Second, Profiles: b.Profiles}.Run(ctx, clients)
		})
	}
	running.Wait()
	if err := errors.Join(errs...); err != nil {
		return nil, fmt.Errorf("measure memory: %w", err)
	}
	for _, u := range usage {
		_, _ = fmt.Fprintf(b.Out, "%-22s %v\n", u.ClientType.scenario(), u)
	}
	return usage, nil
}

// play measures all servers side by side. In a heavy scenario they run one after the other, because a server that is overloaded keeps
// a core busy with its backlog during the windows of the others.
func (b Bench) play(ctx context.Context, s Scenario) (Outcome, error) {
	if s.Meetings != nil {
		return b.playMeetings(ctx, s)
	}
	o := Outcome{Scenario: s}
	for _, kind := range s.of(b.Servers) {
		o.Results = append(o.Results, Result{Server: kind})
	}
	together := max(1, len(o.Results))
	if s.Heavy {
		together = 1
	}
	for results := range slices.Chunk(o.Results, together) {
		if err := b.playTogether(ctx, &o, results); err != nil {
			return o, err
		}
	}
	return o, nil
}

// playTogether starts the servers of some of an outcome's results, and fills these in.
func (b Bench) playTogether(ctx context.Context, o *Outcome, results []Result) (err error) {
	pool, err := udppool.NewPool()
	if err != nil {
		return err
	}
	defer pool.Close()
	pool.Whole(b.Offload)
	rooms := make([]*room, len(results))
	defer func() {
		for _, r := range rooms {
			if r != nil {
				err = errors.Join(err, r.close())
			}
		}
	}()
	for i := range results {
		kind := results[i].Server
		if rooms[i], err = fill(ctx, kind, o.Scenario, b.Programs, pool); err != nil {
			if kind == Node || ctx.Err() != nil {
				return err
			}
			results[i].Unfinished = firstLine(err) // a peer that fails is a result
			continue
		}
		rooms[i].wakeReceivers = b.WakeReceivers
		if kind == Node && b.Release != "" {
			if o.Pairs, o.Discarded, err = b.compareWithRelease(ctx, rooms[i]); err != nil {
				return err
			}
		}
	}
	if err := b.rounds(ctx, rooms, results); err != nil {
		return err
	}
	for i, r := range rooms {
		if r == nil {
			continue
		}
		if err := results[i].sum(r); err != nil {
			return err
		}
		err = b.profile(ctx, results[i].Server, r)
		if err != nil {
			return err
		}
	}
	if o.CPUGoal > 0 && !o.Heavy {
		o.Floor, err = b.measureFloor(ctx, o.Scenario, pool)
	}
	return err
}

func firstLine(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	return line
}

// rounds measures the servers in turn until each has enough valid windows, or has had twice as many.
func (b Bench) rounds(ctx context.Context, rooms []*room, results []Result) error {
	for round := range 2 * b.Windows {
		for i := range rooms {
			i = (i + round) % len(rooms)
			r := &results[i]
			overloaded := r.Counted == 0 && len(r.Windows) >= b.Windows
			if r.Counted >= b.Windows || r.Unfinished != "" || overloaded {
				continue
			}
			rooms[i].countAllocs = true
			w, err := rooms[i].measureFor(ctx, b.Window)
			if err != nil && (rooms[i].kind == Node || ctx.Err() != nil) {
				return err
			}
			if err != nil {
				r.Unfinished = firstLine(err)
				continue
			}
			b.record(r, w, round)
		}
	}
	return nil
}

// record adds a window to a result, and reports whether it is valid.
func (b Bench) record(r *Result, w Window, round int) bool {
	w.Discarded = w.starved()
	if w.Discarded == "" {
		r.Counted++
	}
	r.Windows = append(r.Windows, w)
	if b.Verbose {
		_, _ = fmt.Fprintf(b.Out, "  %s\n", w.line(r.Server, round))
	}
	return w.Discarded == ""
}

func (r *Result) sum(of *room) error {
	r.Empty, r.Idle = of.empty, of.idle
	var costs, p50, p99 []time.Duration
	var loss, allocs, core []float64
	var relayed []time.Duration
	for _, w := range r.Windows {
		if w.Discarded != "" {
			continue
		}
		costs, p50, p99 = append(costs, w.PerPacket()), append(p50, w.P50), append(p99, w.P99)
		if of.idle > 0 {
			idle := time.Duration(of.idle.Seconds() * float64(w.Elapsed))
			relayed = append(relayed, max(0, w.Each[0]-idle)/time.Duration(max(1, w.Sent)))
		}
		loss = append(loss, w.Loss())
		allocs = append(allocs, float64(w.Allocated)/float64(max(1, w.Delivered)))
		core = append(core, w.CPU.Seconds()/w.Elapsed.Seconds())
	}
	r.CPU, r.Relayed = rangeOf(costs), rangeOf(relayed).Median
	r.P50, r.P99 = rangeOf(p50).Median, rangeOf(p99).Median
	r.Loss, r.Allocs, r.Core = rangeOf(loss).Median, rangeOf(allocs).Median, rangeOf(core).Median
	var took, video []time.Duration
	for _, j := range of.joins {
		took, video = append(took, j.took), append(video, j.video)
	}
	if !of.scenario.AudioOnly {
		r.JoinVideo = quantile(video[:min(len(video), videoJoinSamples)], 0.5)
	}
	r.JoinP50, r.JoinP95, r.Trips = quantile(took, 0.5), quantile(took, 0.95), of.trips
	now, own, err := memory(of.server)
	if err != nil {
		return err
	}
	people := int64(max(1, of.scenario.people()))
	r.PerPerson, r.OwnEach = (now-of.empty)/people, (own-of.emptyOwn)/people
	if r.Counted < minWindows && r.Unfinished == "" {
		r.Unfinished = fmt.Sprintf("%d of %d windows count, at least %d must: %s", r.Counted, len(r.Windows), minWindows, r.Windows[len(r.Windows)-1].Discarded)
	}
	return nil
}

// judge sets every server's ratio to plain pion, and checks the node's.
func (o *Outcome) judge() Verdict {
	v := Verdict{Name: o.Name}
	node, pion := o.result(Node), o.result(Plain)
	if pion != nil && pion.Unfinished == "" {
		for i := range o.Results {
			r := &o.Results[i]
			r.Ratio, r.RatioP99 = float64(r.CPU.Median)/float64(pion.CPU.Median), float64(r.P99)/float64(max(1, pion.P99))
		}
	}
	if node == nil {
		return v
	}
	if node.Unfinished != "" {
		v.inconclusive("%s: %s", Node, node.Unfinished)
		return v
	}
	if o.Meetings == nil {
		v.atMost("round trips of a join", float64(node.Trips), maxJoinTrips, maxJoinTrips)
	}
	switch {
	case pion == nil || o.CPULimit == 0 && o.LatencyLimit == 0:
	case pion.Unfinished == "":
		if o.CPULimit > 0 {
			v.atMost("CPU per packet / pion", node.Ratio, o.CPULimit, o.CPUGoal)
		}
		if o.LatencyLimit > 0 {
			v.atMost("p99 latency / pion", node.RatioP99, o.LatencyLimit, o.LatencyLimit)
		}
	case !o.Heavy: // pion cannot carry a heavy scenario on two cores
		v.inconclusive("%s: %s", Plain, pion.Unfinished)
	}
	return v
}

func (o *Outcome) result(server Kind) *Result {
	if i := slices.IndexFunc(o.Results, func(r Result) bool { return r.Server == server }); i >= 0 {
		return &o.Results[i]
	}
	return nil
}

// Err has a line for each limit that was missed or could not be checked.
func (r Report) Err() error {
	var all []error
	for _, v := range r.Verdicts {
		all = append(all, v.Err())
	}
	return errors.Join(all...)
}
