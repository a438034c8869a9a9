// Package peer decides which peer addresses the TURN server relays to.
//
// # Rules
//
//  1. The exact media address and port of a live cluster member is allowed, even in a reserved range.
//  2. An address in a range that the operator has opened is allowed on any port except 0, subject to rules 3 to 5.
//  3. Multicast, broadcast and unspecified addresses are never allowed.
//  4. A reserved address (private, loopback, link-local, cloud metadata, documentation or translation; see reserved.go)
//     is allowed only if the opened range lies within the reserved range. So 0.0.0.0/0 opens the Internet but not the
//     operator's private network, 10.0.0.0/8 has to be listed explicitly, and 169.254.0.0/16 still does not open
//     169.254.169.254.
//  5. An IPv6 address that embeds an IPv4 address (NAT64, 6to4, Teredo, ISATAP, IPv4-compatible) is allowed only if
//     these rules allow the IPv4 address too. An IPv4-mapped address is treated as the IPv4 address.
//  6. Everything else is denied. Without opened ranges, a node relays nothing but conference media.
//
// The rules apply in both directions: a packet from a denied peer does not reach the client.
//
// It is an engine package. A [Policy] is immutable, so every packet can be checked without a lock.
package peer

import (
	"net/netip"
	"slices"
)

// Policy is what may be relayed to. The zero value is nothing.
type Policy struct {
	members map[netip.AddrPort]struct{}
	hosts   map[netip.Addr]struct{} // of members
	ranges  []netip.Prefix
}

// New returns the policy for the media addresses of live members and the ranges that the operator opened.
func New(members []netip.AddrPort, ranges []netip.Prefix) *Policy {
	p := &Policy{members: make(map[netip.AddrPort]struct{}, len(members)), hosts: make(map[netip.Addr]struct{}, len(members))}
	for _, m := range members {
		m = plain(m)
		if m.Port() == 0 || among(m.Addr(), never) {
			continue // nobody is there
		}
		p.members[m] = struct{}{}
		p.hosts[m.Addr()] = struct{}{}
	}
	for _, r := range ranges {
		if r.Addr().Is4In6() && r.Bits() >= 96 {
			r = netip.PrefixFrom(r.Addr().Unmap(), r.Bits()-96)
		}
		if r = r.Masked(); r.IsValid() {
			p.ranges = append(p.ranges, r)
		}
	}
	return p
}

// Allows reports whether packets go to, and come from, an address and port.
func (p *Policy) Allows(peer netip.AddrPort) bool {
	peer = plain(peer)
	if _, ok := p.members[peer]; ok {
		return true
	}
	return peer.Port() != 0 && p.opened(peer.Addr())
}

// AllowsIP reports whether there is any port at an address that packets go to. It is what a permission is asked with (RFC 8656
// 9), which knows no ports.
func (p *Policy) AllowsIP(ip netip.Addr) bool {
	ip = ip.Unmap()
	if _, ok := p.hosts[ip]; ok {
		return true
	}
	return p.opened(ip)
}

func plain(a netip.AddrPort) netip.AddrPort { return netip.AddrPortFrom(a.Addr().Unmap(), a.Port()) }

func (p *Policy) opened(ip netip.Addr) bool {
	if len(p.ranges) == 0 || !ip.IsValid() || ip.Zone() != "" || among(ip, never) {
		return false
	}
	if !slices.ContainsFunc(p.ranges, func(r netip.Prefix) bool { return r.Contains(ip) && means(r, ip) }) {
		return false
	}
	for _, v4 := range inside(ip) {
		if !p.opened(v4) {
			return false
		}
	}
	return true
}

// means reports whether a range that contains an address was meant to: it lies within every reserved range around the address.
func means(r netip.Prefix, ip netip.Addr) bool {
	for _, around := range reserved {
		if around.Contains(ip) && (r.Bits() < around.Bits() || !around.Contains(r.Addr())) {
			return false
		}
	}
	return true
}

func among(ip netip.Addr, ranges []netip.Prefix) bool {
	return slices.ContainsFunc(ranges, func(r netip.Prefix) bool { return r.Contains(ip) })
}
