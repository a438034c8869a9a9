//go:build long

package scale

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"runtime"
	"runtime/debug"
	"strconv"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcluster"
)

const (
	globeRegions  = 5
	globeLocalRTT = 2 * time.Millisecond // within a region, and of clients
	globeStepRTT  = 60 * time.Millisecond
	globeWorstRTT = globeLocalRTT + (globeRegions-1)*globeStepRTT
)

// globe is whole nodes in a row of regions. Machine i is in region i mod globeRegions.
type globe struct {
	*testcluster.Cluster[*node.Node]
	clients []*participant.Participant
}

func runGlobe(t *testing.T, nodes int, test func(*globe)) {
	t.Helper()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // virtual time runs one instant after the other
	defer debug.SetGCPercent(debug.SetGCPercent(300))
	testcluster.Run(t, globeLocalRTT/2, node.StartOn, func(_ *testing.T, c *testcluster.Cluster[*node.Node]) {
		g := &globe{Cluster: c}
		defer g.powerOff()
		for i := range nodes {
			m := c.Add("--domain", "localhost", "--shards", "1", "--region", fmt.Sprint("r", i%globeRegions))
			for j, other := range c.Machines[:i] {
				rtt := globeLocalRTT + (time.Duration(i%globeRegions-j%globeRegions) * globeStepRTT).Abs()
				c.Network.Connect(m.Host, other.Host, simnet.Link{Delay: rtt / 2})
			}
		}
		seed := c.Machines[0].Start()
		testcluster.Together(c.Machines[1:], func(m *testcluster.Machine[*node.Node]) { m.Start("--join", seed.Addr()) })
		time.Sleep(20 * time.Second)
		test(g)
	})
}

// powerOff spares the nodes the regrouping after each stop.
func (g *globe) powerOff() {
	testcluster.Together(g.clients, (*participant.Participant).Abort)
	for _, m := range g.Machines {
		m.Cut(m.Host.Close)
	}
	testcluster.Together(g.Machines, (*testcluster.Machine[*node.Node]).Stop)
}

func (g *globe) join(machine int, cfg participant.Config) *participant.Participant {
	g.T.Helper()
	n := len(g.clients)
	cfg.URL = g.Machines[machine%len(g.Machines)].WebSocket()
	cfg.Domain = "localhost"
	cfg.Name = fmt.Sprint("p", n)
	cfg.Network = testcluster.ClientNetwork{Host: g.Network.Host(fmt.Sprintf("127.1.%d.%d", n/200, n%200+1))}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	p, err := participant.Join(ctx, cfg)
	if err != nil {
		g.T.Fatal(err)
	}
	g.clients = append(g.clients, p)
	return p
}

// total returns the sum of a metric over the nodes.
func (g *globe) total(metric string) (sum float64) {
	g.T.Helper()
	for _, m := range g.Machines {
		_, text, err := testcluster.Fetch(m.Host, http.MethodGet, m.AdminURL("/metrics"), "")
		if err != nil {
			g.T.Fatal(err)
		}
		sum += sumSeries(g.T, []byte(text), metric)
	}
	return sum
}

// sumSeries adds up the series that begin with prefix. There must be one.
func sumSeries(t *testing.T, exposition []byte, prefix string) (sum float64) {
	t.Helper()
	found := false
	for line := range bytes.Lines(exposition) {
		if !bytes.HasPrefix(line, []byte(prefix)) {
			continue
		}
		fields := bytes.Fields(line)
		value, err := strconv.ParseFloat(string(fields[len(fields)-1]), 64)
		if err != nil {
			t.Fatal(err)
		}
		found = true
		sum += value
	}
	if !found {
		t.Fatalf("there is no series %s", prefix)
	}
	return sum
}
