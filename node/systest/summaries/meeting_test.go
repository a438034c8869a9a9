package summaries

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/node/sfu/reception"
	"github.com/atoll-mesh/atoll/node/sfu/twcc"
	"github.com/atoll-mesh/atoll/node/webhook/event"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

const (
	delay    = 20 * time.Millisecond // one way
	roomName = "merger-talks"
	userName = "Ann Example"
)

type machine = testcluster.Machine[*node.Node]

type meeting struct {
	*testcluster.Cluster[*node.Node]
	clients []*client

	mu     sync.Mutex
	log    bytes.Buffer
	events []event.Event
}

func meet(t *testing.T, nodes int, test func(*meeting)) {
	t.Parallel()
	testcluster.Run(t, delay, node.StartOn, func(t *testing.T, c *testcluster.Cluster[*node.Node]) {
		m := &meeting{Cluster: c}
		receiver := &http.Server{Handler: m}
		listener := must(simnet.Sockets{Host: c.Network.Host("127.0.3.1")}.Listen("tcp", "127.0.3.1:80"))
		go func() { _ = receiver.Serve(listener) }()
		defer receiver.Close()
		defer m.close()
		for range nodes {
			n := m.Add("--domain", "localhost", "--region", "eu", "--join", "127.0.1.1:7946", "--webhook-url", "http://127.0.3.1/hook")
			n.Env, n.Log = append(n.Env, "ATOLL_WEBHOOK_SECRET=whsec_"+strings.Repeat("A", 32)), m
			n.Start()
		}
		time.Sleep(3 * time.Second)
		test(m)
		for _, c := range m.clients {
			if lines := m.logged(c); len(lines) != 1 {
				t.Errorf("the session of %s is logged %d times: %q", c.Endpoint(), len(lines), lines)
			}
		}
		if lines := append(m.lines(roomName), m.lines(userName)...); len(lines) > 0 {
			t.Errorf("the log has names: %q", lines)
		}
	})
}

func (m *meeting) close() {
	for _, c := range m.clients {
		c.stop()
		c.running.Wait()
		c.Abort()
	}
	for _, n := range m.Machines {
		if n.Running() {
			n.PowerOff()
		}
	}
	if m.T.Failed() {
		m.T.Log(strings.Join(m.lines(""), ""))
	}
}

func (m *meeting) Write(line []byte) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.log.Write(line)
}

func (m *meeting) lines(containing string) (found []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for line := range strings.Lines(m.log.String()) {
		if strings.Contains(line, containing) {
			found = append(found, line)
		}
	}
	return found
}

// logged returns the summaries of a client in the logs of all nodes.
func (m *meeting) logged(c *client) (found []string) {
	for _, line := range m.lines(`level=INFO msg="session ended"`) {
		if strings.Contains(line, " participant="+c.Endpoint()) {
			found = append(found, line)
		}
	}
	return found
}

func (m *meeting) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var e event.Event
	if json.NewDecoder(r.Body).Decode(&e) == nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.events = append(m.events, e)
	}
}

func (m *meeting) reported(t event.Type, c *client) event.Data {
	m.T.Helper()
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, e := range m.events {
		if e.Type == t && e.Data.Participant == c.Endpoint() {
			return e.Data
		}
	}
	m.T.Fatalf("no %s for %s", t, c.Endpoint())
	return event.Data{}
}

// summary returns the one in a client's participant.left, and checks it against the other webhooks.
func (m *meeting) summary(c *client) summary.Summary {
	m.T.Helper()
	joined, left := m.reported(event.ParticipantJoined, c), m.reported(event.ParticipantLeft, c)
	s := left.Summary
	if s == nil {
		m.T.Fatalf("no summary in %+v", left)
	}
	if s.ID != joined.Session || s.Room != left.Room || s.Meeting != left.Meeting || s.Participant != left.Participant || s.Reason != left.Reason || s.Series.RTT != nil {
		m.T.Errorf("the summary %+v does not belong to %+v", s, left)
	}
	m.T.Logf("%s", must(json.Marshal(s)))
	return *s
}

func (m *meeting) join(at *machine, options ...func(*client, *participant.Config)) *client {
	m.T.Helper()
	c := &client{
		host: m.Network.Host(fmt.Sprint("127.0.2.", len(m.clients)+1)), stop: func() {},
		arrivals: twcc.New(audioSSRC), streams: make(map[uint32]*reception.Stream),
	}
	cfg := participant.Config{
		URL: at.WebSocket(), Domain: "localhost", Room: roomName, Name: userName, Network: testcluster.ClientNetwork{Host: c.host},
		SSRCs: participant.SSRCs{Audio: audioSSRC, Video: []uint32{videoSSRC}, RTX: []uint32{rtxSSRC}},
		OnRTP: c.onRTP, OnRTCP: c.onRTCP, OnBridge: c.onBridge,
		OnChannel: func() { _ = c.RequestVideo(180, nil) }, // a channel that fails is opened again
	}
	for _, apply := range options {
		apply(c, &cfg)
	}
	var err error
	if c.Participant, err = participant.Join(m.T.Context(), cfg); err != nil {
		m.T.Fatal(err)
	}
	m.clients = append(m.clients, c)
	return c
}

func quietly(c *client, _ *participant.Config)        { c.quiet = true }
func withoutTWCC(c *client, _ *participant.Config)    { c.noTWCC = true }
func withoutMedia(_ *client, cfg *participant.Config) { cfg.SignallingOnly = true }

// talk starts everybody's media, and lets it settle.
func (m *meeting) talk() {
	m.T.Helper()
	for _, c := range m.clients {
		if err := c.AwaitMedia(m.T.Context()); err != nil {
			m.T.Fatal(err)
		}
		var ctx context.Context
		ctx, c.stop = context.WithCancel(context.Background())
		c.running.Go(func() { c.send(ctx) })
	}
	time.Sleep(4 * time.Second)
}

// impair changes one direction between two hosts for a time, and returns how many packets that has lost.
func (m *meeting) impair(from, to *simnet.Host, l simnet.Link, d time.Duration) float64 {
	l.Delay = delay
	m.Network.SetLink(from, to, l)
	time.Sleep(d)
	m.Network.SetLink(from, to, simnet.Link{Delay: delay})
	time.Sleep(2 * time.Second)
	stats := m.Network.Stats(from, to)
	return float64(stats.Lost + stats.Queue)
}

func (m *meeting) leave(clients ...*client) {
	testcluster.Together(clients, func(c *client) {
		c.stop()
		c.running.Wait()
		c.Leave()
	})
	time.Sleep(time.Second)
}

func (m *meeting) lostPackets(at *machine, direction string) float64 {
	_, text := m.Fetch(http.MethodGet, at.AdminURL("/metrics"), "")
	return must(load.Metric([]byte(text), `atoll_client_lost_packets_total{direction="`+direction+`"}`))
}

func (m *meeting) within(what string, got, low, high float64) {
	m.T.Helper()
	if got < low || got > high {
		m.T.Errorf("%s is %v, want %v to %v", what, got, low, high)
	}
}
