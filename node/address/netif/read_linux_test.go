package netif

import (
	"net/netip"
	"os"
	"os/exec"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/atoll-mesh/atoll/node/address"
)

// server has a VPN that takes the default route as OpenVPN does, with two halves above the uplink's.
const server = `
for name in lan wan wg0 idle off; do ip link add $name type veth peer name $name-end; done
for name in lan wan wg0; do ip link set $name up; ip link set $name-end up; done
ip link set idle up
ip addr add 10.0.0.5/24 dev lan
ip addr add 10.0.0.6/24 dev lan
ip addr add 192.0.2.7/24 dev wan
ip addr add 10.8.0.2 peer 10.8.0.1 dev wg0
ip addr add 10.1.0.5/24 dev idle
ip addr add 10.2.0.5/24 dev off
ip addr add 2001:db8::5/64 dev lan nodad
ip addr add 2001:db8:1::5/64 dev wan nodad preferred_lft 0
ip addr add 2001:db8:2::5/64 dev idle
ip route add default via 192.0.2.1
ip route add 0.0.0.0/1 dev wg0
ip route add 128.0.0.0/1 dev wg0
ip route add ::/0 dev lan
`

func TestRead(t *testing.T) {
	const inside = "ATOLL_TEST_ALONE"
	if os.Getenv(inside) == "" {
		if out, err := exec.CommandContext(t.Context(), "unshare", "-rn", "sh", "-ec", server).CombinedOutput(); err != nil {
			t.Skipf("no network namespace with such interfaces: %v %s", err, out)
		}
		c := exec.CommandContext(t.Context(), "unshare", "-rn", "sh", "-ec", server+`exec "$0" -test.run '^TestRead$'`, os.Args[0])
		c.Env = append(os.Environ(), inside+"=1")
		if out, err := c.CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
		return
	}
	got, err := Read()
	if err != nil {
		t.Fatal(err)
	}
	ip := netip.MustParseAddr
	want := address.Machine{
		{IP: ip("10.0.0.5"), Interface: "lan"},
		{IP: ip("10.0.0.6"), Interface: "lan"},
		{IP: ip("192.0.2.7"), Interface: "wan", DefaultRoute: true},
		{IP: ip("10.8.0.2"), Interface: "wg0", DefaultRoute: true},
		{IP: ip("10.1.0.5"), Interface: "idle", NoCarrier: true},
		{IP: ip("10.2.0.5"), Interface: "off", Down: true, NoCarrier: true},
		{IP: ip("2001:db8::5"), Interface: "lan", DefaultRoute: true},
		{IP: ip("2001:db8:1::5"), Interface: "wan", Deprecated: true},
		{IP: ip("2001:db8:2::5"), Interface: "idle", NoCarrier: true, Tentative: true},
	}
	if diff := cmp.Diff(want, got, cmpopts.EquateComparable(netip.Addr{}),
		cmpopts.IgnoreSliceElements(func(a address.Address) bool { return a.IP.IsLinkLocalUnicast() })); diff != "" {
		t.Error(diff)
	}
}
