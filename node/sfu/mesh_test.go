package sfu

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/sfu/packet"
)

// mesh simulates one room on several nodes that share a clock.
type mesh struct {
	t     testing.TB
	now   time.Time
	nodes []*simNode
	queue []event
	rnd   *rand.Rand
}

// event is a scheduled action, such as a packet's arrival.
type event struct {
	at time.Time
	do func()
}

// simNode is the room at one node.
type simNode struct {
	*rig
	m          *mesh
	name       string
	remotes    map[byte]*Remote
	upstreams  []*simLink // links over which it subscribes
	subscribed map[room.SourceName][]int
}

// simLink carries one node's subscriptions at another, and the feedback for them.
type simLink struct {
	m          *mesh
	from, to   *simNode
	relay      *Relay
	subscribed map[room.SourceName]bool

	delay, jitter     time.Duration
	loss, duplication float64
	late              float64 // share of packets that the carrier retransmits a round trip later
	cut               bool

	sent, dropped int
	octets        int
	recording     bool // keep packets for the test to inspect
	packets       [][]byte
	classes       map[Class]int
	encodings     [3]int // video packets per encoding
	last          map[room.SourceName][]byte
	nacks, plis   int
}

func newMesh(t testing.TB, names ...string) *mesh {
	m := &mesh{t: t, now: startTime, rnd: rand.New(rand.NewPCG(1, 2))}
	for i, name := range names {
		s := &simNode{rig: newRig(t), m: m, name: name, remotes: map[byte]*Remote{}, subscribed: map[room.SourceName][]int{}}
		n := uint32(1+i) * 10_000_000
		s.room = NewRoom(Config{Rand: func() uint32 { n += 7919; return n }})
		m.nodes = append(m.nodes, s)
	}
	return m
}

// link lets node to subscribe at node from, with a one-way delay of d.
func (m *mesh) link(from, to *simNode, d time.Duration) *simLink {
	c := &simLink{m: m, from: from, to: to, delay: d, subscribed: map[room.SourceName]bool{}, classes: map[Class]int{}, last: map[room.SourceName][]byte{}}
	c.relay = from.room.JoinRelay(m.now, to.name, c)
	c.relay.SetRTT(2 * d)
	return c
}

// addRemote adds p, a client of another node, to s.
func (s *simNode) addRemote(p *client, encodings int) *Remote {
	r := s.room.JoinRemote(s.now, p.id, s)
	s.remotes[p.n] = r
	s.apply(s.room.SetSources(s.now, p.id, p.sources(encodings)))
	return r
}

// Feedback implements Upstream. It uses the first upstream link.
func (s *simNode) Feedback(source room.SourceName, encoding int, compound []byte) {
	if len(s.upstreams) > 0 {
		s.upstreams[0].sendFeedback(source, encoding, slices.Clone(compound))
	}
}

func (c *simLink) sendFeedback(source room.SourceName, encoding int, b []byte) {
	ps, err := rtcp.Unmarshal(b)
	if err != nil {
		c.m.t.Fatal(err)
	}
	for _, p := range ps {
		switch p.(type) {
		case *rtcp.TransportLayerNack:
			c.nacks++
		case *rtcp.PictureLossIndication:
			c.plis++
		}
	}
	if c.cut || c.m.rnd.Float64() < c.loss {
		return
	}
	c.m.after(c.delay, func() { c.relay.Feedback(source, encoding, b, c.m.now) })
}

// Send implements RelayEgress.
func (c *simLink) Send(source room.SourceName, encoding int, class Class, b []byte) {
	b = slices.Clone(b)
	report := packet.TypeSR <= b[1] && b[1] <= packet.TypePayload
	c.sent++
	c.octets += len(b)
	c.classes[class]++
	if c.recording && !report {
		c.packets = append(c.packets, b)
	}
	if !report && source.Kind() == room.Video {
		c.encodings[encoding]++
	}
	if !report {
		c.last[source] = b
	}
	copies := 1
	if c.m.rnd.Float64() < c.duplication {
		copies = 2
	}
	for range copies {
		if c.cut || c.m.rnd.Float64() < c.loss {
			c.dropped++
			continue
		}
		d := c.delay
		if c.late > 0 && c.m.rnd.Float64() < c.late {
			d += 2*c.delay + 10*time.Millisecond
		}
		if c.jitter > 0 {
			d += time.Duration(c.m.rnd.Int64N(int64(c.jitter)))
		}
		c.m.after(d, func() {
			for _, r := range c.to.remotes {
				if r.ID() != source.Endpoint() {
					continue
				}
				if report {
					r.RTCP(source, encoding, slices.Clone(b), c.m.now)
				} else {
					r.RTP("upstream", source, encoding, slices.Clone(b), c.m.now)
				}
			}
		})
	}
}

// after schedules f to run after d.
func (m *mesh) after(d time.Duration, f func()) {
	at := m.now.Add(d)
	i, _ := slices.BinarySearchFunc(m.queue, at, func(e event, at time.Time) int {
		if e.at.After(at) {
			return 1
		}
		return -1 // simultaneous events keep their order
	})
	m.queue = slices.Insert(m.queue, i, event{at, f})
}

// wait advances time and ticks everything every 20 ms.
func (m *mesh) wait(d time.Duration) {
	for end := m.now.Add(d); m.now.Before(end); {
		next := m.now.Truncate(20 * time.Millisecond).Add(20 * time.Millisecond)
		tick := !next.After(end)
		m.runUntil(minTime(next, end))
		if tick {
			m.tick()
		}
	}
}

func minTime(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

func (m *mesh) runUntil(at time.Time) {
	for len(m.queue) > 0 && !m.queue[0].at.After(at) {
		e := m.queue[0]
		m.queue = m.queue[1:]
		m.setTime(e.at)
		e.do()
		m.applySubscriptions()
	}
	m.setTime(at)
	m.applySubscriptions()
}

func (m *mesh) setTime(now time.Time) {
	m.now = now
	for _, s := range m.nodes {
		s.now = now
	}
}

func (m *mesh) tick() {
	for _, s := range m.nodes {
		for _, n := range s.clientNumbers() {
			s.clients[n].Participant.Tick(m.now)
		}
		for n := range byte(255) {
			if r := s.remotes[n]; r != nil {
				r.Tick(m.now)
			}
		}
		s.apply(s.room.Tick(m.now))
	}
	m.applySubscriptions()
}

// applySubscriptions turns the nodes' UpstreamSubscription effects into subscriptions.
func (m *mesh) applySubscriptions() {
	for _, s := range m.nodes {
		if s.observe != nil {
			continue
		}
		fx := s.effects()
		for _, e := range fx {
			if e, ok := e.(UpstreamSubscription); ok {
				s.subscribe(e.Source, e.Heights)
			}
		}
	}
}

func (s *simNode) subscribe(name room.SourceName, heights []int) {
	for _, r := range s.remotes {
		if r.ID() == name.Endpoint() {
			s.subscribed[name] = heights
			for _, c := range s.upstreams {
				c.subscribe(name, heights)
			}
		}
	}
}

func (c *simLink) subscribe(name room.SourceName, heights []int) {
	c.subscribed[name] = len(heights) > 0
	c.m.after(c.delay, func() {
		c.from.apply(c.from.room.Subscribe(c.m.now, c.to.name, name, heights))
	})
}

// use adds c to its node's upstream links, as the one that carries feedback.
func (c *simLink) use() {
	c.to.upstreams = slices.Insert(c.to.upstreams, 0, c)
	for _, r := range c.to.remotes {
		r.SetRTT(2 * c.delay)
	}
	for name, h := range c.to.subscribed {
		c.subscribe(name, h)
	}
}

// stopUsing removes c from its node's upstream links.
func (c *simLink) stopUsing() {
	c.to.upstreams = slices.DeleteFunc(c.to.upstreams, func(o *simLink) bool { return o == c })
	for name := range c.to.subscribed {
		c.subscribe(name, nil)
	}
}

// twoNodes sets up a sender with the given number of encodings at one node, and receivers at another.
func twoNodes(t testing.TB, encodings, receivers int) (m *mesh, a *client, c *simLink, bs []*client) {
	m = newMesh(t, "origin", "leaf")
	a = m.nodes[0].join(1, encodings)
	c = m.link(m.nodes[0], m.nodes[1], 40*time.Millisecond)
	m.nodes[1].addRemote(a, encodings)
	c.use()
	for i := range receivers {
		bs = append(bs, m.nodes[1].join(byte(10+i), 1))
	}
	m.wait(100 * time.Millisecond)
	return m, a, c, bs
}

// play sends the given layers for d, one frame every 40 ms with keyframes on request, and an audio packet every 20 ms.
func (m *mesh) play(a *client, d time.Duration, layers ...int) {
	for end := m.now.Add(d); m.now.Before(end); {
		asked := a.egress.takePLIs(m.t)
		for _, l := range layers {
			a.sendFrames(slices.Contains(asked, cameraSSRC(l)), l)
		}
		for range 2 {
			a.sendAudio(100)
			m.wait(20 * time.Millisecond)
		}
	}
}

// fataler is a test or one run of a property.
type fataler interface {
	Helper()
	Fatalf(format string, args ...any)
}

// checkReceived checks the packets received on an SSRC: sequence numbers are unique, timestamps never go backwards, the
// encoding changes only at the start of a keyframe, and at most holes packets are missing. It returns the packets in
// order.
func checkReceived(t fataler, got []receivedPacket, ssrc uint32, holes int) []receivedPacket {
	t.Helper()
	got = withSSRC(got, ssrc)
	if len(got) == 0 {
		t.Fatalf("no packets on SSRC %d", ssrc)
	}
	slices.SortStableFunc(got, func(x, y receivedPacket) int { return int(int16(x.SequenceNumber - y.SequenceNumber)) })
	missing := 0
	for i := 1; i < len(got); i++ {
		x, y := got[i-1], got[i]
		step := y.SequenceNumber - x.SequenceNumber
		if step == 0 {
			t.Fatalf("sequence number %d twice", x.SequenceNumber)
		}
		missing += int(step) - 1
		if int32(y.Timestamp-x.Timestamp) < 0 {
			t.Fatalf("timestamp goes back at %d", y.SequenceNumber)
		}
		if x.codec == VP8 && x.layer != y.layer && (step != 1 || y.vp8.S != 1 || y.vp8.Payload[0]&1 != 0) {
			t.Fatalf("from encoding %d to %d with a step of %d, start %d", x.layer, y.layer, step, y.vp8.S)
		}
	}
	if missing > holes {
		t.Fatalf("%d packets of %d missing, at most %d expected", missing, len(got), holes)
	}
	return got
}

// checkNoRelayExtension checks that the relay header extension did not reach a client.
func checkNoRelayExtension(t fataler, got []receivedPacket) {
	t.Helper()
	for _, m := range got {
		if m.GetExtension(packet.RelayExtensionID) != nil {
			t.Fatalf("a client got the relay header extension %x", m.GetExtension(packet.RelayExtensionID))
		}
	}
}

// unmarshal parses an RTP packet.
func unmarshal(t testing.TB, b []byte) *rtp.Packet {
	t.Helper()
	var p rtp.Packet
	if err := p.Unmarshal(b); err != nil {
		t.Fatalf("%x: %v", b, err)
	}
	return &p
}
