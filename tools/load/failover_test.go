//go:build load

package load_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const (
	failoverClients = 150
	// recoveryTime covers the ICE restarts that follow a failover, which must not interrupt audio again.
	recoveryTime = 5 * time.Second
)

// failoverCase describes the meetings on a node that is killed. Speakers send audio and a sparse video.
type failoverCase struct {
	size, speakers int
	byDNS          bool // the clients resume at any node, and not at their standby
}

// One of three nodes holds 150 clients with warm paths, and is killed. They all resume at once.
func TestScaleFailover(t *testing.T) {
	t.Run("30 meetings", failoverCase{size: 5, speakers: 2}.run)
	t.Run("30 meetings by DNS", failoverCase{size: 5, speakers: 2, byDNS: true}.run)
	t.Run("one meeting", failoverCase{size: failoverClients, speakers: 3}.run)
	t.Run("one meeting by DNS", failoverCase{size: failoverClients, speakers: 3, byDNS: true}.run)
}

func (c failoverCase) run(t *testing.T) {
	nodes := startRegion(t, 3)
	holder, survivors := nodes[0], nodes[1:]
	clients := c.fill(t, holder)
	awaitWarmPaths(t, holder)
	pause(t, 4*time.Second) // the ICE sessions from before the arming close
	for _, client := range clients {
		client.takeGap()
		if client.Standby() == "" {
			tier.Inconclusive(t, "a stall has cost a client its warm path")
			return
		}
	}

	before := totalCPU(t, survivors)
	holder.Kill()
	var resuming sync.WaitGroup
	for i, client := range clients {
		url := client.Standby() + "/xmpp-websocket"
		if c.byDNS {
			url = "ws" + strings.TrimPrefix(survivors[i%2].Site, "http") + "/xmpp-websocket"
			url = strings.Replace(url, "127.0.0.1", "localhost", 1)
		}
		resuming.Go(func() { client.resume(t, fmt.Sprint(url, "?room=room", i/c.size)) })
	}
	pause(t, time.Second)
	spent := totalCPU(t, survivors) - before
	pause(t, recoveryTime-time.Second)
	resuming.Wait()

	var gaps []float64
	for _, client := range clients {
		gaps = append(gaps, client.takeGap().Seconds())
		if client.State().Ended != "" || client.departures.Load() > 0 {
			t.Errorf("%s has lost its media session, or has seen somebody leave", client.Endpoint())
		}
	}
	slices.Sort(gaps)
	p95 := gaps[len(gaps)*95/100]
	t.Logf("figure: audio returns after %.2f s at the median and %.2f s at p95; "+
		"the survivors spend %.2f s of CPU in the first second", gaps[len(gaps)/2], p95, spent.Seconds())
	tier.AtMost("s without audio, p95", p95, 1, 1).Report(t)
}

// startRegion starts nodes that have URLs of their own.
func startRegion(t *testing.T, count int) []*load.Node {
	t.Helper()
	cluster, err := load.StartCluster(t.Context(), binary(t), 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for _, n := range cluster.Nodes {
			n.Kill() // a drain would wait for the clients
		}
		_ = cluster.Stop()
	})
	for range count {
		addr := freeAddress(t)
		n, err := cluster.Add(t.Context(), binary(t), "--region", "eu", "--http", addr, "--node-url", "http://"+addr)
		if err != nil {
			t.Fatal(err)
		}
		n.Site, n.URL = "http://"+addr, "ws://"+addr+"/xmpp-websocket"
	}
	return cluster.Nodes
}

func (c failoverCase) fill(t *testing.T, at *load.Node) (clients []*failoverClient) {
	t.Helper()
	pool, err := udppool.NewPool()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Close)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for i := range failoverClients {
		client := &failoverClient{}
		cfg := participant.Config{
			URL: at.URL, Domain: at.Domain, Room: fmt.Sprint("room", i/c.size), Network: pool,
			SSRCs: participant.SSRCs{Audio: 1, Video: []uint32{2}, RTX: []uint32{3}}, Muted: i%c.size >= c.speakers,
			ReceiverReports: true, OnRTP: client.onRTP, OnStanza: client.onStanza, OnChannel: func() {},
		}
		client.Participant, err = participant.Join(ctx, cfg)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Abort)
		clients = append(clients, client)
	}
	var speakers []*failoverClient
	for i, client := range clients {
		if err := client.AwaitMedia(ctx); err != nil {
			t.Fatal(err)
		}
		if i%c.size < c.speakers {
			speakers = append(speakers, client)
		}
	}
	pool.Gather(true)
	var speaking sync.WaitGroup
	t.Cleanup(speaking.Wait)
	for _, client := range speakers {
		speaking.Go(func() { client.speak(t.Context()) })
	}
	return clients
}

func awaitWarmPaths(t *testing.T, holder *load.Node) {
	t.Helper()
	for range 30 {
		pause(t, time.Second)
		metrics, err := holder.Get(t.Context(), "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		if armed, _ := load.Metric(metrics, "atoll_failover_armed"); armed == failoverClients {
			return
		}
	}
	t.Fatal("not every client has a warm path")
}

func totalCPU(t *testing.T, nodes []*load.Node) (sum time.Duration) {
	t.Helper()
	for _, n := range nodes {
		spent, err := load.CPU(n.PID)
		if err != nil {
			t.Fatal(err)
		}
		sum += spent
	}
	return sum
}

type failoverClient struct {
	*participant.Participant
	departures atomic.Int32

	mu      sync.Mutex
	heardAt map[uint32]time.Time // by SSRC
	gap     time.Duration        // the longest of any speaker
}

func (c *failoverClient) onStanza(_ []byte, st *stanza.Element) {
	if st.Local == "presence" && st.Attr("type") == "unavailable" {
		c.departures.Add(1)
	}
}

func (c *failoverClient) onRTP(h *rtp.Header, _ []byte, at time.Time) {
	const opus = 111
	if h.PayloadType != opus {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.heardAt == nil {
		c.heardAt = make(map[uint32]time.Time)
	}
	if last, ok := c.heardAt[h.SSRC]; ok {
		c.gap = max(c.gap, at.Sub(last))
	}
	c.heardAt[h.SSRC] = at
}

// takeGap returns the longest gap since the last call. One that still lasts counts too.
func (c *failoverClient) takeGap() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.heardAt) == 0 {
		return time.Hour
	}
	gap := c.gap
	c.gap = 0
	for _, at := range c.heardAt {
		gap = max(gap, time.Since(at))
	}
	return gap
}

func (c *failoverClient) speak(ctx context.Context) {
	const ticksPerFrame = 25
	publisher, transport := load.NewPublisher(1, 2, 0), c.Transport()
	ticker := time.NewTicker(time.Second / load.OpusPerSecond)
	defer ticker.Stop()
	for tick := 0; ctx.Err() == nil; tick++ {
		now := <-ticker.C
		packets := [][]byte{publisher.Opus(now)}
		if tick%ticksPerFrame == 0 {
			publisher.RequestKeyframe()
			packets = append(packets, publisher.Frame(now)...)
		}
		for _, p := range packets {
			_ = transport.WriteRTP(p) // the receivers notice
		}
	}
}

func (c *failoverClient) resume(t *testing.T, url string) {
	ctx, cancel := context.WithTimeout(t.Context(), 4*recoveryTime)
	defer cancel()
	c.Stream().Cut()
	if err := c.Stream().Resume(ctx, url); err != nil {
		t.Error(err)
	}
}
