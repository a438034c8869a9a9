package bench

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// As the page does, a client gives up an attempt to resume after 4 s, and the session after a minute.
const (
	resumeAttempt = 4 * time.Second
	resumeFor     = time.Minute
)

// A profile samples at the kernel's ticks, so it would always find the same publishers at work if their times had a common period.
const (
	phaseStep       = 61803 * time.Microsecond
	thinFramePeriod = 97300 * time.Microsecond
)

// testbed is a cluster with the sockets of its clients, for the scenarios that have several meetings or a node in trouble.
type testbed struct {
	*node
	pool   *udppool.Pool
	groups []*group
}

func startTestbed(ctx context.Context, binary string, nodes int, flags ...string) (*testbed, error) {
	c, err := load.StartCluster(ctx, binary, nodes, flags...)
	if err != nil {
		return nil, err
	}
	pool, err := udppool.NewPool()
	if err != nil {
		return nil, errors.Join(err, c.Stop())
	}
	// With a processor to spare, the kernel wakes the goroutine that enforces a quota in time, however busy the clients are.
	runtime.GOMAXPROCS(runtime.NumCPU() + nodes + 1)
	return &testbed{node: &node{nodes: c.Nodes, end: c.Stop}, pool: pool}, nil
}

// close stops everything, and adds the nodes' output to the error that err points to.
func (t *testbed) close(err *error) {
	if *err != nil {
		*err = fmt.Errorf("%w\nthe nodes said:\n%s", *err, t.log())
	}
	for _, g := range t.groups {
		g.abort()
	}
	for _, n := range t.nodes {
		n.Kill() // leaving one by one would take as long as joining
	}
	*err = errors.Join(*err, t.stop())
	t.pool.Close()
	runtime.SetDefaultGOMAXPROCS()
}

// metric returns a node's metric.
func metric(ctx context.Context, n *load.Node, name string) (float64, error) {
	raw, err := n.Get(ctx, "/metrics")
	if err != nil {
		return 0, err
	}
	return load.Metric(raw, name)
}

// roomShape describes one room of a group.
type roomShape struct {
	size     int
	cameras  int // the first so many have one
	speakers int // the first so many speak
	// silent says that the others send a muted microphone, and not nothing.
	silent bool
	plan   plan
	lastN  int // 0 for all
}

// group is meetings that begin, send and end together.
type group struct {
	room
	people []*participant.Participant
	lost   atomic.Int64 // sessions that could not be resumed

	stopTraffic func()
	stopResumes func()
}

// join fills n meetings. Speakers and cameras join at one node, and everybody else at another, which may be the same.
func (t *testbed) join(ctx context.Context, n int, m roomShape, senders, others *load.Node) (*group, error) {
	g := &group{room: room{kind: Node, server: t.node, pool: t.pool, generator: new(generator)}, stopTraffic: func() {}, stopResumes: func() {}}
	t.groups = append(t.groups, g)
	t.pool.Gather(false)
	for i := range n {
		name := fmt.Sprintf("load-%d-%d", len(t.groups), i)
		var waiting []func() error
		for k := range m.size {
			at := others
			if k < max(m.cameras, m.speakers) {
				at = senders
			}
			connect, err := g.enter(ctx, at, name, m, k)
			if waiting = append(waiting, connect); err == nil && k > 0 { // nobody has media before there are two
				for _, f := range waiting {
					err = errors.Join(err, f())
				}
				waiting = nil
			}
			if err != nil {
				return nil, fmt.Errorf("client %d of %s: %w", k, name, err)
			}
		}
	}
	for i, f := range g.generator.publishers {
		f.spread(i, len(g.generator.publishers))
	}
	return g, nil
}

// enter joins the k-th client of a meeting. connect waits for its media.
func (g *group) enter(ctx context.Context, at *load.Node, name string, m roomShape, k int) (connect func() error, err error) {
	g.scenario = Scenario{Senders: max(m.cameras, m.speakers), Receivers: m.size - max(m.cameras, m.speakers)}
	if m.silent {
		g.scenario = Scenario{Senders: m.size}
	}
	p := m.plan
	if k >= m.cameras {
		p = plan{}
	}
	c, sender, receiver := g.client(k, p)
	opened := make(chan struct{})
	cfg := participant.Config{
		URL: at.URL, Domain: at.Domain, Room: name, Name: fmt.Sprintf("p%d", k), Network: c.network, SSRCs: c.ssrcs,
		OnRTP: c.onRTP, OnRTCP: c.onRTCP, OnChannel: sync.OnceFunc(func() { close(opened) }), IgnoreStaleAcks: true,
	}
	joinCtx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	person, err := participant.Join(joinCtx, cfg)
	if err != nil {
		return nil, err
	}
	g.people = append(g.people, person)
	return func() error {
		ctx, cancel := context.WithTimeout(ctx, joinTimeout)
		defer cancel()
		transport, _, err := (&occupant{person, at}).ready(ctx)
		if err != nil {
			return err
		}
		if receiver != nil {
			receiver.to = transport
		}
		if sender != nil {
			sender.to = lenientWriter{person}
			if sender.microphone.muted = k >= m.speakers; sender.microphone.muted {
				sender.listeners = 0
			}
			g.generator.add(sender)
		}
		select {
		case <-opened:
		case <-ctx.Done():
			return fmt.Errorf("wait for the bridge channel: %w", ctx.Err())
		}
		lastN := -1
		if m.lastN > 0 {
			lastN = m.lastN
		}
		return person.Bridge(map[string]any{"colibriClass": "ReceiverVideoConstraints", "lastN": lastN, "defaultConstraints": map[string]any{"maxHeight": 720}})
	}, nil
}

// lenientWriter sends on a participant's current transport. What cannot be sent during a move shows as loss.
type lenientWriter struct{ p *participant.Participant }

func (w lenientWriter) WriteRTP(packet []byte) error {
	if t := w.p.Transport(); t != nil {
		_ = t.WriteRTP(packet)
	}
	return nil
}

// play sends media and feedback until stopTraffic.
func (g *group) play(ctx context.Context) {
	g.pool.Gather(true)
	g.stopTraffic = background(ctx, g.sendFeedback, func(ctx context.Context) { _ = g.generator.run(ctx) }) // its writers never fail
}

// resumeAt makes every client whose socket breaks resume at a node.
func (g *group) resumeAt(ctx context.Context, at *load.Node) {
	var all []func(context.Context)
	for _, p := range g.people {
		all = append(all, func(ctx context.Context) {
			for {
				select {
				case <-ctx.Done():
					return
				case <-p.Stream().Failed():
				}
				if !resume(ctx, p, at.URL) {
					g.lost.Add(1)
					return
				}
			}
		})
	}
	g.stopResumes = background(ctx, all...)
}

func resume(ctx context.Context, p *participant.Participant, url string) bool {
	for deadline := time.Now().Add(resumeFor); time.Now().Before(deadline) && sleep(ctx, 100*time.Millisecond) == nil; {
		p.Stream().Cut()
		attempt, cancel := context.WithTimeout(ctx, resumeAttempt)
		err := p.Stream().Resume(attempt, url)
		cancel()
		if err == nil || errors.Is(err, participant.ErrDenied) {
			return err == nil
		}
	}
	return ctx.Err() != nil
}

// leave ends the meetings.
func (g *group) leave() {
	g.stopResumes()
	g.stopTraffic()
	var leaving sync.WaitGroup
	for _, p := range g.people {
		leaving.Go(p.Leave)
	}
	leaving.Wait()
	g.people = nil
}

func (g *group) abort() {
	g.stopResumes()
	g.stopTraffic()
	for _, p := range g.people {
		p.Abort()
	}
}

// background runs functions until stop, which waits for them.
func background(ctx context.Context, all ...func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	for _, f := range all {
		running.Go(func() { f(ctx) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// thinPlan returns a camera of 10 frames a second with two packets each, of which two cores carry many.
func thinPlan() plan {
	const frames = 30
	p := plan{length: frames * thinFramePeriod, encodings: 1, codec: payloadVP8}
	for f := range frames {
		for i := range 2 {
			p.packets = append(p.packets, plannedPacket{at: time.Duration(f) * thinFramePeriod, size: equalSize, start: i == 0, end: i == 1, key: f == 0})
		}
	}
	return p
}
