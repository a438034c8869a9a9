// Package place ranks nodes by their proximity to a client. It is an engine package: it takes what is known about the
// nodes and the client as values, and the same values give the same ranking at every node.
//
// # Ranking
//
// A node is never chosen if it is dead or draining. The other nodes fall into four tiers by load: up to 80 %, above
// 80 %, above 95 %, and full. Within a tier, the node with the lowest cost comes first:
//
//	cost = RTT + up to 10 ms for load + up to 3 ms from a hash of the client's prefix and the node's name
//
// The RTT is the one measured from the client's prefix (see [RTTCache]). Without a measurement it is estimated from the
// great-circle distance as 5 ms plus 16 ms per 1000 km, which is typical of the public Internet. If the location of the
// node or the client is unknown, the distance is taken as 10000 km.
//
// The hash term balances clients among equally near nodes: all clients of one prefix go to the same node, and different
// prefixes spread over the nodes. It is not added to a measured RTT.
//
// The relative order of two nodes does not depend on any other node. So a node that
// joins or leaves moves only its own clients.
//
// # Unordered DNS answers
//
// A resolver may return addresses in any order (RFC 1034 3.6), and many rotate them deliberately, so every address in
// an answer gets a share of the clients. [Near] therefore returns only nodes that are about as good as the best one:
// they are in its tier, and their cost is at most 20 ms higher.
package place

import (
	"cmp"
	"hash/fnv"
	"math"
	"net/netip"
	"slices"
	"time"
)

// Location is a point on the globe in degrees, north and east positive.
type Location struct{ Lat, Lon float64 }

// Node holds the properties of a cluster node that ranking uses.
type Node struct {
	// Name is a DNS label.
	Name string
	// URL is the node's own web address (--node-url).
	URL string
	// IPv4 and IPv6 are the node's public addresses, best first.
	IPv4, IPv6 []netip.Addr
	Region     string
	Location   Location
	Located    bool // Location is known
	// Load is the node's utilization, up to [FullLoad].
	Load           uint8
	Draining, Dead bool
}

// Client is what is known about a client.
type Client struct {
	// Prefix only balances clients among equal nodes, and may be the zero value.
	Prefix   netip.Prefix
	Location Location
	Located  bool // Location is known
	// RTTs were measured from the client's network.
	RTTs []Measurement
}

// Measurement is the RTT between a client and a node.
type Measurement struct {
	Node string
	RTT  time.Duration
}

// FullLoad is the load of a node that sheds video.
const FullLoad = 255

const (
	lightLoad, heavyLoad = 204, 242 // 80 % and 95 %

	loadCost        = 10 * time.Millisecond
	spreadCost      = 3 * time.Millisecond
	baseRTT         = 5 * time.Millisecond
	rttPerMetre     = 16 * time.Nanosecond // 16 ms for 1000 km
	unknownDistance = 10_000_000           // metres

	nearMargin = 20 * time.Millisecond // allowed cost above the best node
)

type candidate struct {
	node *Node
	tier int
	cost time.Duration
}

// Rank returns up to n nodes for the client, nearest first, or none if no node is usable. The result shares the nodes'
// address slices.
func Rank(nodes []Node, client Client, n int) []Node { return first(candidates(nodes, client), n) }

// Near returns up to n nodes that are about equally good for the client, nearest first.
func Near(nodes []Node, client Client, n int) []Node {
	ranked := candidates(nodes, client)
	if far := slices.IndexFunc(ranked, func(c candidate) bool { return c.tier != ranked[0].tier || c.cost > ranked[0].cost+nearMargin }); far >= 0 {
		ranked = ranked[:far]
	}
	return first(ranked, n)
}

func first(ranked []candidate, n int) []Node {
	best := make([]Node, 0, max(0, min(n, len(ranked))))
	for _, c := range ranked[:cap(best)] {
		best = append(best, *c.node)
	}
	return best
}

// candidates returns the usable nodes, best first.
func candidates(nodes []Node, client Client) []candidate {
	ranked := make([]candidate, 0, len(nodes))
	for i := range nodes {
		if node := &nodes[i]; node.usable() {
			ranked = append(ranked, candidate{node, node.tier(), cost(node, client)})
		}
	}
	slices.SortFunc(ranked, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.tier, b.tier), cmp.Compare(a.cost, b.cost), cmp.Compare(a.node.Name, b.node.Name))
	})
	return ranked
}

func (n *Node) usable() bool { return !n.Draining && !n.Dead }

func (n *Node) tier() int {
	switch {
	case n.Load <= lightLoad:
		return 0
	case n.Load <= heavyLoad:
		return 1
	case n.Load < FullLoad:
		return 2
	}
	return 3
}

func cost(node *Node, client Client) time.Duration {
	used := float64(node.Load) / FullLoad
	load := time.Duration(float64(loadCost) * used * used)
	for _, t := range client.RTTs {
		if t.Node == node.Name {
			return t.RTT + load
		}
	}
	metres := float64(unknownDistance)
	if node.Located && client.Located {
		metres = Distance(node.Location, client.Location)
	}
	return baseRTT + time.Duration(metres*float64(rttPerMetre)) + load + spread(node.Name, client.Prefix)
}

// spread returns a deterministic fraction of spreadCost.
func spread(name string, prefix netip.Prefix) time.Duration {
	h := fnv.New64a()
	b, _ := prefix.Masked().AppendBinary(make([]byte, 0, 32)) // never fails
	_, _ = h.Write(append(b, name...))
	x := h.Sum64() // its high bits barely depend on the last bytes: mix them (the finalizer of MurmurHash3)
	x ^= x >> 33
	x *= 0xff51afd7ed558ccd
	x ^= x >> 33
	return time.Duration(x % uint64(spreadCost))
}

// Distance returns the great-circle distance in metres.
func Distance(a, b Location) float64 {
	const radius = 6_371_000
	lat1, lat2 := a.Lat*math.Pi/180, b.Lat*math.Pi/180
	dLat, dLon := lat2-lat1, (b.Lon-a.Lon)*math.Pi/180
	h := math.Pow(math.Sin(dLat/2), 2) + math.Cos(lat1)*math.Cos(lat2)*math.Pow(math.Sin(dLon/2), 2)
	return 2 * radius * math.Asin(math.Sqrt(min(1, h)))
}
