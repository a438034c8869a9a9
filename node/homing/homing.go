// Package homing finds the nodes that are nearest to a client. It supplies the engine geo/place with its inputs: the
// nodes of the cluster, the GeoIP table, and the RTTs that web clients have measured.
//
// An address is located by the RTTs measured from its network (IPv4 /24, IPv6 /48), or failing that by its location in
// the GeoIP table. Clients are balanced among equally near nodes by prefixes of at least 16 bits in IPv4 and 32 bits in
// IPv6.
//
// A [Ranker] is safe for concurrent use. It keeps RTTs for at most 16384 networks, which take 8 MB.
package homing

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/geo/country"
	"github.com/atoll-mesh/atoll/geo/place"
)

const maxNetworks = 16384

// GeoIP returns an address's place and the largest enclosing network with that place. [country.Database] implements it.
type GeoIP interface {
	Lookup(addr netip.Addr) (country.Place, netip.Prefix)
}

// Ranker ranks the cluster's nodes by their proximity to a client.
type Ranker struct {
	geoIP GeoIP
	list  func() []place.Node

	mu   sync.Mutex
	rtts *place.RTTCache
}

// New returns a Ranker. list returns the cluster's nodes, including this one, and is called for every request.
func New(geoIP GeoIP, list func() []place.Node) *Ranker {
	return &Ranker{geoIP: geoIP, list: list, rtts: place.NewRTTCache(maxNetworks)}
}

// Nodes returns the cluster's nodes. The caller must not modify them.
func (r *Ranker) Nodes() []place.Node { return r.list() }

// Locate returns what is known about a network's clients, and its scope: all addresses that share that many bits get the same result.
func (r *Ranker) Locate(network netip.Prefix) (client place.Client, bits int) {
	addr := network.Addr().Unmap()
	where, enclosing := r.geoIP.Lookup(addr)
	r.mu.Lock()
	client.RTTs = r.rtts.Lookup(time.Now(), addr)
	r.mu.Unlock()
	client.Location = where.Location
	client.Located = where.Located
	bits = enclosing.Bits()
	if client.RTTs != nil {
		bits = place.ClientNetwork(addr).Bits()
	}
	if addr.Is4() {
		bits = min(max(bits, 16), 24)
	} else {
		bits = min(max(bits, 32), 48)
	}
	client.Prefix, _ = addr.WithZone("").Prefix(bits)
	return client, bits
}

// NearestAllowed returns up to n of the allowed nodes for a client, nearest first.
func (r *Ranker) NearestAllowed(addr netip.Addr, n int, allowed func(place.Node) bool) []place.Node {
	client, _ := r.Locate(netip.PrefixFrom(addr, addr.BitLen()))
	return place.Rank(slices.DeleteFunc(slices.Clone(r.Nodes()), func(node place.Node) bool { return !allowed(node) }), client, n)
}

// ObserveRTT records a client's RTT to a node, for the client's network only. Unknown nodes are ignored.
func (r *Ranker) ObserveRTT(addr netip.Addr, node string, rtt time.Duration) {
	for _, known := range r.Nodes() {
		if known.Name == node {
			r.mu.Lock()
			r.rtts.Observe(time.Now(), addr, known.Name, rtt)
			r.mu.Unlock()
			return
		}
	}
}

// Networks returns the number of networks with known RTTs.
func (r *Ranker) Networks() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.rtts.Len()
}
