package address

import (
	"cmp"
	"net/netip"
	"slices"
)

// Joined returns the gossip address for a node that starts, from the address at which the first node to answer sees it. It is the zero value
// when the best of the node's mesh addresses will do.
func Joined(mesh []netip.Addr, seen netip.Addr) netip.Addr {
	// A name with both families leads to either at random, and not every node has IPv6.
	if slices.Index(mesh, seen) <= 0 || seen.Is6() && mesh[0].Is4() && Public(mesh[0]) {
		return netip.Addr{}
	}
	return seen
}

// Witness is what another node says of this one.
type Witness struct {
	Sees    netip.Addr   // the source address of this node's question
	Reaches []netip.Addr // where it finds this node's gossip port
}

// Elect returns the one of a node's mesh addresses, the best first, that gossip is to use in place of the current one, or the zero value
// to stay. It is the address that most witnesses reach. Of equals, a private one at which all of them see the node comes first, since the
// cluster was built on that network, and then the current one. A node never follows another to a public address without need, so two
// nodes do not swap places for ever.
func Elect(mesh []netip.Addr, current netip.Addr, witnesses []Witness) netip.Addr {
	if len(mesh) == 0 {
		return netip.Addr{}
	}
	reached := func(ip netip.Addr) (count int) {
		for _, w := range witnesses {
			count += number(slices.Contains(w.Reaches, ip))
		}
		return count
	}
	shared := func(ip netip.Addr) int {
		return number(!Public(ip) && !slices.ContainsFunc(witnesses, func(w Witness) bool { return w.Sees != ip }))
	}
	best := slices.MaxFunc(mesh, func(a, b netip.Addr) int {
		return cmp.Or(reached(a)-reached(b), shared(a)-shared(b), number(a == current)-number(b == current))
	})
	if best == current || reached(best) == 0 {
		return netip.Addr{}
	}
	return best
}
