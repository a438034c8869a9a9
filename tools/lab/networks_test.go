//go:build lab && long && linux

package lab_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// TestGossipFollowsTheNetworkThatNodesShare has two nodes that joined over a private network and also have public
// addresses. A third cannot reach the private network.
func TestGossipFollowsTheNetworkThatNodesShare(t *testing.T) {
	c := newDoctorLab(t, lab.Topology{Regions: []lab.Region{{Name: "eu", Nodes: 3, Clients: 1}}, Seed: 1})
	hosts := c.Nodes("eu")
	public := func(k int) string { return fmt.Sprintf("198.51.100.%d", k+1) }
	for k, host := range hosts {
		c.run(host, "ip addr add %s/32 dev eth0 && ip route add 198.51.100.0/24 via $(ip route show default | cut -d' ' -f3) src %[1]s", public(k))
		c.run(c.Router("eu"), "ip route add %s via %s", public(k), addrOf(host))
	}
	c.run(hosts[2], "ip -6 addr flush dev eth0 scope global && ip route add unreachable %s && ip route add unreachable %s", addrOf(hosts[0]), addrOf(hosts[1]))
	gossipAt := func(p *doctorNode, want ...string) {
		t.Helper()
		if err := lab.Eventually(t.Context(), 40*time.Second, func(ctx context.Context) error {
			status, err := p.status(ctx)
			var got []string
			for _, m := range status.Members {
				if m.State == "alive" {
					got = append(got, m.Address)
				}
			}
			if slices.Sort(got); err == nil && !slices.Equal(got, want) {
				err = fmt.Errorf("live nodes gossip at %v, want %v", got, want)
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
	}
	first := c.start("shared", hosts[0])
	gossipAt(first, public(0)+":7946")
	second := c.start("shared", hosts[1], "--join", addrOf(hosts[0]))
	gossipAt(second, addrOf(hosts[0])+":7946", addrOf(hosts[1])+":7946")
	third := c.start("shared", hosts[2], "--join", public(0))
	gossipAt(third, public(0)+":7946", public(1)+":7946", public(2)+":7946")
}
