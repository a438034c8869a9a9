// Package offer decides which TURN servers are advertised to a client, and in which order. It is an engine package.
//
// # Order
//
// The client's own node, the one that serves its media, comes first, and the others follow by the RTT of their link from it.
//
// If sessions fail over, a near node comes before the own. Chromium keeps only the candidate pairs of the first relay, so
// if one node is both relay and media node and it fails, the client has no path to its standby. The client's standby is
// preferred: its failure is the one that the own node notices at once, and repairs with an ICE restart.
//
// A node is near within 10 ms, or within 30 ms in the same region. Every packet of a relayed client travels between the
// relay and the media node, so a farther relay would add delay to the whole call to avoid a single interruption. It is
// only a fallback for a client that cannot reach the own node's TURN server.
//
// The order is only a preference. Media uses the relay whose candidate pair is checked and nominated first, and a relay
// that is 80 ms farther away is ready a quarter of a second later. So the order decides only between nodes that are
// close to each other, where the choice costs nothing. Atoll's own page keeps the order. Jitsi's client shuffles the
// list, so its users may have relay and media on the same node.
//
// Two nodes are advertised. Each further one would cost every client an allocation that it does not use.
//
// # Servers of one node
//
// A node is advertised by its IP addresses, which need neither a host name nor DNS. If the client connected through an
// address that the node does not know because of NAT, that address is advertised too. Each address is listed for UDP
// and for TCP. For TLS, each host name that a certificate covers is listed once; a node without such names is listed by
// its addresses. STUN servers come after all TURN servers.
//
// A host is formatted as in a URI (RFC 7065 3.1), with an IPv6 address in brackets. Jitsi's client appends the colon
// and the port to the host as it is, and a browser that is given one invalid URL makes no connection at all.
package offer

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"
)

const (
	nearRTT = 10 * time.Millisecond
	// nearRegionRTT is needed because a region is by default a country, which may span a continent.
	nearRegionRTT = 30 * time.Millisecond
	maxNodes      = 2
)

// Node is a node that may serve TURN.
type Node struct {
	Name       string
	Self       bool
	Standby    bool          // of the client
	SameRegion bool          // as the client's own node
	RTT        time.Duration // of the link to it; 0 if unknown
	Draining   bool
	Addresses  []netip.Addr // best first; each costs a client allocations
	Dialed     netip.Addr   // the address that the client connected to, if it is not among Addresses
	TURN       uint16       // port on UDP and TCP, 0: none
	TURNS      uint16       // port over TLS, 0: none
	Names      []Name       // for TURN over TLS; if empty, Addresses are used
}

// Name is a host that a certificate covers, with a port.
type Name struct {
	Host string
	Port uint16
}

// Server is one service entry (XEP-0215 3).
type Server struct {
	Type      string // stun, turn or turns
	Host      string // as in a URI: an IPv6 address has brackets
	Port      uint16
	Transport string // udp or tcp
}

// Servers returns the servers to advertise, best first. STUN servers come last and need no credential.
// failover says whether the own node's sessions have standbys.
func Servers(all []Node, failover bool) []Server {
	chosen := choose(all, failover)
	var servers []Server
	for _, n := range chosen {
		hosts := n.ipHosts()
		if n.TURN != 0 {
			for _, h := range hosts {
				servers = append(servers, Server{"turn", h, n.TURN, "udp"})
			}
			for _, h := range hosts {
				servers = append(servers, Server{"turn", h, n.TURN, "tcp"})
			}
		}
		if n.TURNS != 0 && len(n.Names) == 0 {
			for _, h := range hosts {
				servers = append(servers, Server{"turns", h, n.TURNS, "tcp"})
			}
		}
		for _, name := range n.Names {
			if s := (Server{"turns", uriHost(name.Host), name.Port, "tcp"}); !slices.Contains(servers, s) {
				servers = append(servers, s)
			}
		}
	}
	for _, n := range chosen {
		if n.TURN == 0 {
			continue
		}
		servers = append(servers, Server{"stun", uriHost(n.Addresses[0].String()), n.TURN, "udp"})
		if n.Dialed.IsValid() {
			servers = append(servers, Server{"stun", uriHost(n.Dialed.String()), n.TURN, "udp"})
		}
	}
	return servers
}

func choose(all []Node, failover bool) []Node {
	var others, own []Node
	for _, n := range all {
		switch {
		case n.TURN == 0 && n.TURNS == 0 || len(n.Addresses) == 0:
		case n.Self:
			own = append(own, n)
		case !n.Draining && n.RTT > 0: // a node without a heartbeat may be down
			others = append(others, n)
		}
	}
	slices.SortFunc(others, func(a, b Node) int { return cmp.Or(cmp.Compare(a.RTT, b.RTT), cmp.Compare(a.Name, b.Name)) })
	first := slices.IndexFunc(others, func(n Node) bool { return n.Standby && n.near() })
	if first < 0 {
		first = slices.IndexFunc(others, Node.near)
	}
	order := slices.Concat(own, others)
	if failover && first >= 0 {
		order = slices.Concat(others[first:first+1], own, others[:first], others[first+1:])
	}
	return order[:min(len(order), maxNodes)]
}

func (n Node) near() bool { return n.RTT <= nearRTT || n.SameRegion && n.RTT <= nearRegionRTT }

func (n Node) ipHosts() (hosts []string) {
	for _, ip := range n.Addresses {
		hosts = append(hosts, uriHost(ip.String()))
	}
	if n.Dialed.IsValid() {
		hosts = append(hosts, uriHost(n.Dialed.String()))
	}
	return hosts
}

// uriHost formats a name or an address as the host of a URI.
func uriHost(host string) string {
	if strings.Contains(host, ":") {
		return "[" + host + "]"
	}
	return host
}
