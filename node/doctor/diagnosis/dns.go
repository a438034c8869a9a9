package diagnosis

import (
	"context"
	"net"
	"net/netip"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/geo/dns/zone"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
)

func (c *Collector) dns(ctx context.Context) doctor.DNS {
	f := doctor.DNS{Serves: len(c.DNSAddrs) > 0, RecordsErr: c.RecordsProblem(), SelfTest: map[string]string{}, DeadNodes: map[netip.Addr]string{}}
	for _, node := range c.ZoneNodes() {
		f.NodeAddresses = append(append(f.NodeAddresses, node.IPv4...), node.IPv6...)
		if len(node.NameServer) > 0 {
			f.Nodes = append(f.Nodes, node.Name+"."+c.Domain)
		}
	}
	for _, node := range zone.NameServers(c.ZoneNodes()) {
		f.Listed = append(f.Listed, node.Name+"."+c.Domain)
	}
	for _, m := range c.Cluster.Peers() {
		if m.State != member.Alive {
			for _, ip := range cluster.DNSAddresses(m.Meta) {
				f.DeadNodes[ip] = string(m.Name)
			}
		}
	}
	if c.Domain == "localhost" {
		return f
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	if f.Serves {
		c.queryOwnServer(ctx, &f)
		servers, err := net.DefaultResolver.LookupNS(ctx, c.Domain)
		if err != nil {
			f.ServerErr = err.Error()
		}
		for _, s := range servers {
			f.Servers = append(f.Servers, strings.TrimSuffix(s.Host, "."))
		}
	}
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", c.Domain)
	if err != nil {
		f.LookupErr = err.Error()
	}
	for _, ip := range found {
		f.Addresses = append(f.Addresses, ip.Unmap())
	}
	return f
}

// queryOwnServer asks each of the node's DNS ports for the SOA record, over UDP and TCP.
func (c *Collector) queryOwnServer(ctx context.Context, f *doctor.DNS) {
	for _, at := range c.DNSAddrs {
		if f.Port != 53 {
			f.Port = at.Port()
		}
		if at.Addr().IsUnspecified() {
			at = netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), at.Port())
		}
		for _, network := range []string{"udp", "tcp"} {
			reply, err := dns.Query(ctx, network, at, c.Domain, zone.TypeSOA)
			switch {
			case err != nil:
				f.SelfTest[network] = err.Error()
			case !reply.Authoritative:
				f.SelfTest[network] = "another server answers at " + at.String()
			}
		}
	}
}
