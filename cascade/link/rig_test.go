package link

import (
	"bytes"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link/internal/repair"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testseed"
)

const port = 7947

// simulate runs f in a synctest bubble with a network of nodes. The bubble checks that all goroutines have ended.
func simulate(t *testing.T, nodes int, f func(t *testing.T, r *rig)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		seed := testseed.New(t, 1)
		r := &rig{t: t, net: simnet.New(1), secret: seed.Secret()}
		defer r.net.Close()
		r.net.SetDefault(simnet.Link{Delay: 40 * time.Millisecond})
		keys := make([]identity.Key, nodes)
		for i := range keys {
			keys[i] = midRangeKey(seed, i)
		}
		slices.SortFunc(keys, func(a, b identity.Key) int { return strings.Compare(string(a.Name()), string(b.Name())) })
		for i, key := range keys {
			n := &node{rig: r, key: key, secret: r.secret, addr: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)}), port)}
			n.host = r.net.Host(n.addr.Addr().String())
			r.nodes = append(r.nodes, n)
			n.start()
		}
		f(t, r)
		for _, n := range r.nodes {
			n.stop()
		}
	})
}

// midRangeKey returns a key whose name leaves room for lower and higher ones.
func midRangeKey(seed testseed.Seed, node int) identity.Key {
	for attempt := 0; ; attempt++ {
		if key := seed.Key(node, attempt); key.Name()[0] > 'e' && key.Name()[0] < 'u' {
			return key
		}
	}
}

// rig is a network of nodes, sorted by name.
type rig struct {
	t      testing.TB
	net    *simnet.Network
	secret identity.Secret
	nodes  []*node
}

// node is an endpoint with a handler that records all events.
type node struct {
	rig    *rig
	key    identity.Key
	secret identity.Secret
	addr   netip.AddrPort
	host   *simnet.Host
	oldest uint16
	newest uint16
	e      *Endpoint

	mu          sync.Mutex
	log         bytes.Buffer
	events      []string
	frames      []wire.Frame
	media       []string
	up          map[identity.Name]int
	linkUpDelay time.Duration         // blocks LinkUp
	mute        atomic.Bool           // sends no heartbeats
	beats       atomic.Int64          // heartbeats sent
	batched     atomic.Int64          // calls of EndBatch
	stall       atomic.Int64          // for how long the next call of Liveness blocks
	sink        func(datagram []byte) // receives media instead of the list
	on          func(peer identity.Name, f wire.Frame)

	nameOnce   sync.Once // tests ask for the name with every packet, and deriving it is slow
	cachedName identity.Name
}

func (n *node) name() identity.Name {
	n.nameOnce.Do(func() { n.cachedName = n.key.Name() })
	return n.cachedName
}

// Write receives the log.
func (n *node) Write(b []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.log.Write(b)
}

func (n *node) start() {
	conn, err := n.host.ListenPacket("udp", fmt.Sprintf(":%d", port))
	if err != nil {
		n.rig.t.Fatal(err)
	}
	n.startOn(&filtered{conn, &n.mute, &n.beats})
}

// filtered is a socket that counts and can drop heartbeats.
type filtered struct {
	net.PacketConn
	mute  *atomic.Bool
	beats *atomic.Int64
}

func (f *filtered) WriteTo(b []byte, to net.Addr) (int, error) {
	if b[0] < byte(repair.KindData) {
		f.beats.Add(1)
		if f.mute.Load() {
			return len(b), nil
		}
	}
	return f.PacketConn.WriteTo(b, to)
}

func (n *node) startOn(conn net.PacketConn) {
	hello := wire.Hello{Oldest: wire.OldestVersion, Newest: wire.Version, Name: n.name(), Region: "eu", Started: uint64(time.Now().UnixMilli())}
	if n.newest != 0 {
		hello.Oldest, hello.Newest = n.oldest, n.newest
	}
	var err error
	n.up = map[identity.Name]int{}
	n.e, err = Listen(Config{
		Conn: conn, Key: n.key, Keyring: identity.NewKeyring(n.secret), Hello: hello, Handler: n,
		Log: slog.New(slog.NewTextHandler(n, &slog.HandlerOptions{Level: slog.LevelDebug})),
	})
	if err != nil {
		n.rig.t.Fatal(err)
	}
}

func (n *node) stop() {
	if n.e == nil {
		return
	}
	if err := n.e.Close(); err != nil {
		n.rig.t.Errorf("close: %v", err)
	}
	n.e = nil
}

// die stops the node without its peers being notified.
func (n *node) die() {
	n.rig.cut(n, true)
	_ = n.e.Close()
	n.e = nil
	synctest.Wait()
	n.rig.cut(n, false)
}

// restart has the node die and start again at the same address.
func (n *node) restart() {
	n.die()
	time.Sleep(time.Millisecond) // for a new start time
	n.start()
}

// cut takes a node off the network, or back.
func (r *rig) cut(n *node, cut bool) {
	for _, o := range r.nodes {
		if o != n {
			r.cutPair(n, o, cut)
		}
	}
}

func (r *rig) cutPair(a, b *node, cut bool) {
	if cut {
		r.net.Cut(a.host, b.host)
		r.net.Cut(b.host, a.host)
		return
	}
	r.net.Mend(a.host, b.host)
	r.net.Mend(b.host, a.host)
}

// linked waits until the nodes have links among each other.
func (r *rig) linked(limit time.Duration, nodes ...*node) time.Duration {
	r.t.Helper()
	return within(r.t, limit, "links", func() bool {
		for i, a := range nodes {
			for _, b := range nodes[i+1:] {
				if !a.linked(b) || !b.linked(a) {
					return false
				}
			}
		}
		return true
	})
}

// setPeers makes the others its peers.
func (n *node) setPeers(media bool, others ...*node) {
	var all []Peer
	for _, o := range others {
		all = append(all, Peer{Name: o.name(), Addrs: []netip.AddrPort{o.addr}, Media: media})
	}
	n.e.SetPeers(all)
}

// mesh makes all nodes peers of all.
func (r *rig) mesh(media bool) {
	for _, n := range r.nodes {
		var others []*node
		for _, o := range r.nodes {
			if o != n {
				others = append(others, o)
			}
		}
		n.setPeers(media, others...)
	}
}

func (n *node) record(format string, args ...any) {
	n.events = append(n.events, fmt.Sprintf(format, args...))
}

func (n *node) LinkUp(peer identity.Name, _ wire.Hello) {
	time.Sleep(n.linkUpDelay)
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.up[peer]++; n.up[peer] != 1 {
		n.rig.t.Errorf("%s: two links with %s", n.name(), peer)
	}
	n.record("up")
}

func (n *node) LinkDown(peer identity.Name, reason error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.up[peer]--; n.up[peer] != 0 {
		n.rig.t.Errorf("%s: link with %s is down twice", n.name(), peer)
	}
	n.record("down: %v", reason)
}

func (n *node) Frame(peer identity.Name, f wire.Frame) {
	n.mu.Lock()
	if n.up[peer] != 1 {
		n.rig.t.Errorf("%s: a frame of %s without a link", n.name(), peer)
	}
	n.frames = append(n.frames, f)
	on := n.on
	n.mu.Unlock()
	if on != nil {
		on(peer, f)
	}
}

func (n *node) Datagram(peer identity.Name, datagram []byte, _ time.Time) Batcher {
	n.take(peer, datagram)
	return n
}

func (n *node) EndBatch() { n.batched.Add(1) }

func (n *node) take(peer identity.Name, datagram []byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.up[peer] != 1 {
		n.rig.t.Errorf("%s: media of %s without a link", n.name(), peer)
	}
	if n.sink != nil {
		n.sink(datagram)
		return
	}
	n.media = append(n.media, string(datagram))
}

func (n *node) Liveness(_ identity.Name, s State) {
	time.Sleep(time.Duration(n.stall.Swap(0)))
	n.mu.Lock()
	defer n.mu.Unlock()
	n.record("%v", s)
}

// takeEvents returns and clears the recorded events.
func (n *node) takeEvents() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	all := n.events
	n.events = nil
	return all
}

func (n *node) logged() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.log.String()
}

func (n *node) frameCount() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.frames)
}

func (n *node) receivedFrames() []wire.Frame {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.frames)
}

func (n *node) packets() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.media)
}

func (n *node) mediaCount() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.media)
}

// takeMedia returns the number of recorded datagrams and clears them.
func (n *node) takeMedia() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	came := len(n.media)
	n.media = nil
	return came
}

func (n *node) linked(o *node) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.up[o.name()] == 1
}

func (n *node) report(o *node) Report {
	for _, r := range n.e.Peers() {
		if r.Name == o.name() {
			return r
		}
	}
	return Report{}
}

// within waits until the condition holds and returns how long that took.
func within(t testing.TB, limit time.Duration, what string, holds func() bool) time.Duration {
	t.Helper()
	start := time.Now()
	for !holds() {
		if time.Since(start) >= limit {
			t.Fatalf("not within %v: %s", limit, what)
		}
		time.Sleep(time.Millisecond)
		synctest.Wait()
	}
	return time.Since(start)
}
