package node

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/sfu/overload"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

type simulated = testcluster.Cluster[*Node]

// idleReceiver stands for a client that never connects.
type idleReceiver struct{ edge.Receiver }

// overloadShard keeps a shard of a node too busy for its video or, if exhausting, for anything, until stop.
func overloadShard(t *testing.T, n *Node, exhausting bool) (stop func()) {
	t.Helper()
	transport, err := n.edge.NewTransport(idleReceiver{})
	if err != nil {
		t.Fatal(err)
	}
	var stopped atomic.Bool
	var posting sync.WaitGroup
	posting.Go(func() {
		for i := 0; !stopped.Load(); i++ {
			work := 30 * time.Millisecond
			if i < 10 || exhausting {
				work = 60 * time.Millisecond
			}
			transport.Shard().Post(func(bool) {
				if !stopped.Load() {
					time.Sleep(work)
				}
			}, false)
			transport.Shard().Post(func(bool) {}, true)
			time.Sleep(50 * time.Millisecond)
		}
	})
	time.Sleep(3 * time.Second)
	return func() {
		stopped.Store(true)
		posting.Wait()
		transport.Close()
	}
}

func startSimulated(c *simulated, n int) []*testcluster.Machine[*Node] {
	for range n {
		m := c.Add()
		m.Start(c.JoinFlags(m)...)
	}
	time.Sleep(3 * time.Second)
	return c.Machines
}

func simulatedConfig(c *simulated, at *testcluster.Machine[*Node], room string, i int) participant.Config {
	return participant.Config{
		URL: at.WebSocket(), Domain: at.Node.cfg.Domain, Room: room, Name: strconv.Itoa(i),
		Network: testcluster.ClientNetwork{Host: c.Network.Host("10.9.0." + strconv.Itoa(i+1))},
	}
}

func mustJoin(t *testing.T, cfg participant.Config) *participant.Participant {
	t.Helper()
	p, err := participant.Join(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func expectParticipants(t *testing.T, what string, machines []*testcluster.Machine[*Node], want ...int) {
	t.Helper()
	for i, m := range machines {
		if got := m.Node.rooms.Counts().Participants; got != want[i] {
			t.Errorf("%s: node %d has %d participants, want %d", what, i, got, want[i])
		}
	}
}

func countIn(t *testing.T, m *testcluster.Machine[*Node], room string) (n int) {
	for _, p := range m.Node.rooms.Participants(t.Context()) {
		if strings.HasPrefix(p.Room, room+"@") {
			n++
		}
	}
	return n
}

func TestFullNodeSpreadsItsClients(t *testing.T) {
	testcluster.Run(t, time.Millisecond, StartOn, func(t *testing.T, c *simulated) {
		all := startSimulated(c, 3)
		full, idle := all[0], all[1]
		ctx, cancel := context.WithCancel(t.Context())
		var following sync.WaitGroup
		for i := range 3 {
			p := mustJoin(t, simulatedConfig(c, full, "early", i))
			defer p.Abort()
			following.Go(func() { _ = p.Follow(ctx, full.WebSocket()) }) // as a stock client, which knows only the domain
		}
		defer following.Wait()
		defer cancel()
		time.Sleep(2 * time.Second)

		stop := overloadShard(t, full.Node, false)
		for url, want := range map[string]int{
			full.URL("/about/health"): http.StatusServiceUnavailable, full.AdminURL("/about/health"): http.StatusOK, idle.URL("/about/health"): http.StatusOK,
		} {
			if response, _ := c.Fetch(http.MethodGet, url, ""); response.StatusCode != want {
				t.Errorf("%s: %s", url, response.Status)
			}
		}
		for _, m := range all {
			if _, body := c.Fetch(http.MethodGet, m.URL("/api/v1/nearest"), ""); !strings.Contains(body, `"full":true}]`) {
				t.Errorf("the full node is not the last candidate: %s", body)
			}
		}
		defer mustJoin(t, simulatedConfig(c, full, "late", 3)).Abort()
		expectParticipants(t, "after a join", all[:1], 3)
		time.Sleep(15 * time.Second)
		expectParticipants(t, "after the overload has lasted", all[:1], 0)
		if early := []int{countIn(t, all[1], "early"), countIn(t, all[2], "early")}; slices.Max(early) != 3 {
			t.Errorf("the meeting was split: %v", early)
		}

		stop()
		time.Sleep(10 * time.Second)
		defer mustJoin(t, simulatedConfig(c, full, "last", 4)).Abort()
		expectParticipants(t, "after the overload", all[:1], 1)
	})
}

func TestLoneNodeRefusesLast(t *testing.T) {
	testcluster.Run(t, time.Millisecond, StartOn, func(t *testing.T, c *simulated) {
		m := startSimulated(c, 1)[0]
		for state, exhausting := range map[overload.State]bool{overload.Full: false, overload.Exhausted: true} {
			stop := overloadShard(t, m.Node, exhausting)
			time.Sleep(2 * time.Second)
			p, err := participant.Join(t.Context(), simulatedConfig(c, m, "room", int(state)))
			if err == nil {
				p.Leave()
			}
			health, _ := c.Fetch(http.MethodGet, m.URL("/about/health"), "")
			refused := err != nil && strings.Contains(err.Error(), "the server is overloaded")
			if m.Node.load.State() != state || refused != exhausting || (health.StatusCode == http.StatusOK) == exhausting {
				t.Errorf("state %d, want %d; health %s; the join ends with %v", m.Node.load.State(), state, health.Status, err)
			}
			stop()
			time.Sleep(10 * time.Second)
		}
	})
}

func TestSheddingOff(t *testing.T) {
	testcluster.Run(t, time.Millisecond, StartOn, func(t *testing.T, c *simulated) {
		m := c.Add()
		m.Start("--shedding", "off")
		defer overloadShard(t, m.Node, true)()
		if s := m.Node.load.Status(); s.State != overload.Calm || s.Delay == 0 || m.Node.edge.Stats().Shed != 0 {
			t.Errorf("%+v, %d dropped; want only a delay", s, m.Node.edge.Stats().Shed)
		}
	})
}
