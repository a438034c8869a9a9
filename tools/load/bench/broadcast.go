package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// broadcastScenario is a meeting with one participant at each of three nodes. One of them sends, and viewers watch at all three.
func broadcastScenario(viewers int) Scenario {
	return Scenario{Name: fmt.Sprintf("viewers-%d", viewers), Senders: 1, Receivers: 2, Encodings: 1, Nodes: 3, Viewers: viewers}
}

const (
	// The stage is 108 kbit/s in one packet per frame. As from a browser, keyframes come only on request.
	stageHeight    = 180
	stageFrameRate = 15
	stageFrameSize = 900

	fewViewers  = 10
	arrivalTime = 10 * time.Second // of the whole audience
	// viewerFeedbackPeriod is the longest that libwebrtc waits with transport-wide feedback, which it does at this bitrate.
	viewerFeedbackPeriod = 250 * time.Millisecond
	broadcastSettle      = 6 * time.Second
	// broadcastWindow is a multiple of the periods of the node's regular messages to participants, 5 s and 30 s.
	broadcastWindow = 30 * time.Second
)

// BroadcastWindow is what the cluster does for an audience of one size. All but the first three are rates per second.
type BroadcastWindow struct {
	Viewers   int     `json:"viewers"`
	Memory    int64   `json:"resident_bytes"`
	Delivered float64 `json:"delivered"` // the share of the frames or of the audio that viewers got, whichever is less

	Cores      float64 `json:"cores"`
	LinkBytes  float64 `json:"link_bytes_per_second"`
	LinkFrames float64 `json:"link_control_frames_per_second"`
	Signalling float64 `json:"signalling_bytes_per_second"` // XMPP and bridge channel, to all participants
}

// BroadcastCost is the outcome of a scenario with [Scenario.Viewers].
type BroadcastCost struct {
	Name          string          `json:"name"`
	Few           BroadcastWindow `json:"few"`
	Many          BroadcastWindow `json:"many"`
	FirstFrameP50 time.Duration   `json:"first_frame_p50_ns"`
	FirstFrameP95 time.Duration   `json:"first_frame_p95_ns"`
}

// ViewersPerCore is derived from the CPU time that the further viewers add.
func (c BroadcastCost) ViewersPerCore() float64 {
	return float64(c.Many.Viewers-c.Few.Viewers) / (c.Many.Cores - c.Few.Cores)
}

func (c BroadcastCost) String() string {
	return fmt.Sprintf("first frame p50 %v, p95 %v; %.2f cores, %.0f viewers per core, %d KB each, %.1f %% delivered; with %d against %d viewers: "+
		"links %.0f against %.0f B/s and %.1f against %.1f control frames/s, signalling %.0f against %.0f B/s",
		c.FirstFrameP50.Round(time.Millisecond), c.FirstFrameP95.Round(time.Millisecond), c.Many.Cores, c.ViewersPerCore(),
		(c.Many.Memory-c.Few.Memory)/int64(c.Many.Viewers-c.Few.Viewers)/1000, 100*c.Many.Delivered, c.Many.Viewers, c.Few.Viewers,
		c.Many.LinkBytes, c.Few.LinkBytes, c.Many.LinkFrames, c.Few.LinkFrames, c.Many.Signalling, c.Few.Signalling)
}

func (c BroadcastCost) verdict() Verdict {
	v := Verdict{Name: c.Name}
	v.atMost("s to the first frame (p95)", c.FirstFrameP95.Seconds(), 3, 3)
	if delivered := min(c.Few.Delivered, c.Many.Delivered); delivered < minDelivered {
		v.inconclusive("viewers got %.1f %% of the media", 100*delivered)
	}
	for _, traffic := range []struct {
		what      string
		few, many float64
	}{
		{"media between nodes", c.Few.LinkBytes, c.Many.LinkBytes},
		{"control traffic between nodes", c.Few.LinkFrames, c.Many.LinkFrames},
		{"signalling to participants", c.Few.Signalling, c.Many.Signalling},
	} {
		if traffic.few == 0 {
			v.inconclusive("no %s was seen", traffic.what)
			continue
		}
		v.atMost("% change of "+traffic.what, 100*math.Abs(traffic.many/traffic.few-1), 10, 10)
	}
	return v
}

// broadcast is the participants and viewers of the broadcast scenario.
type broadcast struct {
	*room
	nodes      []*load.Node
	people     []*participant.Participant
	signalling atomic.Int64 // bytes

	mu          sync.Mutex
	players     []*player
	firstFrames []time.Duration
}

// measureBroadcast plays a scenario with [Scenario.Viewers].
func (b Bench) measureBroadcast(ctx context.Context, s Scenario) (cost BroadcastCost, err error) {
	cost.Name = s.Name
	pool, err := udppool.NewPool()
	if err != nil {
		return cost, err
	}
	defer pool.Close()
	r, err := open(ctx, Node, s, b.Programs, pool)
	if err != nil {
		return cost, err
	}
	c := &broadcast{room: r, nodes: r.server.(*node).nodes}
	defer func() { err = errors.Join(err, c.close()) }()
	if err := c.start(ctx); err != nil {
		return cost, fmt.Errorf("start the broadcast: %w", err)
	}
	var traffic sync.WaitGroup
	defer traffic.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	pool.Gather(!b.WakeReceivers)
	traffic.Go(func() { r.sendFeedback(ctx) })
	traffic.Go(func() { c.sendFeedback(ctx) })
	traffic.Go(func() { _ = r.generator.run(ctx) }) // a failure shows in what is delivered
	if cost.Few, err = c.measureWith(ctx, fewViewers); err != nil {
		return cost, err
	}
	if cost.Many, err = c.measureWith(ctx, s.Viewers); err != nil {
		return cost, err
	}
	cost.FirstFrameP50, cost.FirstFrameP95 = quantile(c.firstFrames, 0.5), quantile(c.firstFrames, 0.95)
	_, _ = fmt.Fprintf(b.Out, "%-22s %v\n", s.Name, cost)
	return cost, nil
}

// start lets the participants join, and the first of them switch the broadcast on.
func (c *broadcast) start(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	stage := plan{length: time.Second / stageFrameRate, encodings: 1, codec: payloadVP8, packets: []plannedPacket{{size: stageFrameSize, start: true, end: true}}}
	count := func(message []byte) { c.signalling.Add(int64(len(message))) }
	var sender *publisher
	subscribers := make([]*subscriber, len(c.nodes))
	for i, at := range c.nodes {
		client, publisher, e := c.client(i, stage)
		p, err := participant.Join(ctx, participant.Config{
			URL: at.URL, Domain: at.Domain, Room: "load", Name: fmt.Sprintf("p%d", i), Network: client.network, SSRCs: client.ssrcs,
			OnRTP: client.onRTP, OnRTCP: client.onRTCP, OnBridge: count,
			OnRaw: func(sent bool, message []byte) {
				if !sent {
					count(message)
				}
			},
		})
		if err != nil {
			return err
		}
		c.people, subscribers[i] = append(c.people, p), e
		if publisher != nil {
			sender = publisher
		}
	}
	for i, p := range c.people {
		transport, _, err := (&occupant{Participant: p}).ready(ctx)
		if err != nil {
			return err
		}
		if subscribers[i] != nil {
			subscribers[i].to = transport
		}
	}
	sender.to, sender.cameras[0].height, sender.microphone.measured = c.people[0].Transport(), stageHeight, true
	c.generator.add(sender)
	reply, err := c.people[0].Stream().Request(ctx, "broadcast."+c.nodes[0].Domain, "set", `<broadcast xmlns="urn:atoll:broadcast" action="start"/>`)
	if err == nil && reply.Attr("type") != "result" {
		err = fmt.Errorf("the answer is %s", reply.Bytes())
	}
	return err
}

// measureWith lets the audience grow to a size, and measures one window.
func (c *broadcast) measureWith(ctx context.Context, viewers int) (w BroadcastWindow, err error) {
	if err := errors.Join(sleep(ctx, time.Second), c.grow(ctx, viewers)); err != nil {
		return w, err
	}
	if err := sleep(ctx, broadcastSettle); err != nil {
		return w, err
	}
	before, err := c.totals(ctx)
	if err == nil {
		err = sleep(ctx, time.Until(before.at.Add(broadcastWindow)))
	}
	if err != nil {
		return w, err
	}
	after, err := c.totals(ctx)
	if err != nil {
		return w, err
	}
	seconds := after.at.Sub(before.at).Seconds()
	frames, audio := (after.frames-before.frames)/stageFrameRate, (after.audio-before.audio)*audioPeriod.Seconds()
	w = BroadcastWindow{
		Viewers: viewers, Delivered: min(frames, audio) / seconds / float64(viewers),
		Cores: (after.cpu - before.cpu) / seconds, Signalling: (after.signalling - before.signalling) / seconds,
		LinkBytes: (after.linkBytes - before.linkBytes) / seconds, LinkFrames: (after.linkFrames - before.linkFrames) / seconds,
	}
	w.Memory, _, err = memory(c.server)
	return w, err
}

// grow starts viewers at a fixed rate, whether or not the earlier ones are in, and returns the first failure.
func (c *broadcast) grow(ctx context.Context, viewers int) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var joining sync.WaitGroup
	due := time.Now()
	for i := len(c.watching()); i < viewers && sleep(ctx, time.Until(due)) == nil; i++ {
		at := due
		joining.Go(func() {
			if err := c.watch(ctx, c.nodes[i%len(c.nodes)], at); err != nil {
				fail(fmt.Errorf("viewer %d: %w", i, err))
			}
		})
		due = due.Add(arrivalTime / time.Duration(c.scenario.Viewers))
	}
	joining.Wait()
	return context.Cause(ctx)
}

// watch adds one viewer. Its time counts from when it was due, so a generator that lags does not flatter the node.
func (c *broadcast) watch(ctx context.Context, at *load.Node, due time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	p, err := newPlayer(c.pool)
	if err != nil {
		return err
	}
	c.mu.Lock()
	c.players = append(c.players, p)
	c.mu.Unlock()
	if err := p.connect(ctx, at.Site+"/whep/load"); err != nil {
		return err
	}
	shown, err := p.awaitFrame(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.firstFrames = append(c.firstFrames, shown.Sub(due))
	return err
}

func (c *broadcast) watching() []*player {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.players
}

// sendFeedback spreads the viewers' transport-wide feedback and their receiver reports evenly over time.
func (c *broadcast) sendFeedback(ctx context.Context) {
	const step = 10 * time.Millisecond
	const feedbackSteps, reportSteps = int(viewerFeedbackPeriod / step), int(time.Second / step)
	ticker := time.NewTicker(step)
	defer ticker.Stop()
	for n := 0; ctx.Err() == nil; n++ {
		<-ticker.C
		for i, p := range c.watching() {
			if (i+n)%feedbackSteps == 0 {
				p.sendTWCC()
			}
			if (i+n)%reportSteps == 0 {
				p.report()
			}
		}
	}
}

// broadcastTotals are counters since the start, summed over the nodes or the viewers.
type broadcastTotals struct {
	at                                                    time.Time
	cpu, linkBytes, linkFrames, signalling, frames, audio float64
}

func (c *broadcast) totals(ctx context.Context) (broadcastTotals, error) {
	t := broadcastTotals{at: time.Now(), signalling: float64(c.signalling.Load())}
	for _, p := range c.watching() {
		t.frames += float64(p.frames.Load())
		t.audio += float64(p.audio.Load())
	}
	spent, err := cpu(c.server)
	if err != nil {
		return t, err
	}
	for i, n := range c.nodes {
		metrics, err := n.Get(ctx, "/metrics")
		if err != nil {
			return t, err
		}
		t.cpu += spent[i].Seconds()
		t.linkBytes += sumSeries(metrics, "atoll_link_sent_bytes_total") + sumSeries(metrics, "atoll_link_repair_bytes_total")
		t.linkFrames += sumSeries(metrics, "atoll_link_sent_frames_total")
	}
	return t, nil
}

// sumSeries adds up a metric over its labels.
func sumSeries(exposition []byte, name string) (sum float64) {
	for line := range strings.Lines(string(exposition)) {
		if rest, ok := strings.CutPrefix(line, name+"{"); ok {
			_, text, _ := strings.Cut(rest, "} ")
			value, _ := strconv.ParseFloat(strings.TrimSpace(text), 64) // a metric that is not read makes the run inconclusive
			sum += value
		}
	}
	return sum
}

func (c *broadcast) close() error {
	for _, p := range c.people {
		p.Abort()
	}
	for _, p := range c.players {
		p.to.Close(false)
	}
	return c.room.close()
}
