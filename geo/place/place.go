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
//
// # Rooms
//
// [Order] sorts about equally near nodes for a room, so that it uses as few as their load allows. Within a tier:
//
//  1. nodes that have room and hold the room, the one with most of it first
//  2. nodes that have room and are not crowded, by rendezvous hashing
//  3. the other nodes that have room, likewise
//  4. the rest, by load
//
// The load here includes a [Forecast]. A node has room up to a load of 60 %, or up to 10 points above the least loaded
// node. It is crowded if its load is 10 points above the mean, or if that is within 10 points of the mean and its
// clients weigh 15 % more than its share by cores. Without this bound, hashing alone often gives one node half again
// as many rooms as the mean. A node that reports nothing counts as crowded.
package place

import (
	"cmp"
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
func Rank(nodes []Node, client Client, n int) []Node { return nodesOf(candidates(nodes, client, n)) }

// Near returns up to n nodes that are about equally good for the client, nearest first.
func Near(nodes []Node, client Client, n int) []Node {
	ranked := candidates(nodes, client, n)
	if far := slices.IndexFunc(ranked, func(c candidate) bool { return c.tier != ranked[0].tier || c.cost > ranked[0].cost+nearMargin }); far >= 0 {
		ranked = ranked[:far]
	}
	return nodesOf(ranked)
}

func nodesOf(ranked []candidate) []Node {
	nodes := make([]Node, len(ranked))
	for i, c := range ranked {
		nodes[i] = *c.node
	}
	return nodes
}

// candidates returns the best n of the usable nodes, best first.
func candidates(nodes []Node, client Client, n int) []candidate {
	if n <= 0 {
		return nil
	}
	prefix, _ := client.Prefix.Masked().AppendBinary(make([]byte, 0, 32)) // never fails
	prefixHash := hash(fnvOffset, string(prefix))
	best := make([]candidate, 0, min(n, len(nodes)))
	for i := range nodes {
		node := &nodes[i]
		c := candidate{node, tierOf(node.Load), cost(node, &client, prefixHash)}
		if !node.usable() || len(best) == n && c.compare(best[n-1]) >= 0 {
			continue
		}
		best = best[:min(len(best), n-1)]
		at, _ := slices.BinarySearchFunc(best, c, candidate.compare)
		best = slices.Insert(best, at, c)
	}
	return best
}

func (c candidate) compare(other candidate) int {
	return cmp.Or(c.tier-other.tier, cmp.Compare(c.cost, other.cost), cmp.Compare(c.node.Name, other.node.Name))
}

func (n *Node) usable() bool { return !n.Draining && !n.Dead }

func tierOf(load uint8) int {
	switch {
	case load <= lightLoad:
		return 0
	case load <= heavyLoad:
		return 1
	case load < FullLoad:
		return 2
	}
	return 3
}

func cost(node *Node, client *Client, prefixHash uint64) time.Duration {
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
	spread := time.Duration(mix(hash(prefixHash, node.Name)) % uint64(spreadCost))
	return baseRTT + time.Duration(metres*float64(rttPerMetre)) + load + spread
}

const fnvOffset, fnvPrime = 14695981039346656037, 1099511628211

// hash continues an FNV-1a hash, which package fnv cannot do from a sum.
func hash(sum uint64, text string) uint64 {
	for i := range len(text) {
		sum = (sum ^ uint64(text[i])) * fnvPrime
	}
	return sum
}

// mix is the finalizer of MurmurHash3. The high bits of an FNV hash barely depend on the last bytes.
func mix(x uint64) uint64 {
	x ^= x >> 33
	x *= 0xff51afd7ed558ccd
	return x ^ x>>33
}

// Distance returns the great-circle distance in metres.
func Distance(a, b Location) float64 {
	const radius = 6_371_000
	lat1, lat2 := a.Lat*math.Pi/180, b.Lat*math.Pi/180
	dLat, dLon := lat2-lat1, (b.Lon-a.Lon)*math.Pi/180
	sinLat, sinLon := math.Sin(dLat/2), math.Sin(dLon/2)
	h := sinLat*sinLat + math.Cos(lat1)*math.Cos(lat2)*sinLon*sinLon
	return 2 * radius * math.Asin(math.Sqrt(min(1, h)))
}
