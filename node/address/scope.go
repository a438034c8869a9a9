package address

import (
	"net/netip"
	"slices"
)

var (
	// unrouted are the IPv4 ranges beside those of RFC 1918 that machines have and the Internet does not route (RFC 6890).
	unrouted = []netip.Prefix{
		netip.MustParsePrefix("100.64.0.0/10"), // carrier-grade NAT, Tailscale
		netip.MustParsePrefix("192.0.0.0/24"),  // 464XLAT, DS-Lite
		netip.MustParsePrefix("198.18.0.0/15"), // benchmarking, the tunnels of proxy clients
		netip.MustParsePrefix("240.0.0.0/4"),   // reserved, the pods of some Kubernetes clusters
	}
	globalIPv6 = netip.MustParsePrefix("2000::/3")
)

// Public reports whether the Internet routes to an address.
func Public(ip netip.Addr) bool {
	ip = ip.Unmap()
	if ip.Is6() {
		return globalIPv6.Contains(ip)
	}
	return ip.IsGlobalUnicast() && !ip.IsPrivate() && !slices.ContainsFunc(unrouted, func(p netip.Prefix) bool { return p.Contains(ip) })
}

// sameScope reports whether two addresses are of one family, and both public or both not.
func sameScope(a, b netip.Addr) bool { return a.Is4() == b.Is4() && Public(a) == Public(b) }

// IPs returns the addresses of some ports, each once, in their order.
func IPs(ports []netip.AddrPort) (all []netip.Addr) {
	for _, p := range ports {
		all = appendNew(all, p.Addr().Unmap())
	}
	return all
}

func appendNew[T comparable](all []T, more ...T) []T {
	for _, one := range more {
		if !slices.Contains(all, one) {
			all = append(all, one)
		}
	}
	return all
}

// Limit cuts a ranked list to at most limit entries. The first of each family and scope survives before any second one does.
func Limit[T any](all []T, limit int, ip func(T) netip.Addr) []T {
	if len(all) <= limit {
		return all
	}
	var firsts, others []int
	for i, one := range all {
		if slices.ContainsFunc(firsts, func(k int) bool { return sameScope(ip(all[k]), ip(one)) }) {
			others = append(others, i)
		} else {
			firsts = append(firsts, i)
		}
	}
	kept := append(firsts, others...)[:limit]
	slices.Sort(kept)
	out := make([]T, limit)
	for i, k := range kept {
		out[i] = all[k]
	}
	return out
}

// ForDNS returns the addresses of a node that DNS answers with: the public ones when it has any.
func ForDNS(all []netip.Addr) []netip.Addr {
	if !slices.ContainsFunc(all, Public) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(ip netip.Addr) bool { return !Public(ip) })
}

// Internal reports whether a node has only private addresses while the cluster, which has the others, serves the Internet. Clients are not sent to
// such a node. Public IPv6 addresses prove nothing: machines of an intranet have them too.
func Internal(node, cluster []netip.Addr) bool {
	return !slices.ContainsFunc(node, Public) && slices.ContainsFunc(cluster, func(ip netip.Addr) bool { return ip.Is4() && Public(ip) })
}

// ForTURN returns the addresses of a node that TURN URLs name: the first of each family and, where that is private, the first public one
// too. Public ones lead. Each further address would cost every client an allocation.
func ForTURN(all []netip.Addr) []netip.Addr {
	var public, private []netip.Addr
	for _, ip := range all {
		family := func(other netip.Addr) bool { return other.Is4() == ip.Is4() }
		switch {
		case slices.ContainsFunc(public, family):
		case Public(ip):
			public = append(public, ip)
		case !slices.ContainsFunc(private, family):
			private = append(private, ip)
		}
	}
	return append(public, private...)
}
