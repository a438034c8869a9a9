package warmpath

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/tier"
)

var logFlag = flag.Bool("warmpath.log", false, "print the log of nodes and clients, also of a test that passes")

// Round trips.
const (
	clientRTT = 30 * time.Millisecond
	regionRTT = 4 * time.Millisecond
	farRTT    = 100 * time.Millisecond
)

// settleTime is how long an ICE restart takes at most, once it is offered.
const settleTime = 1500 * time.Millisecond

type machine = testcluster.Machine[*node.Node]

type browser string

const (
	chromium browser = "Chromium"
	firefox  browser = "Firefox"
)

var browsers = []browser{chromium, firefox}

// setup describes a meeting. Ann is at the first node.
type setup struct {
	nodes     int
	far       bool // all nodes but the first are in another region
	apart     bool // Bob is at the last node, and not with Ann
	browser   browser
	seed      uint64
	flags     []string
	deaf      bool // the clients ignore ICE restarts
	staleAcks bool // the clients resume from a record that lacks some of their stanzas, as the web client does
	// gathering is how long the clients take to gather candidates for an ICE restart; see slowNetwork.
	gathering time.Duration
}

func (s setup) String() string {
	name := fmt.Sprint(s.nodes, " nodes,", s.browser)
	if s.far {
		name += ",far"
	}
	if s.apart {
		name += ",apart"
	}
	return name
}

// inTier returns all cases in the long tier, and otherwise the first n.
func inTier[T any](n int, cases []T) []T { return cases[:tier.Pick(n, len(cases))] }

type meeting struct {
	*testcluster.Cluster[*node.Node]
	setup
	ann, bob *client
	clients  []*client // who has not left
	began    time.Time

	mu  sync.Mutex
	log bytes.Buffer
}

// meet runs f as soon as Ann and Bob have media, and then checks what must hold after every test.
func meet(t *testing.T, s setup, f func(*meeting)) {
	t.Helper()
	runMeeting(t, s, func(m *meeting) {
		f(m)
		m.check()
	})
}

// runMeeting is meet without the final checks.
func runMeeting(t *testing.T, s setup, f func(*meeting)) {
	t.Helper()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // virtual time runs one instant after the other
	cryptotest.SetGlobalRandom(t, s.seed)
	synctest.Test(t, func(t *testing.T) {
		m := &meeting{Cluster: testcluster.New(t, s.seed, clientRTT/2, node.StartOn), setup: s, began: time.Now()}
		defer m.close()
		m.startNodes()
		m.ann = m.join("Ann", m.Machines[0])
		if s.apart {
			m.bob = m.join("Bob", m.Machines[s.nodes-1])
		} else {
			m.bob = m.join("Bob", m.Machines[0])
		}
		for _, c := range m.clients {
			c.start()
		}
		time.Sleep(500 * time.Millisecond)
		m.take()
		f(m)
	})
}

func (m *meeting) startNodes() {
	for k := range m.nodes {
		region := "near"
		if m.far && k > 0 {
			region = "far"
		}
		n := m.Add(append([]string{"--domain", "localhost", "--region", region}, m.flags...)...)
		n.Log = logWriter{m, n.Name}
		for i, other := range m.Machines[:k] {
			m.Network.Connect(n.Host, other.Host, simnet.Link{Delay: regionRTT / 2})
			if m.far && i == 0 {
				m.Network.Connect(n.Host, other.Host, simnet.Link{Delay: farRTT / 2})
			}
		}
	}
	for _, n := range m.Machines {
		n.Start(m.JoinFlags(n)...)
	}
	time.Sleep(3 * time.Second)
}

func (m *meeting) join(name string, at *machine) *client {
	c := &client{m: m, name: name, host: m.Network.Host(fmt.Sprint("127.0.2.", len(m.clients)+1)), stop: func() {}}
	for _, n := range m.Machines[1:] {
		if m.far {
			m.Network.Connect(c.host, n.Host, simnet.Link{Delay: farRTT / 2})
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	var network participant.Network = testcluster.ClientNetwork{Host: c.host}
	if m.gathering > 0 {
		network = slowNetwork{network, c}
	}
	var err error
	c.Participant, err = participant.Join(ctx, participant.Config{
		URL: at.WebSocket(), Domain: "localhost", Room: "talk", Name: name, Network: network,
		SSRCs:   participant.SSRCs{Audio: audioSSRC, Video: []uint32{videoSSRC}, RTX: []uint32{videoSSRC + 1}},
		Firefox: m.browser == firefox, NoICERestart: m.deaf, ReceiverReports: true, IgnoreStaleAcks: m.staleAcks,
		OnStanza: c.onStanza, OnRTP: c.onRTP, OnRTCP: c.onRTCP, OnProtected: c.downlink.Observe,
		OnChannel: func() { _ = c.RequestVideo(180, nil) }, // a channel that fails is opened again
	})
	if err != nil {
		m.T.Fatal(err)
	}
	m.clients = append(m.clients, c)
	return c
}

func (c *client) start() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := c.AwaitMedia(ctx); err != nil {
		c.m.T.Fatal(err)
	}
	c.session = c.Transport()
	ctx, c.stop = context.WithCancel(context.Background())
	c.running.Go(func() { c.send(ctx) })
}

// armed waits until both clients have a warm path, and returns Ann's standby. Arming must cost no packet.
func (m *meeting) armed() *machine {
	m.T.Helper()
	m.ann.standby()
	m.bob.standby()
	time.Sleep(settleTime)
	m.wantNoLoss("while the paths are armed")
	return m.ann.standby()
}

// take returns the worst of what the clients got since the last call.
func (m *meeting) take() (worst reception) {
	for _, c := range m.clients {
		got := c.take()
		m.logf("%s got %v", c.name, got)
		worst = reception{max(worst.audioGap, got.audioGap), max(worst.videoGap, got.videoGap), max(worst.lost, got.lost)}
	}
	return worst
}

// wantNoLoss allows for a packet to be late, as when its way becomes longer.
func (m *meeting) wantNoLoss(when string) {
	m.T.Helper()
	if got := m.take(); got.lost > 0 || got.audioGap > 200*time.Millisecond {
		m.T.Errorf("%s, %d audio packets are lost, and the longest gap is %v", when, got.lost, got.audioGap)
	}
}

// wantUnmoved checks that no node but the first has ever sent to its clients.
func (m *meeting) wantUnmoved() {
	m.T.Helper()
	holder := m.Machines[0]
	for _, c := range m.at(holder) {
		if from := c.downlink.Senders(); len(from) != 1 || c.sendsTo() != holder {
			m.T.Errorf("%s has received from %v and sends to %v, want only %s", c.name, from, c.session.Uplink(), holder.Addr())
		}
	}
	for _, n := range m.Machines[1:] {
		if n.Running() && m.metric(n, "atoll_resume_revived_total") > 0 {
			m.T.Errorf("%s has continued a session from its record", n.Name)
		}
	}
}

// at returns the clients that have joined at a node.
func (m *meeting) at(n *machine) []*client {
	return slices.DeleteFunc(slices.Clone(m.clients), func(c *client) bool { return c.downlink.Senders()[0] != n.Host.Addr() })
}

func (m *meeting) check() {
	m.logf("== check")
	m.take()
	for _, c := range m.clients {
		c.Chat("still here")
	}
	time.Sleep(time.Second)
	if got := m.take(); got.lost > 0 || got.audioGap > 2*packetTime || got.videoGap > 2*ticksPerFrame*packetTime {
		m.T.Errorf("in the end the clients get %v", got)
	}
	roundTrip := clientRTT + regionRTT
	if m.far {
		roundTrip = farRTT
	}
	for _, c := range m.clients {
		if s := c.State(); c.Err() != nil || s.Ended != "" || c.Transport() != c.session {
			m.T.Errorf("%s has lost its media session: %q, %v", c.name, s.Ended, c.Err())
		} else if len(s.Chats) != 2 || len(s.Occupants) != 3 || c.departures.Load() > 0 {
			m.T.Errorf("%s has the chat %v and the roster %v, and has seen %d leave", c.name, s.Chats, s.Occupants, c.departures.Load())
		}
		if err := c.downlink.Reused(); err != nil {
			m.T.Errorf("to %s: %v", c.name, err)
		}
		if o := c.downlink.LongestOverlap(); o.Length > roundTrip {
			m.T.Errorf("%v both send to %s for %v from %v on", o.Nodes, c.name, o.Length, o.Began.Sub(m.began))
		}
	}
}

func (m *meeting) leave() {
	testcluster.Together(m.clients, func(c *client) {
		c.stop()
		c.running.Wait()
		c.Leave()
	})
	m.clients = nil
}

func (m *meeting) close() {
	if m.T.Failed() || *logFlag {
		m.mu.Lock()
		m.T.Logf("\n%s", &m.log)
		m.mu.Unlock()
	}
	m.leave()
	for _, n := range m.Machines { // the others would regroup after each stop, at a cost in CPU time
		n.Cut(n.Host.Close)
	}
	m.Close()
}

// death is a way for a node to end.
type death string

const (
	killed   death = "killed"
	vanished death = "vanished"
)

func (m *meeting) end(n *machine, how death) {
	m.logf("== %s is %s", n.Name, how)
	if how == killed {
		n.Cut(n.Host.Kill)
	} else {
		n.Cut(n.Host.Close)
	}
	n.Stop()
}

// machineIn returns the machine whose address and a colon are in a text, or nil.
func (m *meeting) machineIn(text string) *machine {
	for _, n := range m.Machines {
		if strings.Contains(text, n.Addr()+":") {
			return n
		}
	}
	return nil
}

// another returns a running machine that is none of those given.
func (m *meeting) another(than ...*machine) *machine {
	return m.Machines[slices.IndexFunc(m.Machines, func(n *machine) bool { return n.Running() && !slices.Contains(than, n) })]
}

func (m *meeting) metric(n *machine, name string) int {
	m.T.Helper()
	_, text, err := testcluster.Fetch(n.Host, http.MethodGet, n.AdminURL("/metrics"), "")
	if err != nil {
		m.T.Fatal(err)
	}
	value, err := load.Metric([]byte(text), name)
	if err != nil {
		m.T.Fatal(err)
	}
	return int(value)
}

func (m *meeting) await(what string, patience time.Duration, ok func() bool) {
	m.T.Helper()
	for end := time.Now().Add(patience); !ok(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			m.T.Fatalf("waited %v for %s", patience, what)
		}
	}
}

func (m *meeting) logf(format string, args ...any) {
	m.mu.Lock()
	defer m.mu.Unlock()
	fmt.Fprintf(&m.log, "%7.3f %s\n", time.Since(m.began).Seconds(), fmt.Sprintf(format, args...))
}

type logWriter struct {
	m    *meeting
	name string
}

func (l logWriter) Write(line []byte) (int, error) {
	l.m.logf("%s: %s", l.name, bytes.TrimSpace(line))
	return len(line), nil
}
