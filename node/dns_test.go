package node

import (
	"context"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/geo/dns/zone"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// Both name servers drop a draining node from the domain's answers, but still answer for its own name.
func TestDrainingNodeIsRemovedFromDNS(t *testing.T) {
	secret := testfile.Temp(t, "secret", identity.NewSecret().Reveal())
	run := func(ip string, more ...string) *Node {
		n, stop := testcluster.StartOnSockets(t, Start, testTimeout, append([]string{
			"--http", ip + ":0", "--https", "off", "--turn", "off", "--admin", "off", "--media", ip + ":0", "--mesh", ip + ":0", "--dns", ip + ":0",
			"--domain", "meet.example.org", "--secret-file", secret, "--data", t.TempDir(),
		}, more...)...)
		t.Cleanup(stop)
		return n
	}
	stays := run("127.0.0.5")
	drains := run("127.0.0.6", "--join", stays.mesh.Addr().String())
	answers := func(n *Node, name string) []netip.Addr {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		reply, _ := dns.Query(ctx, "udp", n.dns.Addrs()[0], name, zone.TypeA)
		return reply.Addresses
	}
	wait := func(what string, holds func() bool) {
		t.Helper()
		start := time.Now()
		for ; !holds(); time.Sleep(10 * time.Millisecond) {
			if time.Since(start) > testTimeout {
				t.Fatalf("%s: not within %v", what, testTimeout)
			}
		}
		t.Logf("%s: %v", what, time.Since(start))
	}
	for _, n := range []*Node{stays, drains} {
		wait("both nodes are in the answer", func() bool { return len(answers(n, "meet.example.org")) == 2 })
	}
	if err := drains.mesh.SetDraining(true); err != nil {
		t.Fatal(err)
	}
	only := []netip.Addr{netip.MustParseAddr("127.0.0.5")}
	for _, n := range []*Node{stays, drains} {
		begun := time.Now()
		wait("the draining node is in no answer", func() bool { return slices.Equal(answers(n, "meet.example.org"), only) })
		if took := time.Since(begun); took > 2*time.Second && tier.Long() {
			t.Errorf("it stayed in the answers for %v", took)
		}
		var own []netip.Addr
		wait("its own name is answered", func() bool { own = answers(n, string(drains.name)+".meet.example.org"); return len(own) > 0 })
		if !slices.Equal(own, []netip.Addr{netip.MustParseAddr("127.0.0.6")}) {
			t.Errorf("its own name: %v", own)
		}
	}
}
