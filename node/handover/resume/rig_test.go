package resume

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/cascade/standby"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/policy/binding"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

const delay = 20 * time.Millisecond // one way

// cluster is a set of nodes whose frames are encoded, delayed and delivered in order.
type cluster struct {
	t        *testing.T
	mu       sync.Mutex
	nodes    []*node
	inFlight sync.WaitGroup // frames in flight
	// sent counts frames by type; lose selects the frames to drop.
	sent map[string]int
	lose func(wire.Frame) bool
	rate int // of each link and direction, in bytes per second; 0 is unlimited

	livenessChanged chan struct{}

	policy atomic.Pointer[binding.Policy]
}

type node struct {
	c            *cluster
	name         identity.Name
	service      *Service
	streams      *stream.Server
	channels     *bridge.Server
	inbox        chan func()
	dead         bool
	vanished     bool      // dead, but not detected yet
	silent       bool      // it misses its heartbeats, but its links stay
	since        time.Time // of the last change of dead or silent
	started      uint64
	version      uint16 // 0 for the newest
	region       string
	distance     time.Duration // added to the round trips that are reported, not to the delay
	load         uint8
	unlinked     bool
	drains       bool
	state        member.State
	transport    fakeTransport // of all its participants
	paths        fakePaths
	restoreDelay time.Duration
	idle         bool              // its rooms do not change
	snapshots    int               // participants snapshotted
	occupants    []room.EndpointID // that the records list
	rooms        map[string]string // full JID to room
	serving      map[string]identity.Name
	recorder     *channelRecorder
	transfers    int
	restored     []*session.Participant
	queues       map[identity.Name]*sendQueue
}

// sendQueue holds the bytes of a frame until the peer has it.
type sendQueue struct {
	bytes, peak int
	emptyAt     time.Time
}

// queue must be called with the cluster's lock held.
func (n *node) queue(peer identity.Name) *sendQueue {
	if n.queues == nil {
		n.queues = make(map[identity.Name]*sendQueue)
	}
	if n.queues[peer] == nil {
		n.queues[peer] = new(sendQueue)
	}
	return n.queues[peer]
}

// addBacklog stands for the frames of rooms.
func (n *node) addBacklog(peer *node, bytes int) {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	n.queue(peer.name).bytes += bytes
}

// Backlog implements Mesh.
func (n *node) Backlog(peer identity.Name) int {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	return n.queue(peer).bytes
}

// inCluster runs a test with nodes in virtual time.
func inCluster(t *testing.T, n int, test func(t *testing.T, c *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, sent: make(map[string]int), livenessChanged: make(chan struct{})}
		for i := range n {
			c.start(identity.Name(strings.Repeat(string(rune('a'+i)), 10)))
		}
		defer func() {
			for _, n := range c.nodes {
				n.service.Close()
				n.streams.Close()
				n.channels.Close()
			}
			for _, n := range c.nodes {
				n.kill()
			}
			for _, n := range c.nodes {
				close(n.inbox)
			}
			c.inFlight.Wait()
		}()
		test(t, c)
	})
}

func (c *cluster) start(name identity.Name) *node {
	n := &node{c: c, name: name, inbox: make(chan func(), 10_000), rooms: make(map[string]string), serving: make(map[string]identity.Name), recorder: &channelRecorder{}}
	n.streams = stream.NewServer(stream.Config{Domain: "localhost", Node: string(name), Handler: nopHandler{}})
	n.channels = bridge.NewServer(bridge.Config{Version: string(name), Lookup: func(_, endpoint, password string) (bridge.Handler, bool) {
		return n.recorder, endpoint == n.recorder.endpoint && password == "secret"
	}})
	n.service = New(Config{
		Self: name, Standby: true, Mesh: n, Streams: n.streams, Rooms: n, Channels: n.channels, Mover: n, WarmPaths: &n.paths,
		Log: slog.New(slog.DiscardHandler), Order: directory.Rank,
	})
	c.inFlight.Go(func() {
		for f := range n.inbox {
			f()
		}
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes = append(c.nodes, n)
	n.started = uint64(len(c.nodes))
	n.noteLiveness()
	return n
}

func (c *cluster) node(name identity.Name) *node {
	for _, n := range c.nodes {
		if n.name == name {
			return n
		}
	}
	return nil
}

// kill stops a node without notice.
func (n *node) kill() {
	n.c.mu.Lock()
	if !n.dead {
		n.dead = true
		n.noteLiveness()
	}
	n.c.mu.Unlock()
}

func (n *node) setSilent(silent bool) {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	n.silent = silent
	n.noteLiveness()
}

// noteLiveness must be called with the cluster's lock held.
func (n *node) noteLiveness() {
	n.since = time.Now()
	close(n.c.livenessChanged)
	n.c.livenessChanged = make(chan struct{})
}

// StandbyMembers implements Mesh.
func (n *node) StandbyMembers() (all []standby.Member, changed <-chan struct{}) {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	for _, one := range n.c.nodes {
		if one.name != "" {
			all = append(all, standby.Member{
				Name: one.name, Region: one.region, Load: one.load, Draining: one.drains,
				RTT: 2*delay + one.distance, Alive: n.hears(one), Since: time.Since(one.since), Started: one.started,
				Version: cmp.Or(one.version, wire.Version),
			})
		}
	}
	return all, n.c.livenessChanged
}

// Members implements Mesh.
func (n *node) Members() (all []member.Member) {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	for _, one := range n.c.nodes {
		all = append(all, member.Member{Name: one.name, State: one.state})
	}
	return all
}

func (n *node) hears(peer *node) bool { return !peer.dead && (peer == n || !peer.silent) }

// restart starts a dead node again, with no state.
func (c *cluster) restart(dead *node) *node {
	c.mu.Lock()
	name := dead.name
	dead.name = "" // lookups no longer find the old instance
	c.mu.Unlock()
	return c.start(name)
}

// Policy implements Mesh.
func (n *node) Policy() *binding.Policy { return n.c.policy.Load() }

// RoomOf implements Rooms: a conference has the name of its room.
func (*node) RoomOf(conference, _, _ string) string { return conference }

// SendDirect implements Mesh.
func (n *node) SendDirect(to identity.Name, f wire.Frame) bool {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	n.c.sent[strings.TrimPrefix(fmt.Sprintf("%T", f), "wire.")]++
	peer := n.c.node(to)
	if peer == nil || peer.dead || peer.unlinked || n.dead || to == n.name {
		return false
	}
	if peer.vanished || n.c.lose != nil && n.c.lose(f) {
		return true
	}
	b := wire.Append(nil, f, wire.Version)
	if len(b) == 0 {
		n.c.t.Errorf("%T cannot be sent: %v", f, wire.Valid(f))
		return false
	}
	q := n.queue(to)
	q.bytes += len(b)
	q.peak = max(q.peak, q.bytes)
	if now := time.Now(); q.emptyAt.Before(now) {
		q.emptyAt = now
	}
	if n.c.rate > 0 {
		q.emptyAt = q.emptyAt.Add(time.Duration(len(b)) * time.Second / time.Duration(n.c.rate))
	}
	from, at := n.name, q.emptyAt.Add(delay)
	peer.inbox <- func() {
		time.Sleep(time.Until(at))
		n.c.mu.Lock()
		dead := peer.dead
		q.bytes -= len(b)
		n.c.mu.Unlock()
		got, err := wire.Parse(b, wire.Version)
		if err != nil {
			n.c.t.Error(err)
		} else if !dead {
			peer.service.Session(from, got)
		}
	}
	return true
}

func (n *node) Send(to identity.Name, f wire.Frame) bool { return n.SendDirect(to, f) }

func (n *node) Linked(peer identity.Name) bool {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	p := n.c.node(peer)
	return p != nil && n.hears(p) && !p.unlinked
}

// detectionDelay is how long it takes to detect that a vanished node is dead, once it is probed.
const detectionDelay = 200 * time.Millisecond

func (n *node) Suspect(peer identity.Name) {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	if p := n.c.node(peer); p != nil && p.vanished {
		n.c.inFlight.Go(func() {
			time.Sleep(detectionDelay)
			p.kill()
		})
	}
}

// Snapshot implements Rooms.
func (n *node) Snapshot(every bool, also []string, each session.RecordFunc) {
	n.c.mu.Lock()
	if n.dead {
		n.c.mu.Unlock()
		return
	}
	var all []*session.Participant
	others := slices.Clone(n.occupants)
	for jid, in := range n.rooms {
		if n.idle && !every && !slices.Contains(also, jid) {
			continue
		}
		n.snapshots++
		if s := n.streams.Session(jid); s != nil {
			if v, ok := s.Snapshot(); ok {
				all = append(all, &session.Participant{Room: in, Endpoint: s.Endpoint(), Epoch: 1, Stream: v, Occupancy: session.Occupancy{Others: others}, Media: session.Media{
					LocalKey: []byte("key"), Sent: []session.SentRTP{{SSRC: 1, Index: 2 + n.transport.sent.Load(), Window: [8]uint64{3}}},
				}})
			}
		}
	}
	n.c.mu.Unlock()
	for _, p := range all {
		each(p, &n.transport)
	}
}

func (*node) StandBy(string, room.EndpointID, bool) {}

func (*node) Recovering() <-chan struct{} { return nil }

func (n *node) RoomsOf(jid string) []string {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	if r := n.rooms[jid]; r != "" {
		return []string{r}
	}
	return nil
}

func (n *node) Serving(_, endpoint string) (identity.Name, bool) {
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	at, ok := n.serving[endpoint]
	return at, ok
}

// Transfer implements Mover: the participant arrives after a round trip, or stays if no client waits for it.
func (n *node) Transfer(ctx context.Context, in string, id room.EndpointID, to identity.Name) error {
	n.c.mu.Lock()
	peer := n.c.node(to)
	var jid string
	for j := range n.rooms {
		if strings.HasPrefix(j, string(id)) {
			jid = j
		}
	}
	delete(n.rooms, jid)
	n.transfers++
	n.c.mu.Unlock()
	s := n.streams.Session(jid)
	if s == nil {
		return errors.New("the session is gone")
	}
	value := s.Export()
	time.Sleep(delay)
	accepted := peer.service.AcceptTransfer(value.ResumeToken)
	time.Sleep(delay)
	if !accepted {
		return errors.Join(errors.New("the other node did not take the participant"), n.Restore(ctx, &session.Participant{Room: in, Endpoint: id, Stream: value}, false))
	}
	return peer.Restore(ctx, &session.Participant{Room: in, Endpoint: id, Stream: value}, false)
}

func (n *node) Restore(ctx context.Context, p *session.Participant, dead bool) error {
	if n.restoreDelay > 0 {
		select {
		case <-time.After(n.restoreDelay):
		case <-ctx.Done():
			return errors.New("the room does not answer")
		}
	}
	s, err := n.streams.Arrive(p.Stream, dead)
	if err != nil {
		return err
	}
	defer s.Settle()
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	n.rooms[s.JID()] = p.Room
	copied := *p
	n.restored = append(n.restored, &copied)
	return nil
}

// session creates a client session at the node and returns its JID and token.
func (n *node) session(i int, in string) (jid, token string) {
	jid = fmt.Sprintf("%08x-0000@localhost/r", i)
	token = fmt.Sprintf("%s-%016d%032d", n.name, i, i)
	if _, err := n.streams.Import(session.Stream{JID: jid, ResumeToken: token}); err != nil {
		n.c.t.Fatal(err)
	}
	n.c.mu.Lock()
	defer n.c.mu.Unlock()
	if in != "" {
		n.rooms[jid] = in
	}
	return jid, token
}

// fetch brings a session to the node, as a resuming client would.
func (n *node) fetch(token string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	return n.service.Fetch(ctx, token)
}

// has returns the nodes that have a session.
func (c *cluster) has(jid string) []identity.Name {
	var all []identity.Name
	for _, n := range c.nodes {
		if n.streams.Session(jid) != nil && !n.dead {
			all = append(all, n.name)
		}
	}
	slices.Sort(all)
	return all
}

func wait(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// nopHandler ignores all stream events.
type nopHandler struct{}

func (nopHandler) Bound(*stream.Session)                   {}
func (nopHandler) Stanza(*stream.Session, *stanza.Element) {}
func (nopHandler) Suspended(*stream.Session)               {}
func (nopHandler) Resumed(*stream.Session)                 {}
func (nopHandler) Closed(*stream.Session, stream.Cause)    {}

// channelRecorder is the participant's end of a bridge channel.
type channelRecorder struct {
	endpoint string
	mu       sync.Mutex
	channel  *bridge.Channel
	messages []string
	closed   int
}

func (h *channelRecorder) Opened(c *bridge.Channel) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.channel = c
}

func (h *channelRecorder) Message(_ *bridge.Channel, m bridge.Message) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.messages = append(h.messages, fmt.Sprintf("%T", m))
}

func (h *channelRecorder) Closed(*bridge.Channel, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed++
}
