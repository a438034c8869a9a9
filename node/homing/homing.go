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

const (
	networks = 16384
	// fresh is how long the list of nodes is used before it is asked for again.
	fresh = 200 * time.Millisecond
)

// GeoIP says where an address is, and around it the largest network that is there too. Implemented by country.Database.
type GeoIP interface {
	Lookup(addr netip.Addr) (country.Place, netip.Prefix)
}

// Ranker answers questions about who is near.
type Ranker struct {
	places GeoIP
	list   func() []place.Node

	mu      sync.Mutex
	learned *place.RTTCache
	nodes   []place.Node
	asked   time.Time
}

// New returns a desk. List returns the nodes of the cluster, this one included.
func New(places GeoIP, list func() []place.Node) *Ranker {
	return &Ranker{places: places, list: list, learned: place.NewRTTCache(networks)}
}

// Nodes returns the nodes of the cluster as they were at most 200 ms ago. They must not be written to.
func (d *Ranker) Nodes() []place.Node {
	d.mu.Lock()
	defer d.mu.Unlock()
	if now := time.Now(); d.nodes == nil || now.Sub(d.asked) > fresh {
		d.nodes, d.asked = d.list(), now
	}
	return d.nodes
}

// Locate returns what is known of clients in a network, and how many bits of an address that depends on: everybody with these
// bits gets the same answer.
func (d *Ranker) Locate(network netip.Prefix) (client place.Client, bits int) {
	addr := network.Addr().Unmap()
	where, around := d.places.Lookup(addr)
	d.mu.Lock()
	client.RTTs = d.learned.Lookup(time.Now(), addr)
	d.mu.Unlock()
	client.Location, client.Located = where.Location, where.Located
	if bits = around.Bits(); client.RTTs != nil {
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

// Nearest returns the at most n nodes that a client should use, best first.
func (d *Ranker) Nearest(addr netip.Addr, n int) []place.Node {
	client, _ := d.Locate(netip.PrefixFrom(addr, addr.BitLen()))
	return place.Rank(d.Nodes(), client, n)
}

// NearestAllowed is Nearest among the nodes that are allowed.
func (d *Ranker) NearestAllowed(addr netip.Addr, n int, allowed func(place.Node) bool) []place.Node {
	client, _ := d.Locate(netip.PrefixFrom(addr, addr.BitLen()))
	return place.Rank(slices.DeleteFunc(slices.Clone(d.Nodes()), func(one place.Node) bool { return !allowed(one) }), client, n)
}

// ObserveRTT takes a round trip that a client has measured to a node. It counts for its network only, and only for nodes that there are.
func (d *Ranker) ObserveRTT(addr netip.Addr, node string, rtt time.Duration) {
	for _, known := range d.Nodes() {
		if known.Name == node {
			d.mu.Lock()
			d.learned.Observe(time.Now(), addr, known.Name, rtt)
			d.mu.Unlock()
			return
		}
	}
}

// Networks returns of how many networks round trips are known.
func (d *Ranker) Networks() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.learned.Len()
}
