// Package address decides which addresses and names a node tells clients and other nodes: in ICE candidates, TURN and STUN URLs, DNS
// answers, gossip and node URLs. It is an engine: node/internal/netif reads the [Machine], and node/internal/discovery
// and node/internal/sites query peers and DNS.
//
// # Addresses of the machine
//
// [Machine.Usable] never returns tentative or link-local addresses, nor those of an interface that is down. The following count only
// when there is nothing better:
//
//   - temporary and deprecated addresses, unless the machine has no stable one of the same family and scope;
//   - private addresses of container and VM bridges, which many machines share, and addresses of interfaces without carrier;
//   - loopback.
//
// The rest is ranked: private addresses of VPNs last, then IPv4 before IPv6, which every node of a mixed cluster has, public before
// private, and the interface of the default route before others. The kernel's order only breaks ties.
//
// # Who is told what
//
// [Decide] applies the settings to that list. --advertise replaces it. A listener that is bound to one address is told at that address,
// or at the one that a NAT translates to it. Among equals, clients are first told the address of the HTTPS listener, then one that the
// domain resolves to.
//
// Gossip has one address. It is the best one, unless other nodes show that the cluster lives on another network: see [Joined] and [Elect].
//
// [Tracker] holds the list still while the best address is briefly gone.
//
// # Names
//
// A certificate that covers <node>.<domain> does not make it resolve. [Judge] says where a node's name leads, and [Site] what clients
// are told in its place: the domain leads to some node, and every node relays media and proxies bridge channels for every other.
package address
