package address

import (
	"net/netip"
	"slices"
)

// lacking returns the families, true for IPv4, in which a machine has addresses and no public one.
func lacking(mine []netip.Addr) (all []bool) {
	for _, v4 := range []bool{true, false} {
		in := func(ip netip.Addr) bool { return ip.Is4() == v4 && !ip.IsLoopback() }
		if slices.ContainsFunc(mine, in) && !slices.ContainsFunc(mine, func(ip netip.Addr) bool { return in(ip) && Public(ip) }) {
			all = append(all, v4)
		}
	}
	return all
}

// Private reports whether the Internet does not reach a machine by what it has. A public IPv4 address is enough: an IPv6 one for the own network
// alone is usual beside it.
func Private(mine []netip.Addr) bool {
	return len(lacking(mine)) > 0 && !slices.ContainsFunc(mine, func(ip netip.Addr) bool { return ip.Is4() && Public(ip) })
}

// Translated returns the addresses at which a machine is seen, of those that somebody tells: one for each family in which it has no
// public one of its own. Of several none is taken: one would be a guess.
func Translated(mine, told []netip.Addr) (all []netip.Addr) {
	for _, v4 := range lacking(mine) {
		var fit []netip.Addr
		for _, ip := range told {
			ip = ip.Unmap()
			if ip.Is4() == v4 && Public(ip) && !slices.Contains(fit, ip) {
				fit = append(fit, ip)
			}
		}
		if len(fit) == 1 {
			all = append(all, fit[0])
		}
	}
	return all
}

// BehindNAT returns the addresses of the own media that this machine does not have, with where the socket is.
func (m Machine) BehindNAT(told []netip.AddrPort, bound netip.AddrPort) map[netip.AddrPort]netip.AddrPort {
	away := make(map[netip.AddrPort]netip.AddrPort)
	for _, t := range told {
		local := bound.Addr().Unmap()
		switch {
		case m.Has(t.Addr()):
			continue
		case !local.IsUnspecified():
			if local.Is4() != t.Addr().Is4() {
				continue // a relay of the one family does not send to the other
			}
		case t.Addr().Is4():
			local = netip.AddrFrom4([4]byte{127, 0, 0, 1})
		default:
			local = netip.IPv6Loopback()
		}
		away[t] = netip.AddrPortFrom(local, bound.Port())
	}
	return away
}

// Answering returns those of a node's addresses at which a server can be asked that listens at some. Of a family where it listens at
// none of them, but somewhere, something stands before it and passes questions on: address translation, or another server.
func Answering(told []netip.Addr, listens []netip.AddrPort) (all []netip.Addr) {
	for _, v4 := range []bool{true, false} {
		var family, exact []netip.Addr
		somewhere, everywhere := false, false
		for _, l := range listens {
			somewhere = somewhere || l.Addr().Unmap().Is4() == v4
			everywhere = everywhere || l.Addr().IsUnspecified() && (l.Addr().Is6() || v4)
		}
		for _, ip := range told {
			if ip.Is4() != v4 {
				continue
			}
			family = append(family, ip)
			if slices.ContainsFunc(listens, func(l netip.AddrPort) bool { return l.Addr().Unmap() == ip }) {
				exact = append(exact, ip)
			}
		}
		switch {
		case everywhere, somewhere && len(exact) == 0:
			all = append(all, family...)
		default:
			all = append(all, exact...)
		}
	}
	return all
}
