package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/tools/load/socket"
)

// Bench is what is to be measured, and how long.
type Bench struct {
	Programs
	Scenarios     []Scenario
	ClientTypes   []ClientType // kinds of participants whose memory is measured
	Servers       []Kind
	Release       Kind          // path of an earlier node, a second control in every scenario; may be empty
	Windows       int           // that are to count, at each server
	Window        time.Duration // length of one
	Out           io.Writer     // gets one line for each server in each scenario
	Verbose       bool          // and one for each window
	Offload       bool          // segmented datagrams are cut up at no cost of the server's, as a network card does
	WakeReceivers bool          // receivers are woken by what comes, which a server on loopback pays for
}

// Report is the outcome.
type Report struct {
	Version       string        `json:"node"`
	Begun         time.Time     `json:"begun"`
	Machine       string        `json:"machine"`
	Cores         int           `json:"cores"`
	WakeReceivers bool          `json:"prompt,omitempty"`
	Offload       bool          `json:"offload,omitempty"`
	Outcomes      []Outcome     `json:"scenarios"`
	Memory        []MemoryUsage `json:"memory,omitempty"`

	Standby   *StandbyCost   `json:"standby,omitempty"`
	Recording *RecordingCost `json:"recording,omitempty"`
	Broadcast *BroadcastCost `json:"broadcast,omitempty"`
}

// Outcome is what came out of one scenario.
type Outcome struct {
	Scenario
	Results []Result `json:"servers"`
	Missed  []string `json:"missed,omitempty"` // bars
	// Inconclusive says why a bar could not be judged.
	Inconclusive []string `json:"inconclusive,omitempty"`
}

// Result is what one server did in one scenario.
type Result struct {
	Server     Kind                 `json:"server"`
	Windows    []Window             `json:"windows"`
	Counted    int                  `json:"windows_counted"`
	CPU        Range[time.Duration] `json:"cpu_ns_per_packet"`
	Core       float64              `json:"cores"`                               // that the load needs, in the middle
	Relayed    time.Duration        `json:"cpu_ns_per_relayed_packet,omitempty"` // of the first node of a cluster, above what it spends on nothing, by what was sent to it
	Idle       time.Duration        `json:"cpu_ns_per_idle_second,omitempty"`    // of the first node of a cluster before anybody came
	P50        time.Duration        `json:"latency_p50_ns"`
	P99        time.Duration        `json:"latency_p99_ns"`
	Loss       float64              `json:"loss"`
	Allocs     float64              `json:"allocations_per_packet"` // 0 where nobody counts
	JoinP50    time.Duration        `json:"join_p50_ns"`
	JoinP95    time.Duration        `json:"join_p95_ns"`
	JoinVideo  time.Duration        `json:"join_to_picture_p50_ns,omitempty"`
	Trips      int                  `json:"join_round_trips"`
	Empty      int64                `json:"bytes_at_start"`
	PerPerson  int64                `json:"bytes_per_client"` // growth of resident memory until the end
	Ratio      float64              `json:"ratio,omitempty"`  // of CPU to plain pion without interceptors
	RatioP99   float64              `json:"ratio_p99,omitempty"`
	Unfinished string               `json:"unfinished,omitempty"` // why there are too few windows
}

// maxJoinTrips is how many round trips a join may take.
const maxJoinTrips = 12

// minWindows is how many must count for a verdict.
const minWindows = 3

// Run measures. The error says that something failed; whether bars were missed is in the report.
func (b Bench) Run(ctx context.Context) (Report, error) {
	report := Report{Begun: time.Now(), Cores: runtime.NumCPU(), WakeReceivers: b.WakeReceivers, Offload: b.Offload, Machine: machine(), Version: version(ctx, b.Node)}
	for _, s := range b.Scenarios {
		if s.StandbyBar > 0 {
			cost, err := b.measureStandby(ctx, s)
			if err != nil {
				return report, fmt.Errorf("%s: %w", s.Name, err)
			}
			report.Standby = &cost
			continue
		}
		if s.Recordings > 0 {
			cost, err := b.measureRecording(ctx, s)
			if err != nil {
				return report, fmt.Errorf("%s: %w", s.Name, err)
			}
			report.Recording = &cost
			continue
		}
		if s.Viewers > 0 {
			cost, err := b.measureBroadcast(ctx, s)
			if err != nil {
				return report, fmt.Errorf("%s: %w", s.Name, err)
			}
			report.Broadcast = &cost
			continue
		}
		o, err := b.play(ctx, s)
		if o.Results != nil {
			report.Outcomes = append(report.Outcomes, o)
		}
		if err != nil {
			return report, err
		}
	}
	for _, l := range b.ClientTypes {
		w, err := MemoryBench{Programs: b.Programs, People: 50, Settle: 22 * time.Second, Out: b.Out}.Run(ctx, l)
		if err != nil {
			return report, fmt.Errorf("%s: %w", l.scenario(), err)
		}
		report.Memory = append(report.Memory, w)
	}
	return report, nil
}

func (b Bench) play(ctx context.Context, s Scenario) (o Outcome, err error) {
	o.Scenario = s
	pool, err := socket.NewPool()
	if err != nil {
		return o, err
	}
	defer pool.Close()
	pool.Whole(b.Offload)
	var rooms []*room
	defer func() {
		for _, r := range rooms {
			if r != nil {
				err = errors.Join(err, r.close())
			}
		}
	}()
	kinds := s.of(b.Servers)
	if b.Release != "" && !slices.Contains(kinds, b.Release) {
		kinds = append(kinds, b.Release)
	}
	o.Results = make([]Result, len(kinds))
	rooms = make([]*room, len(kinds))
	for i, kind := range kinds {
		o.Results[i].Server = kind
		if rooms[i], err = fill(ctx, kind, s, b.Programs, pool); err != nil {
			if kind == Node || ctx.Err() != nil {
				return o, err
			}
			o.Results[i].Unfinished = firstLine(err) // a peer that fails is a result
			rooms[i], err = nil, nil
			continue
		}
		rooms[i].wakeReceivers = b.WakeReceivers
	}
	if err := b.rounds(ctx, rooms, o.Results); err != nil {
		return o, err
	}
	for i, r := range rooms {
		if r == nil {
			continue
		}
		if err := o.Results[i].sum(r); err != nil {
			return o, err
		}
	}
	o.judge()
	o.judgeRelease(b.Release)
	o.print(b.Out)
	return o, nil
}

func firstLine(err error) string {
	line, _, _ := strings.Cut(err.Error(), "\n")
	return line
}

// rounds measures the servers in turn until each has enough windows or had twice as many as asked for.
func (b Bench) rounds(ctx context.Context, rooms []*room, results []Result) error {
	for round := range 2 * b.Windows {
		for i := range rooms {
			i = (i + round) % len(rooms)
			r := &results[i]
			if r.Counted >= b.Windows || r.Unfinished != "" {
				continue
			}
			w, err := rooms[i].measure(ctx, b.Window/4, func(ctx context.Context) error { return sleep(ctx, b.Window) })
			if err != nil && (rooms[i].kind == Node || ctx.Err() != nil) {
				return err
			}
			if err != nil {
				r.Unfinished = firstLine(err)
				continue
			}
			// The release may be unable to carry a load whose total is compared; Window.Cores allows for that.
			if rooms[i].kind != b.Release || rooms[i].scenario.TotalBar == 0 {
				w.Discarded = w.starved()
			}
			if w.Discarded == "" {
				r.Counted++
			}
			r.Windows = append(r.Windows, w)
			if b.Verbose {
				_, _ = fmt.Fprintf(b.Out, "  %s\n", w.line(rooms[i].kind, round))
			}
		}
	}
	return nil
}

func (r *Result) sum(of *room) error {
	r.Server, r.Empty, r.Idle = of.kind, of.empty, of.idle
	var costs, p50, p99 []time.Duration
	var loss, allocs, core []float64
	var relayed []time.Duration
	for _, w := range r.Windows {
		if w.Discarded != "" {
			continue
		}
		costs, p50, p99 = append(costs, w.PerPacket()), append(p50, w.P50), append(p99, w.P99)
		if len(w.Each) > 1 {
			idle := time.Duration(of.idle.Seconds() * float64(w.Elapsed))
			relayed = append(relayed, max(0, w.Each[0]-idle)/time.Duration(max(1, w.Sent)))
		}
		loss = append(loss, w.Loss())
		allocs = append(allocs, float64(w.Allocated)/float64(max(1, w.Delivered)))
		core = append(core, w.Cores())
	}
	r.CPU, r.Relayed = rangeOf(costs), rangeOf(relayed).Median
	r.P50, r.P99 = rangeOf(p50).Median, rangeOf(p99).Median
	r.Loss, r.Allocs, r.Core = rangeOf(loss).Median, rangeOf(allocs).Median, rangeOf(core).Median
	var took, video []time.Duration
	for _, j := range of.joins {
		took, video = append(took, j.took), append(video, j.video)
	}
	if !of.scenario.AudioOnly {
		r.JoinVideo = quantile(video, 0.5)
	}
	r.JoinP50, r.JoinP95, r.Trips = quantile(took, 0.5), quantile(took, 0.95), of.trips
	now, err := memory(of.server)
	if err != nil {
		return err
	}
	r.PerPerson = (now - of.empty) / int64(max(1, of.scenario.people()))
	if r.Counted < minWindows && r.Unfinished == "" {
		r.Unfinished = fmt.Sprintf("%d of %d windows count, at least %d must: %s", r.Counted, len(r.Windows), minWindows, r.Windows[len(r.Windows)-1].Discarded)
	}
	return nil
}

// judge compares the node with plain pion.
func (o *Outcome) judge() {
	var control *Result
	for i := range o.Results {
		if r := &o.Results[i]; r.Server == Plain && r.Counted >= minWindows {
			control = r
		}
	}
	for i := range o.Results {
		r := &o.Results[i]
		if control != nil && r.CPU.Median > 0 {
			r.Ratio = float64(r.CPU.Median) / float64(control.CPU.Median)
			r.RatioP99 = float64(r.P99) / float64(max(1, control.P99))
		}
		if r.Server != Node {
			continue
		}
		if r.Unfinished != "" {
			o.Inconclusive = append(o.Inconclusive, fmt.Sprintf("%s: %s", Node, r.Unfinished))
			continue
		}
		if r.Trips > maxJoinTrips {
			o.Missed = append(o.Missed, fmt.Sprintf("a join takes %d round trips, the limit is %d", r.Trips, maxJoinTrips))
		}
		for _, bar := range []struct {
			what       string
			got, limit float64
		}{{"cpu per packet", r.Ratio, o.Bar}, {"p99 latency", r.RatioP99, o.LatencyBar}} {
			switch {
			case bar.limit == 0:
			case control == nil:
				o.Inconclusive = append(o.Inconclusive, bar.what+": plain pion has too few windows")
			case bar.got > bar.limit:
				o.Missed = append(o.Missed, fmt.Sprintf("%s is %.2f times plain pion's, the limit is %.2f", bar.what, bar.got, bar.limit))
			}
		}
	}
}

// Err returns a line for each bar that was missed or could not be judged, and nil when all hold.
func (r Report) Err() error {
	var all []error
	add := func(verdict, scenario string, lines []string) {
		for _, line := range lines {
			all = append(all, fmt.Errorf("%s %s: %s", verdict, scenario, line))
		}
	}
	for _, o := range r.Outcomes {
		add("MISSED", o.Name, o.Missed)
		add("INCONCLUSIVE", o.Name, o.Inconclusive)
	}
	for _, w := range r.Memory {
		add("MISSED", w.ClientType.scenario(), w.Missed())
	}
	if r.Standby != nil {
		all = append(all, r.Standby.Err())
	}
	if r.Broadcast != nil {
		all = append(all, r.Broadcast.Err())
	}
	if r.Recording != nil {
		add("MISSED", r.Recording.Name, r.Recording.Missed())
	}
	return errors.Join(all...)
}
