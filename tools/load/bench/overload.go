package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

const (
	overloadRooms  = 6 // of the load that the quota carries
	overloadWindow = 30 * time.Second
	recoveryTime   = 10 * time.Second
	maxExtraDelay  = 50 * time.Millisecond
	overloadState  = "atoll_overload_state"
	participants   = "atoll_participants"
)

func overloadScenarios() []Scenario {
	failover := func(name string, quota float64) Scenario {
		return Scenario{Name: name, measure: func(ctx context.Context, b Bench, v *Verdict) error { return b.measureFailover(ctx, v, quota) }}
	}
	return []Scenario{
		{Name: "overload", measure: func(ctx context.Context, b Bench, v *Verdict) error { return b.measureOverload(ctx, v) }},
		failover("failover-150", 0), failover("failover-150-starved", 0.05),
	}
}

// measureOverload finds the quota that just carries some meetings, and then doubles them. Its senders do not follow requests for less.
func (b Bench) measureOverload(ctx context.Context, v *Verdict) (err error) {
	t, err := startTestbed(ctx, b.Node, 2)
	if err != nil {
		return err
	}
	defer t.close(&err)
	video, err := tracePlan(VP8, 3)
	if err != nil {
		return err
	}
	full, idle, m := t.nodes[0], t.nodes[1], roomShape{size: 6, cameras: 6, speakers: 1, silent: true, plan: video}
	var groups [2]*group
	for i := range groups {
		if groups[i], err = t.join(ctx, overloadRooms, m, full, full); err != nil {
			return err
		}
		groups[i].resumeAt(ctx, full)
	}
	base, extra := groups[0], groups[1]
	base.play(ctx)
	unloaded, err := base.audioWindow(ctx, 3*time.Second, 3*time.Second)
	if err != nil {
		return err
	}
	quota, err := findQuota(ctx, full, unloaded.Each[0].Seconds()/unloaded.Elapsed.Seconds())
	if err != nil {
		return err
	}
	defer full.Limit(quota)()

	extra.play(ctx)
	newcomers, joined := 0, make(chan error, 1)
	go func() {
		var err error
		newcomers, err = landNewcomers(ctx, full, idle)
		joined <- err
	}()
	loaded, err := base.audioWindow(ctx, 0, overloadWindow)
	if err = errors.Join(err, <-joined); err != nil {
		return err
	}
	inTime := base.latencies().Within(unloaded.P50 + maxExtraDelay)
	moved, err := metric(ctx, idle, participants)
	if err != nil {
		return err
	}
	extra.leave()
	recovered, err := base.window(ctx, recoveryTime, func(ctx context.Context) error { return sleep(ctx, 2*time.Second) })
	if err != nil {
		return err
	}
	_, _ = fmt.Fprintf(b.Out, "%-22s %.2f cores carry %d meetings of six; with twice as many, audio takes %.1f ms (p99 %.1f, unloaded %.1f), and %.0f people are moved\n",
		v.Name, quota, overloadRooms, millis(loaded.P50), millis(loaded.P99), millis(unloaded.P50), moved)
	v.atLeast("% of the audio within 50 ms more", 100*float64(inTime)/float64(loaded.Expected), 97, 99)
	v.atMost("sessions lost", float64(base.lost.Load()+extra.lost.Load()), 0, 0)
	v.atLeast("newcomers at the idle node", float64(newcomers), newcomerCount, newcomerCount)
	v.atLeast("% of the packets 10 s after the load", 100*(1-recovered.Loss()), 90, 99)
	return nil
}

// audioWindow is a window that counts only audio.
func (g *group) audioWindow(ctx context.Context, warm, length time.Duration) (Window, error) {
	g.countOnlyAudio(true)
	defer g.countOnlyAudio(false)
	return g.window(ctx, warm, func(ctx context.Context) error { return sleep(ctx, length) })
}

func (g *group) countOnlyAudio(yes bool) {
	g.generator.countOnlyAudio(yes)
	for _, e := range g.subscribers {
		e.CountOnlyAudio(yes)
	}
}

// latencies returns those of the last window.
func (g *group) latencies() *load.Histogram {
	var h load.Histogram
	for _, e := range g.subscribers {
		e.Count(&h)
	}
	return &h
}

// findQuota lowers a node's quota by steps of a tenth until packets queue, and returns the one before, once the node is calm again. A
// throttled node needs less than it used without a limit, because its batches are larger.
func findQuota(ctx context.Context, n *load.Node, used float64) (quota float64, err error) {
	const step = 0.9
	for quota = used; ; quota *= step {
		release := n.Limit(quota)
		err = sleep(ctx, 3*time.Second)
		state, metricErr := metric(ctx, n, overloadState)
		release()
		if err = errors.Join(err, metricErr); err != nil || state > 0 {
			break
		}
	}
	return quota / step, errors.Join(err, sleep(ctx, recoveryTime))
}

const newcomerCount = 4

// landNewcomers joins a new meeting at a node two seconds into its overload, and returns how many of its people the other node has got.
func landNewcomers(ctx context.Context, full, idle *load.Node) (int, error) {
	if err := sleep(ctx, 2*time.Second); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	for i := range newcomerCount {
		p, err := participant.Join(ctx, participant.Config{URL: full.URL, Domain: full.Domain, Room: "newcomers", Name: fmt.Sprintf("n%d", i)})
		if err != nil {
			return 0, fmt.Errorf("newcomer %d: %w", i, err)
		}
		defer p.Leave()
	}
	landed, err := metric(ctx, idle, "atoll_stream_bound_total") // unlike the participants, without those who were moved
	return int(landed), err
}

const (
	failoverRooms, failoverRoomSize = 15, 10
	starvedTime                     = 20 * time.Second
	failoverTimeout                 = 90 * time.Second
)

// measureFailover kills a node whose clients all resume at the same of three neighbours. Unless quota is 0, that is all
// that these get for a while.
func (b Bench) measureFailover(ctx context.Context, v *Verdict, quota float64) (err error) {
	t, err := startTestbed(ctx, b.Node, 4, "--region", "eu", "--gather", "off")
	if err != nil {
		return err
	}
	defer t.close(&err)
	dying, neighbours := t.nodes[0], t.nodes[1:]
	g, err := t.join(ctx, failoverRooms, roomShape{size: failoverRoomSize, speakers: 1}, dying, dying)
	if err != nil {
		return err
	}
	g.resumeAt(ctx, neighbours[0])
	g.play(ctx)
	if err := sleep(ctx, 3*time.Second); err != nil { // for the standby records
		return err
	}
	g.pool.Gather(false)
	var releases []func()
	for _, n := range neighbours {
		if quota > 0 {
			releases = append(releases, n.Limit(quota))
		}
	}
	dying.Kill()
	start, deaf := time.Now(), len(g.subscribers)
	if quota > 0 {
		_ = sleep(ctx, starvedTime) // countDeaf returns the error
	}
	for _, release := range releases {
		release()
	}
	for deaf > 0 && g.lost.Load() == 0 && time.Since(start) < failoverTimeout {
		if deaf, err = g.countDeaf(ctx); err != nil {
			return err
		}
	}
	took, shares, most := time.Since(start), []float64{}, 0.0
	for _, n := range neighbours {
		share, err := metric(ctx, n, participants)
		if err != nil {
			return err
		}
		shares, most = append(shares, share), max(most, share)
	}
	_, _ = fmt.Fprintf(b.Out, "%-22s the neighbours have %v clients after %.1f s\n", v.Name, shares, took.Seconds())
	v.atMost("clients at one neighbour", most, float64(len(g.people))/2, float64(len(g.people))/2)
	v.atMost("sessions lost", float64(g.lost.Load()), 0, 0)
	v.atMost("listeners without audio", float64(deaf), 0, 0)
	return nil
}

// countDeaf returns how many subscribers get nothing within half a second.
func (g *group) countDeaf(ctx context.Context) (deaf int, err error) {
	if err := sleep(ctx, 100*time.Millisecond); err != nil {
		return 0, err
	}
	before := make([]int64, len(g.subscribers))
	for i, e := range g.subscribers {
		before[i] = e.Tally().Packets
	}
	err = sleep(ctx, 500*time.Millisecond)
	for i, e := range g.subscribers {
		if e.Tally().Packets == before[i] {
			deaf++
		}
	}
	return deaf, err
}
