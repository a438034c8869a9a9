// Package dnszone supplies the content of the DNS zone that nodes serve with --dns: the live nodes, the operator's records from --records, and
// the answers to ACME challenges. geo/dns is the server.
package dnszone

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/geo/dns/zone"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
)

const (
	// refreshInterval bounds how long a draining or dead node stays in the answers.
	refreshInterval = 200 * time.Millisecond
	// challengeTTL is in seconds. It is short because the next ACME order has another challenge.
	challengeTTL = 10
)

// Zone assembles the zone and publishes it to the node's DNS server.
type Zone struct {
	Domain string
	Server *dns.Server // nil without --dns
	// Ready reports whether the node knows the members and may serve. Otherwise nothing is published.
	Ready func() bool
	// Alive returns the live members, including this node.
	Alive func() []member.Member
	// Describe returns a member's location and public addresses.
	Describe func(member.Member) place.Node
	Records  *Records
	// Challenges returns the TXT values of pending dns-01 challenges.
	Challenges func() []string
}

// Run refreshes the zone periodically until ctx ends.
func (z *Zone) Run(ctx context.Context) {
	ticker := time.NewTicker(refreshInterval)
	defer ticker.Stop()
	for {
		z.Refresh()
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// Refresh publishes the current content.
func (z *Zone) Refresh() {
	if z.Server == nil {
		return
	}
	if !z.Ready() {
		z.Server.Clear()
		return
	}
	records := slices.Clone(z.Records.Current())
	for _, text := range z.Challenges() {
		records = append(records, zone.Record{Name: "_acme-challenge." + z.Domain, Type: zone.TypeTXT, TTL: challengeTTL, Text: text})
	}
	z.Server.Set(z.Nodes(), records...)
}

// Nodes returns the live nodes as they appear in the zone.
func (z *Zone) Nodes() (nodes []zone.Node) {
	alive := z.Alive()
	var serving []netip.Addr // of the nodes that accept new clients
	for _, m := range alive {
		if !m.Drain {
			serving = append(serving, cluster.DNSAddresses(m.Meta)...)
		}
	}
	for _, m := range alive {
		node := zone.Node{Node: z.Describe(m), Mesh: m.Addr.Port(), XMPP: m.XMPP, Started: m.Started, Internal: address.Internal(cluster.DNSAddresses(m.Meta), serving)}
		if m.DNS {
			node.NameServer = slices.DeleteFunc(slices.Concat(node.IPv4, node.IPv6), func(ip netip.Addr) bool {
				return len(m.DNSAt) > 0 && !slices.Contains(m.DNSAt, ip)
			})
		}
		nodes = append(nodes, node)
	}
	return nodes
}

// NameServerAddresses returns those of the node's media addresses at which it answers DNS queries.
func (z *Zone) NameServerAddresses(media []netip.AddrPort) []netip.Addr {
	if z.Server == nil {
		return nil
	}
	return address.Answering(address.ForDNS(address.IPs(media)), z.Server.Addrs())
}
