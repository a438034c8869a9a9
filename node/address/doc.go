// Package address decides which addresses and host names a node advertises to clients and other nodes: in ICE
// candidates, TURN and STUN URLs, DNS answers, gossip and node URLs. It is an engine package: node/address/netif reads
// the [Machine], and node/address/discovery and node/dns/namecheck query peers and DNS.
//
// # Local addresses
//
// [Machine.Usable] never returns tentative or link-local addresses, nor those of an interface that is down. It returns
// the following only if there is nothing better:
//
//   - temporary and deprecated addresses, if the machine has no stable one of the same family and scope;
//   - private addresses of container and VM bridges, which many machines share, and addresses of interfaces without
//     carrier;
//   - loopback addresses.
//
// The result is sorted by these criteria, in order: private VPN addresses come last; IPv4 comes before IPv6, because
// every node of a mixed cluster has it; public comes before private; and the interface of the default route comes
// before others. The kernel's order only breaks ties.
//
// # Advertised addresses
//
// [Decide] applies the settings to that list, and --advertise replaces it. A listener that is bound to one address is
// advertised at that address, or at the external address that a NAT maps to it. Among equally ranked addresses, clients
// get that of the HTTPS listener first, and then one that the domain resolves to.
//
// Gossip uses a single address. It is the best-ranked one, unless other nodes show that the cluster is on another
// network: see [Joined] and [Elect].
//
// [Tracker] keeps the list unchanged while the best address is briefly missing.
//
// # Host names
//
// A certificate may cover <node>.<domain> although that name does not resolve. [Judge] determines what a node's name
// resolves to, and [Site] what is advertised to clients instead. The domain can stand in for the name because it
// resolves to some node, and every node relays media and proxies bridge channels for every other.
package address
