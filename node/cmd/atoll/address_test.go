package main

import (
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/atoll-mesh/atoll/tools/freeport"
)

// inNamespace is the variable that is set when the test runs in its own network namespace.
const inNamespace = "TEST_ALONE"

// TestAddressChangesAreDetected starts a node on a machine without a network, which then gets an address and later another one.
func TestAddressChangesAreDetected(t *testing.T) {
	if os.Getenv(inNamespace) == "" {
		if out, err := exec.CommandContext(t.Context(), "unshare", "-rn", "ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
			t.Skipf("no network of its own: %v %s", err, out)
		}
		c := exec.CommandContext(t.Context(), "unshare", "-rn", os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.v")
		c.Env = append(os.Environ(), inNamespace+"=1")
		if out, err := c.CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
		return
	}
	ip := func(args ...string) {
		t.Helper()
		if out, err := exec.CommandContext(t.Context(), "ip", args...).CombinedOutput(); err != nil {
			t.Fatalf("ip %q: %v %s", args, err, out)
		}
	}
	ip("link", "set", "lo", "up")
	ip("link", "add", "dev", "idle", "type", "veth", "peer", "name", "other")
	ip("addr", "add", "192.0.2.99/32", "dev", "idle") // must not be advertised
	home := netip.AddrFrom4([4]byte{127, 0, 0, 1})
	p := &process{ip: home, dns: netip.MustParseAddrPort(freeport.At(t, home)), admin: freeport.Get(t)}
	p.start(t, "run", "--http", ":0", "--https", "off", "--turn", ":0", "--media", ":0", "--mesh", ":0", "--admin", p.admin, "--dns", p.dns.String(), "--domain", testDomain, "--data", t.TempDir())
	advertises := func(what string, address string) {
		t.Helper()
		waitFor(t, waitTimeout, what, func() bool { return slices.Equal(p.answers(t), []netip.Addr{netip.MustParseAddr(address)}) })
	}
	advertises("alone it is at loopback", "127.0.0.1")
	ip("addr", "add", "192.0.2.50/32", "dev", "lo")
	advertises("the network is there", "192.0.2.50")
	ip("addr", "del", "192.0.2.50/32", "dev", "lo")
	ip("addr", "add", "192.0.2.60/32", "dev", "lo")
	advertises("the machine has another address", "192.0.2.60")
}
