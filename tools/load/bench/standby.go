package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

// standbyScenario is one large room on three nodes, in which everybody receives the senders' audio and one small video.
func standbyScenario() Scenario {
	return Scenario{Name: "standby-450", Senders: 10, Receivers: 440, Encodings: 1, Trace: Equal, Nodes: 3, Standby: true}
}

// The media of the standby scenario is sparse, at most 42 packets a second for each receiver. That fits on a small machine, and it
// makes the limit harder to meet, because forwarding adds little to the total.
const (
	sparseFramePeriod = 125 * time.Millisecond
	sparseAudioPeriod = 300 * time.Millisecond
	sparseFrameSize   = 900

	pingPeriod     = 10 * time.Second // as in Jitsi's client
	standbySettle  = 12 * time.Second
	standbyProfile = 30 * time.Second
)

// standbyCode names the functions that take, send and keep standby records.
var standbyCode = []string{"/node/conference.(*standby).", "/node/handover/resume.", "/cascade/standby."}

// StandbyCost is what the nodes of a cluster together spend on standby records, according to their CPU profiles.
type StandbyCost struct {
	Scenario
	Samples        uint64  `json:"samples"`
	StandbySamples uint64  `json:"standby_samples"`
	Cores          float64 `json:"cores_per_node"`
	Records        int     `json:"records"` // that the nodes keep at the end
	PacketRate     float64 `json:"packets_per_second_and_receiver"`
}

// Share returns the part of the nodes' CPU time that goes to standby records.
func (c StandbyCost) Share() float64 { return float64(c.StandbySamples) / float64(max(1, c.Samples)) }

func (c StandbyCost) verdict() Verdict {
	v := Verdict{Name: c.Name}
	switch {
	case c.Records != c.people():
		v.inconclusive("the nodes keep %d records of %d participants", c.Records, c.people())
	case c.StandbySamples == 0:
		v.inconclusive("none of %d samples is in the standby code", c.Samples)
	default:
		v.atMost("% of the CPU time for standby records", 100*c.Share(), 6.5, 5) // some 70 samples: the standard deviation is 0.5
	}
	return v
}

// measureStandby plays a scenario with [Scenario.Standby].
func (b Bench) measureStandby(ctx context.Context, s Scenario) (cost StandbyCost, err error) {
	program, err := os.ReadFile(b.Node)
	if err != nil {
		return cost, err
	}
	for _, name := range standbyCode {
		if !bytes.Contains(program, []byte(name)) { // a rename would hide its samples
			return cost, fmt.Errorf("%s has no function %s*; update standbyCode", b.Node, name)
		}
	}
	pool, err := udppool.NewPool()
	if err != nil {
		return cost, err
	}
	defer pool.Close()
	r, err := open(ctx, Node, s, b.Programs, pool)
	if err != nil {
		return cost, err
	}
	a := &audience{room: r, nodes: r.server.(*node).nodes}
	defer func() {
		for _, p := range a.people {
			p.Abort() // leaving one by one would take as long as joining
		}
		err = errors.Join(err, r.close())
	}()
	for i := range s.people() {
		if err := a.join(ctx, i); err != nil {
			return cost, fmt.Errorf("client %d: %w", i, err)
		}
	}
	var traffic sync.WaitGroup
	defer traffic.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	pool.Gather(true)
	traffic.Go(func() { r.sendFeedback(ctx) })
	traffic.Go(func() { a.ping(ctx) })
	for i, f := range a.senders {
		traffic.Go(func() { f.sendSparsely(ctx, time.Duration(i)*sparseAudioPeriod/time.Duration(s.Senders)) })
	}
	if err := sleep(ctx, standbySettle); err != nil {
		return cost, err
	}
	if cost, err = a.profile(ctx); err != nil {
		return cost, err
	}
	_, _ = fmt.Fprintf(b.Out, "%-22s standby records take %.1f %% of the CPU time (%d of %d samples); %.1f %% of a core per node, %.0f packets/s per receiver\n",
		s.Name, 100*cost.Share(), cost.StandbySamples, cost.Samples, 100*cost.Cores, cost.PacketRate)
	return cost, nil
}

// audience is the people of the standby scenario, spread evenly over the nodes.
type audience struct {
	*room
	nodes   []*load.Node
	people  []*participant.Participant
	opened  []chan struct{} // closed when the bridge channel is open
	senders []*publisher
}

func (a *audience) join(ctx context.Context, i int) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	c, sender, _ := a.client(i, equalPlan(1))
	at, opened := a.nodes[i%len(a.nodes)], make(chan struct{})
	p, err := participant.Join(ctx, participant.Config{
		URL: at.URL, Domain: at.Domain, Room: "load", Name: fmt.Sprintf("p%d", i), Network: c.network, SSRCs: c.ssrcs,
		OnRTP: c.onRTP, OnRTCP: c.onRTCP, OnChannel: sync.OnceFunc(func() { close(opened) }),
	})
	if err != nil {
		return err
	}
	a.people, a.opened = append(a.people, p), append(a.opened, opened)
	if sender != nil {
		a.senders = append(a.senders, sender)
	}
	if i == 1 { // nobody has media before there are two
		err = a.connect(ctx, 0)
	}
	if i > 0 && err == nil {
		err = a.connect(ctx, i)
	}
	return err
}

// connect waits for a participant's media and bridge channel, and asks for one small video.
func (a *audience) connect(ctx context.Context, i int) error {
	p := a.people[i]
	transport, _, err := (&occupant{Participant: p}).ready(ctx)
	if err != nil {
		return err
	}
	a.subscribers[i].to = transport
	if i < len(a.senders) {
		a.senders[i].to = transport
	}
	select {
	case <-a.opened[i]:
	case <-ctx.Done():
		return fmt.Errorf("wait for the bridge channel: %w", ctx.Err())
	}
	return p.Bridge(map[string]any{
		"colibriClass": "ReceiverVideoConstraints", "lastN": 1, "defaultConstraints": map[string]any{"maxHeight": 180},
	})
}

// ping has everybody ping in turn. Each ping changes the stanza counters in its sender's record.
func (a *audience) ping(ctx context.Context) {
	for i := 0; sleep(ctx, pingPeriod/time.Duration(len(a.people))) == nil; i++ {
		stream := a.people[i%len(a.people)].Stream()
		stream.Send(`<iq id="` + stream.NewID() + `" to="` + a.nodes[0].Domain + `" type="get" xmlns="jabber:client"><ping xmlns="urn:xmpp:ping"/></iq>`)
	}
}

// sendSparsely sends until ctx ends or a send fails, which shows in the receivers' packet rate.
func (f *publisher) sendSparsely(ctx context.Context, delay time.Duration) {
	if sleep(ctx, delay) != nil {
		return
	}
	frames, audio := time.NewTicker(sparseFramePeriod), time.NewTicker(sparseAudioPeriod)
	defer frames.Stop()
	defer audio.Stop()
	f.cameras[0].height = 180
	for start := time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case now := <-audio.C:
			f.buf = f.microphone.packet(f.buf[:0], f.transport, now)
		case now := <-frames.C:
			f.mu.Lock()
			frame := plannedPacket{size: sparseFrameSize, start: true, end: true, key: f.keyframeWanted}
			f.keyframeWanted = false
			f.mu.Unlock()
			f.buf = f.cameras[0].packet(f.buf[:0], frame, f.transport, now.Sub(start), now)
		}
		if f.write() != nil {
			return
		}
	}
}

// profile takes a CPU profile of all nodes at once.
func (a *audience) profile(ctx context.Context) (StandbyCost, error) {
	cost := StandbyCost{Scenario: a.scenario}
	before, err := cpu(a.server)
	if err != nil {
		return cost, err
	}
	start, received := time.Now(), a.received()
	profiles, errs := make([][]byte, len(a.nodes)), make([]error, len(a.nodes))
	var profiling sync.WaitGroup
	for i, n := range a.nodes {
		profiling.Go(func() {
			profiles[i], errs[i] = n.Get(ctx, fmt.Sprintf("/debug/pprof/profile?seconds=%.0f", standbyProfile.Seconds()))
		})
	}
	profiling.Wait()
	after, err := cpu(a.server)
	if err := errors.Join(append(errs, err)...); err != nil {
		return cost, err
	}
	elapsed := time.Since(start).Seconds()
	cost.PacketRate = float64(a.received()-received) / elapsed / float64(len(a.subscribers))
	for i, n := range a.nodes {
		matched, total, err := countSamples(profiles[i], isStandbyCode)
		if err != nil {
			return cost, err
		}
		metrics, err := n.Get(ctx, "/metrics")
		if err != nil {
			return cost, err
		}
		records, err := load.Metric(metrics, "atoll_resume_records")
		if err != nil {
			return cost, err
		}
		cost.StandbySamples += matched
		cost.Samples += total
		cost.Records += int(records)
		cost.Cores += (after[i] - before[i]).Seconds() / elapsed / float64(len(a.nodes))
	}
	return cost, nil
}

func (r *room) received() (packets int64) {
	for _, e := range r.subscribers {
		packets += int64(e.Tally().Packets)
	}
	return packets
}

func isStandbyCode(function string) bool {
	return slices.ContainsFunc(standbyCode, func(part string) bool { return strings.Contains(function, part) })
}
