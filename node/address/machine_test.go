package address

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
)

// machine reads "interface address flag...; ...".
func machine(text string) (m Machine) {
	for line := range strings.SplitSeq(text, ";") {
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		is := func(flag string) bool { return slices.Contains(words[2:], flag) }
		m = append(m, Address{
			Interface: words[0], IP: netip.MustParseAddr(words[1]),
			Down: is("down"), NoCarrier: is("nocarrier"), PointToPoint: is("p2p"), DefaultRoute: is("default"),
			Temporary: is("temporary"), Deprecated: is("deprecated"), Tentative: is("tentative"),
		})
	}
	return m
}

func parseAll(text string) (all []netip.Addr) {
	for _, one := range strings.Fields(text) {
		all = append(all, netip.MustParseAddr(one))
	}
	return all
}

func list[T any](all []T) string {
	return strings.TrimSuffix(strings.TrimPrefix(fmt.Sprint(all), "["), "]")
}

// TestMachines holds for the interfaces in the order given and in the opposite one.
func TestMachines(t *testing.T) {
	for name, c := range map[string]struct{ machine, want string }{
		"private interface first":   {"lan 10.0.0.5; wan 198.51.100.7 default", "198.51.100.7 10.0.0.5"},
		"no default route":          {"lan 10.0.0.5; wan 198.51.100.7", "198.51.100.7 10.0.0.5"},
		"two private networks":      {"storage 10.9.0.5; eth0 192.168.1.5 default", "192.168.1.5 10.9.0.5"},
		"two public networks":       {"eth1 203.0.113.7; eth0 198.51.100.7 default", "198.51.100.7 203.0.113.7"},
		"public address at lo":      {"lo 198.51.100.7; eth0 10.0.0.5 default", "198.51.100.7 10.0.0.5"},
		"docker":                    {"docker0 172.17.0.1; br-0123456789ab 172.18.0.1; eth0 10.0.0.5", "10.0.0.5"},
		"libvirt and kubernetes":    {"virbr0 192.168.122.1; cni0 10.42.0.1; flannel.1 10.42.0.0; eth0 10.0.0.5 default", "10.0.0.5"},
		"the uplink is a bridge":    {"docker0 172.17.0.1; br0 10.0.0.5 default; br-lan 192.168.1.1", "10.0.0.5 192.168.1.1"},
		"inside a container":        {"veth0 172.17.0.2 default; eth1 10.0.0.5", "172.17.0.2 10.0.0.5"},
		"bridges alone":             {"virbr0 192.168.122.1; docker0 172.17.0.1 nocarrier", "192.168.122.1"},
		"down, and without carrier": {"eth0 198.51.100.7 down; eth1 203.0.113.7 nocarrier; eth2 10.0.0.5", "10.0.0.5"},
		"no carrier yet":            {"eth0 10.0.0.5 nocarrier", "10.0.0.5"},
		"VPN with the default route": {
			"wg0 10.8.0.2 default; eth0 192.168.1.5", "192.168.1.5 10.8.0.2",
		},
		"VPN of any name":     {"office 10.8.0.2 p2p default; eth0 192.168.1.5", "192.168.1.5 10.8.0.2"},
		"tailscale":           {"tailscale0 100.64.0.5 default; tailscale0 fd7a:115c:a1e0::5; eth0 198.51.100.7", "198.51.100.7 100.64.0.5 fd7a:115c:a1e0::5"},
		"PPPoE":               {"eth0 192.168.1.1; ppp0 198.51.100.7 p2p default", "198.51.100.7 192.168.1.1"},
		"a proxy's tunnel":    {"Meta 198.18.0.1 p2p default; eth0 192.168.1.5", "192.168.1.5 198.18.0.1"},
		"link-local":          {"eth0 169.254.3.4; eth0 fe80::1; eth1 10.0.0.5", "10.0.0.5"},
		"ULA before global":   {"eth0 fd00::5; eth0 2001:db8::5; eth0 10.0.0.5", "10.0.0.5 2001:db8::5 fd00::5"},
		"site-local":          {"eth0 fec0::5 default; eth1 2001:db8::5", "2001:db8::5 fec0::5"},
		"temporary":           {"eth0 2001:db8::a temporary; eth0 2001:db8::b temporary deprecated; eth0 2001:db8::5", "2001:db8::5"},
		"temporary alone":     {"eth0 2001:db8::b temporary deprecated; eth0 2001:db8::a temporary; eth0 fd00::5", "2001:db8::a 2001:db8::b fd00::5"},
		"deprecated prefix":   {"eth0 2001:db8:1::5 deprecated; eth0 2001:db8:2::5", "2001:db8:2::5"},
		"tentative":           {"eth0 2001:db8::5 tentative; eth0 10.0.0.5", "10.0.0.5"},
		"IPv6 only, docker":   {"docker0 172.17.0.1; eth0 2001:db8::5 default", "2001:db8::5"},
		"IPv6 only, IPv4 VPN": {"wg0 10.8.0.2; eth0 2001:db8::5 default", "2001:db8::5 10.8.0.2"},
		"no network":          {"lo ::1; eth0 fe80::1", "127.0.0.1 ::1"},
		"one address twice":   {"eth0 10.0.0.5; eth1 10.0.0.5", "10.0.0.5"},
	} {
		m := machine("lo 127.0.0.1;" + c.machine)
		for range 2 {
			if got := list(m.Usable()); got != c.want {
				t.Errorf("%s: %s, want %s", name, got, c.want)
			}
			slices.Reverse(m)
		}
	}
}

func TestLimitKeepsEveryFamilyAndScope(t *testing.T) {
	all := parseAll("198.51.100.1 198.51.100.2 198.51.100.3 198.51.100.4 10.0.0.5 10.0.0.6 2001:db8::5")
	if got, want := list(Limit(all, 4, func(ip netip.Addr) netip.Addr { return ip })), "198.51.100.1 198.51.100.2 10.0.0.5 2001:db8::5"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestTracker(t *testing.T) {
	const (
		second, minute = time.Second, time.Minute
		docker         = "lo 127.0.0.1; docker0 172.17.0.1;"
		lease          = docker + "eth0 10.0.0.5 default;"
	)
	type step struct {
		after         time.Duration
		machine, want string
		waiting       bool
	}
	for name, steps := range map[string][]step{
		"the same lease":       {{0, lease, "10.0.0.5", false}, {second, docker, "10.0.0.5", true}, {minute, lease, "10.0.0.5", false}, {returnTime - second, docker, "10.0.0.5", true}},
		"a new lease":          {{0, lease, "10.0.0.5", false}, {second, docker, "10.0.0.5", true}, {minute, docker + "eth0 10.0.0.6", "10.0.0.6", false}},
		"another family":       {{0, lease, "10.0.0.5", false}, {second, docker + "eth0 fd00::7", "10.0.0.5", true}},
		"at once":              {{0, lease, "10.0.0.5", false}, {second, docker + "eth1 192.0.2.7", "192.0.2.7", false}},
		"the uplink is gone":   {{0, lease, "10.0.0.5", false}, {second, docker, "10.0.0.5", true}, {returnTime, docker, "172.17.0.1", false}},
		"no network":           {{0, lease, "10.0.0.5", false}, {second, "lo 127.0.0.1", "10.0.0.5", true}, {2 * returnTime, "lo 127.0.0.1", "10.0.0.5", true}},
		"the cable is out":     {{0, lease, "10.0.0.5", false}, {second, docker + "eth0 10.0.0.5 nocarrier", "10.0.0.5", true}},
		"a container starts":   {{0, lease, "10.0.0.5", false}, {second, docker + "br-0123456789ab 172.18.0.1", "10.0.0.5", true}},
		"one more":             {{0, lease, "10.0.0.5", false}, {second, lease + "eth0 fd00::7", "10.0.0.5 fd00::7", false}},
		"the network comes up": {{0, "lo 127.0.0.1", "127.0.0.1", false}, {second, "eth0 2001:db8::7", "2001:db8::7", false}},
		"the public one flaps": {{0, "lan 10.0.0.5; wan 192.0.2.7 default", "192.0.2.7 10.0.0.5", false}, {second, "lan 10.0.0.5", "192.0.2.7 10.0.0.5", true}},
		"added, then removed":  {{0, "eth0 192.0.2.7; eth0 192.0.2.8", "192.0.2.7 192.0.2.8", false}, {second, "eth0 192.0.2.8", "192.0.2.8", false}},
		"the next prefix": {
			{0, "eth0 2001:db8:1::5; eth0 2001:db8:2::5", "2001:db8:1::5 2001:db8:2::5", false},
			{second, "eth0 2001:db8:1::5 deprecated; eth0 2001:db8:2::5", "2001:db8:2::5", false},
		},
	} {
		var tracker Tracker
		now := time.Unix(1e9, 0)
		for i, s := range steps {
			now = now.Add(s.after)
			if m, waiting := tracker.Update(now, machine(s.machine)); list(m.Usable()) != s.want || waiting != s.waiting {
				t.Errorf("%s, step %d: %v, waiting %v; want %s, %v", name, i, m.Usable(), waiting, s.want, s.waiting)
			}
		}
	}
}
