//go:build load

package load_test

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const roomSize = 10

var stackInuse = regexp.MustCompile(`# Stack = (\d+)`)

// idleCluster is two nodes. The first holds muted participants with connected media, and the second is their standby.
type idleCluster struct {
	name   string
	binary string
	client participant.Config
	ping   time.Duration // each client's interval
	count  int

	nodes  []*load.Node
	people []*participant.Participant
	empty  []int // bytes, by node
	bytes  []int // per participant
	cpu    []time.Duration
}

// Warm paths are compared with a cluster without them, at the same time because CPU time drifts. There the clients ignore ICE restarts,
// but the nodes still exchange fast heartbeats unless ATOLL_BASELINE names an older binary. Idle sockets use TLS. ATOLL_PEOPLE names another
// number than 500. The test needs an idle machine.
func TestWarmPathCost(t *testing.T) {
	count, err := strconv.Atoi(cmp.Or(os.Getenv("ATOLL_PEOPLE"), "500"))
	if err != nil || count <= 0 || count%roomSize != 0 {
		t.Fatalf("ATOLL_PEOPLE must be a multiple of %d", roomSize)
	}
	unarmed := func(ping time.Duration) *idleCluster {
		return &idleCluster{
			name: "unarmed", binary: cmp.Or(os.Getenv("ATOLL_BASELINE"), binary(t)), client: participant.Config{NoICERestart: true}, ping: ping,
		}
	}
	t.Run("web client", func(t *testing.T) {
		compareCost(t, count, unarmed(10*time.Second),
			&idleCluster{name: "armed", binary: binary(t), client: participant.Config{OnClaimed: func(string) {}}, ping: 10 * time.Second})
	})
	t.Run("Jitsi client", func(t *testing.T) { // with a warm path its interval is shorter, so that it is armed again in time
		compareCost(t, count, unarmed(5*time.Second), &idleCluster{name: "armed", binary: binary(t), ping: 1200 * time.Millisecond})
	})
}

func compareCost(t *testing.T, count int, base, armed *idleCluster) {
	all := []*idleCluster{base, armed}
	var nodes []*load.Node
	var joining sync.WaitGroup
	for _, c := range all {
		c.count = count
		c.start(t)
		nodes = append(nodes, c.nodes...)
		joining.Go(func() {
			if err := c.fill(t.Context()); err != nil {
				t.Errorf("%s: %v\n%s", c.name, err, c.nodes[0].Log())
			}
		})
	}
	if joining.Wait(); t.Failed() {
		return
	}
	for _, c := range all {
		go c.keepPinging(t.Context())
	}
	pause(t, 35*time.Second) // until the clients have given the replaced ICE sessions up
	spent := cpuPerSecond(t, nodes, 30*time.Second)
	for i, c := range all {
		c.cpu = spent[2*i : 2*i+2]
		c.wantArmed(t)
		for k, n := range c.nodes {
			c.bytes = append(c.bytes, (heapAndStacks(t, n)-c.empty[k])/c.count)
		}
		t.Logf("%s: holder and standby take %v a second, and %v bytes per participant", c.name, c.cpu, c.bytes)
	}
	bytes, cpu := armed.bytes[0]+armed.bytes[1]-base.bytes[0]-base.bytes[1], armed.cpu[0]+armed.cpu[1]-base.cpu[0]-base.cpu[1]
	tier.AtMost("more KB per participant", float64(bytes)/1000, 20, 20).Report(t)
	tier.AtMost("more % of a core", 100*cpu.Seconds(), 2, 2).Report(t)
}

// keepPinging has everybody ping in turn.
func (c *idleCluster) keepPinging(ctx context.Context) {
	ticker := time.NewTicker(c.ping / time.Duration(len(c.people)))
	defer ticker.Stop()
	for i := 0; ; i++ {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		c.people[i%len(c.people)].Stream().Ping()
	}
}

func (c *idleCluster) start(t *testing.T) {
	t.Helper()
	cluster, err := load.StartCluster(t.Context(), c.binary, 1, "--shedding", "off")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		var leaving sync.WaitGroup
		for _, p := range c.people {
			leaving.Go(p.Leave)
		}
		leaving.Wait()
		if err := cluster.Stop(); err != nil {
			t.Error(err)
		}
	})
	https := freeAddress(t)
	if _, err := cluster.Add(t.Context(), c.binary, "--shedding", "off", "--https", https); err != nil {
		t.Fatal(err)
	}
	c.nodes, c.client.StandbyURL = cluster.Nodes, "wss://"+https
	for _, n := range c.nodes {
		c.empty = append(c.empty, heapAndStacks(t, n))
	}
}

func freeAddress(t *testing.T) string {
	t.Helper()
	address, err := load.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	return address
}

func (c *idleCluster) fill(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	for i := range c.count {
		cfg := c.client
		cfg.URL, cfg.Domain, cfg.Room, cfg.Name = c.nodes[0].URL, c.nodes[0].Domain, fmt.Sprint("idle-", i/roomSize), "one"
		cfg.Network, cfg.Muted, cfg.SSRCs = loopback{}, true, participant.SSRCs{Audio: 1, Video: []uint32{2}, RTX: []uint32{3}}
		p, err := participant.Join(ctx, cfg)
		if err != nil {
			return err
		}
		if c.people = append(c.people, p); len(c.people)%roomSize > 0 {
			continue
		}
		for _, p := range c.people[i+1-roomSize:] {
			if err := p.AwaitMedia(ctx); err != nil {
				return fmt.Errorf("room %s: %w", cfg.Room, err)
			}
		}
	}
	return nil
}

// loopback gives a participant one candidate, whatever interfaces the host has.
type loopback struct{}

func (loopback) Addr() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, 1}) }

func (loopback) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, address)
}

func (loopback) ListenPacket(address string) (net.PacketConn, error) {
	return net.ListenPacket("udp4", address)
}

func (c *idleCluster) wantArmed(t *testing.T) {
	t.Helper()
	ready := slices.DeleteFunc(slices.Clone(c.people), func(p *participant.Participant) bool {
		return p.Err() != nil || (p.Standby() == "") != c.client.NoICERestart || p.StandsBy() != (c.client.OnClaimed != nil)
	})
	if len(ready) != c.count {
		t.Errorf("%s: only %d participants are in that state", c.name, len(ready))
	}
}

func heapAndStacks(t *testing.T, node *load.Node) int {
	t.Helper()
	return heap(t, node).Alloc + number(t, get(t, node, "/debug/pprof/heap?gc=1&debug=1"), stackInuse)
}
