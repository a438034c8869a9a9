package address

import (
	"cmp"
	"net/netip"
	"regexp"
	"slices"
)

// Machine is the addresses of all network interfaces, in the kernel's order.
type Machine []Address

// Address is one address of an interface.
type Address struct {
	IP        netip.Addr
	Interface string

	Down         bool
	NoCarrier    bool
	PointToPoint bool
	DefaultRoute bool // the default route of this address's family leaves by the interface, or would without a VPN

	Temporary  bool // RFC 8981
	Deprecated bool // RFC 4862 5.5.4
	Tentative  bool // duplicate address detection runs, or has failed
}

// Nothing but its name tells a bridge for containers from one that holds the machine's uplink.
var (
	containerNames = regexp.MustCompile(`^(docker|br-[0-9a-f]{12}$|virbr|cni|veth|podman|lx[cd]br|incusbr|flannel|cali|cilium_|kube-|nodelocaldns|` +
		`tunl0$|vxlan[.-].*calico|weave$|vboxnet|vmnet|mpqemubr)`)
	vpnNames = regexp.MustCompile(`^(wg|tun|tap|utun|tailscale|zt|nebula|ipsec)`)
)

func (a Address) container() bool {
	return !a.DefaultRoute && !Public(a.IP) && containerNames.MatchString(a.Interface)
}

// Tunnel reports whether the interface is that of a VPN, or another tunnel.
func (a Address) Tunnel() bool { return a.PointToPoint || vpnNames.MatchString(a.Interface) }

func (a Address) transient() bool { return a.Temporary || a.Deprecated }

// tier sorts addresses into groups of which only the first that has any is told.
type tier int

const (
	regular tier = iota
	bridged
	unplugged
	loopback
	unusable
)

func (a Address) tier() tier {
	switch {
	case a.Down, a.Tentative, !a.IP.IsGlobalUnicast() && !a.IP.IsLoopback():
		return unusable
	case a.IP.IsLoopback():
		return loopback
	case a.NoCarrier:
		return unplugged
	case a.container():
		return bridged
	}
	return regular
}

// Assigned returns the addresses at which the machine takes packets, whether they are told or not.
func (m Machine) Assigned() (all []netip.Addr) {
	for _, a := range m {
		if !a.Down {
			all = append(all, a.IP)
		}
	}
	return all
}

// Has reports whether an address is one of [Machine.Assigned].
func (m Machine) Has(ip netip.Addr) bool {
	return slices.ContainsFunc(m, func(a Address) bool { return a.IP == ip && !a.Down })
}

// Usable returns the addresses that others are told, the best first. Preferred addresses come first among those of their family and scope,
// and count although they are deprecated: operators mark service addresses so, to keep outgoing connections off them.
func (m Machine) Usable(preferred ...netip.Addr) []netip.Addr {
	var all []netip.Addr
	seen := make(map[netip.Addr]bool)
	for _, a := range m.ranked(preferred) {
		if !seen[a.IP] {
			all, seen[a.IP] = append(all, a.IP), true
		}
	}
	return all
}

func (m Machine) ranked(preferred []netip.Addr) []Address {
	best := loopback
	for _, a := range m {
		best = min(best, a.tier())
	}
	preference := func(a Address) int {
		if i := slices.Index(preferred, a.IP); i >= 0 {
			return i
		}
		return len(preferred)
	}
	superseded := func(a Address) bool {
		return a.transient() && !slices.Contains(preferred, a.IP) && slices.ContainsFunc(m, func(b Address) bool {
			return b.tier() == best && !b.transient() && sameScope(a.IP, b.IP) && (a.Tunnel() || !b.Tunnel())
		})
	}
	all := slices.DeleteFunc(slices.Clone(m), func(a Address) bool { return a.tier() != best || superseded(a) })
	slices.SortStableFunc(all, func(a, b Address) int {
		last := func(is func(Address) bool) int { return number(is(a)) - number(is(b)) }
		return cmp.Or(
			last(func(x Address) bool { return x.Tunnel() && !Public(x.IP) && !slices.Contains(preferred, x.IP) }),
			last(func(x Address) bool { return x.IP.Is6() }),
			last(func(x Address) bool { return !Public(x.IP) }),
			preference(a)-preference(b),
			last(Address.Tunnel),
			last(func(x Address) bool { return x.Deprecated }),
			last(func(x Address) bool { return !x.DefaultRoute }),
		)
	})
	return all
}

func number(b bool) int {
	if b {
		return 1
	}
	return 0
}
