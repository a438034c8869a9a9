package node

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/geo/dns/zone"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/edge/socket"
	"github.com/atoll-mesh/atoll/node/internal/address"
	"github.com/atoll-mesh/atoll/node/internal/cluster"
)

// dnsBeat is how often the zone is compared with the members: a node that drains or died is in no answer so much later.
const dnsBeat = 200 * time.Millisecond

// listenDNS opens the DNS port.
func (n *Node) listenDNS() error {
	if len(n.cfg.DNS) == 0 {
		return nil
	}
	if n.cfg.Domain == "localhost" {
		return fmt.Errorf("--dns: there is no domain to answer for, and the cluster said none; want --domain NAME beside it")
	}
	var at []string
	for _, a := range n.cfg.DNS {
		at = append(at, a.String())
	}
	var err error
	n.dns, err = dns.Listen(dns.Config{Listen: at, Packets: socket.ListenPacket, Domain: n.cfg.Domain, Name: string(n.name), Locate: n.homing.Locate, Log: n.log})
	if err != nil {
		return fmt.Errorf("--dns: %w", err)
	}
	return nil
}

// keepZone tells the DNS server who is there, until the node stops.
func (n *Node) keepZone() {
	ticker := time.NewTicker(dnsBeat)
	defer ticker.Stop()
	for {
		n.refreshZone()
		select {
		case <-ticker.C:
		case <-n.stopping:
			return
		}
	}
}

// refreshZone tells the DNS server what it answers from now on. It does nothing before the node knows who is there.
func (n *Node) refreshZone() {
	if n.dns != nil && (n.cluster.Mesh() != nil || n.cfg.Mesh.Off) {
		n.dns.Set(n.zoneNodes(), n.added()...)
	}
}

// zoneNodes returns the living nodes as DNS shows them.
func (n *Node) zoneNodes() []zone.Node {
	var all []zone.Node
	living := n.cluster.Alive()
	var open []netip.Addr // of the nodes that take new clients
	for _, m := range living {
		if !m.Drain {
			open = append(open, cluster.DNSAddresses(m.Meta)...)
		}
	}
	for _, m := range living {
		one := zone.Node{Node: n.placed(m), Mesh: m.Addr.Port(), Since: m.Started, Internal: address.Internal(cluster.DNSAddresses(m.Meta), open)}
		if m.DNS {
			one.NameServer = slices.DeleteFunc(slices.Concat(one.IPv4, one.IPv6), func(ip netip.Addr) bool {
				return len(m.DNSAt) > 0 && !slices.Contains(m.DNSAt, ip)
			})
		}
		all = append(all, one)
	}
	return all
}

// placed returns a member as geo/place knows it. Its addresses are those by which clients send it media: the public ones when it has
// any, since nobody outside reaches the others.
func (n *Node) placed(m member.Member) place.Node {
	node := place.Node{
		Name: string(m.Name), URL: m.URL, Region: m.Region, Location: place.Location{Lat: float64(m.Lat) / 100, Lon: float64(m.Lon) / 100}, Located: m.Located,
		Load: m.Load, Oldest: m.Oldest, Newest: m.Newest, Draining: m.Drain,
	}
	all := cluster.DNSAddresses(m.Meta)
	if m.Self { // gossip does not say where the listeners of others are bound
		all = n.addresses.Plan().Serving(all, m.DNSAt)
	}
	for _, ip := range all {
		if ip.Is4() {
			node.IPv4 = append(node.IPv4, ip)
		} else {
			node.IPv6 = append(node.IPv6, ip)
		}
	}
	return node
}

// nameServer returns those of the node's addresses at which it answers for the domain.
func (n *Node) nameServer(ports []netip.AddrPort) []netip.Addr {
	if n.dns == nil {
		return nil
	}
	return address.Answering(address.ForDNS(address.IPs(ports)), n.dns.Addrs())
}
