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

// Policy is a set of allowed peers. The zero value allows none.
type Policy struct {
	members map[netip.AddrPort]struct{}
	hosts   map[netip.Addr]struct{} // of members
	ranges  []netip.Prefix
}

// New returns the policy for the media addresses of live members and the ranges that the operator opened.
func New(members []netip.AddrPort, ranges []netip.Prefix) *Policy {
	p := &Policy{members: make(map[netip.AddrPort]struct{}, len(members)), hosts: make(map[netip.Addr]struct{}, len(members))}
	for _, m := range members {
		m = unmap(m)
		if m.Port() == 0 || inRanges(m.Addr(), alwaysDenied) {
			continue
		}
		p.members[m] = struct{}{}
		p.hosts[m.Addr()] = struct{}{}
	}
	for _, r := range ranges {
		if r.Addr().Is4In6() && r.Bits() >= 96 {
			r = netip.PrefixFrom(r.Addr().Unmap(), r.Bits()-96)
		}
		r = r.Masked()
		if r.IsValid() {
			p.ranges = append(p.ranges, r)
		}
	}
	return p
}

// Allows reports whether packets may be relayed to and from an address and port.
func (p *Policy) Allows(peer netip.AddrPort) bool {
	peer = unmap(peer)
	if _, ok := p.members[peer]; ok {
		return true
	}
	return peer.Port() != 0 && p.inAllowedRange(peer.Addr())
}

// AllowsIP reports whether any port of an address is allowed. It decides permissions, which have no port (RFC 8656 9).
func (p *Policy) AllowsIP(ip netip.Addr) bool {
	ip = ip.Unmap()
	if _, ok := p.hosts[ip]; ok {
		return true
	}
	return p.inAllowedRange(ip)
}

func unmap(a netip.AddrPort) netip.AddrPort { return netip.AddrPortFrom(a.Addr().Unmap(), a.Port()) }

func (p *Policy) inAllowedRange(ip netip.Addr) bool {
	if len(p.ranges) == 0 || !ip.IsValid() || ip.Zone() != "" || inRanges(ip, alwaysDenied) {
		return false
	}
	if !slices.ContainsFunc(p.ranges, func(r netip.Prefix) bool { return r.Contains(ip) && coversExplicitly(r, ip) }) {
		return false
	}
	for _, v4 := range embeddedIPv4(ip) {
		if !p.inAllowedRange(v4) {
			return false
		}
	}
	return true
}

// coversExplicitly reports whether r lies within every reserved range that contains ip.
func coversExplicitly(r netip.Prefix, ip netip.Addr) bool {
	for _, block := range reserved {
		if block.Contains(ip) && (r.Bits() < block.Bits() || !block.Contains(r.Addr())) {
			return false
		}
	}
	return true
}

func inRanges(ip netip.Addr, ranges []netip.Prefix) bool {
	return slices.ContainsFunc(ranges, func(r netip.Prefix) bool { return r.Contains(ip) })
}
