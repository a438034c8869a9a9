// Package place ranks nodes by their proximity to a client. It is an engine package: it takes what is known about the
// nodes and the client as values, and the same values give the same ranking at every node.
//
// # Ranking
//
// A node is never chosen if it is dead or draining, or if it does not support the protocol version that most nodes
// support. The other nodes fall into three tiers by load: up to 80 %, above 80 %, and above 95 %. Within a tier, the
// node with the lowest cost comes first:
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
// Apart from the choice of version, the relative order of two nodes does not depend on any other node. So a node that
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

// Node is one node of the cluster, as far as choosing it goes.
type Node struct {
	// Name is a DNS label: the node's own name.
	Name string
	// URL is the node's own address for pages (--node-url).
	URL string
	// IPv4 and IPv6 are the public addresses that clients reach it by, best first.
	IPv4, IPv6 []netip.Addr
	Region     string
	Location   Location
	Located    bool // Location is known
	// Load is the share of the node that is used, 255 for all of it.
	Load uint8
	// MinVersion and Newest are the versions of frames between nodes that it speaks.
	MinVersion, MaxVersion uint16
	Draining, Dead         bool
}

// Client is who asks, as far as it is known.
type Client struct {
	// Prefix is what is known of its address. It only spreads clients over equal nodes, and may be the zero value.
	Prefix   netip.Prefix
	Location Location
	Located  bool // Location is known
	// RTTs are round trips between nodes and the neighbourhood of the client.
	RTTs []Measurement
}

// Measurement is a measured round trip between a client and a node.
type Measurement struct {
	Node string
	RTT  time.Duration
}

const (
	roomy, busy, full = 204, 242, 255 // load: up to 80 %, up to 95 %, all

	loadCost   = 10 * time.Millisecond
	spreadCost = 3 * time.Millisecond
	leastTrip  = 5 * time.Millisecond
	perMetre   = 16 * time.Nanosecond // 16 ms for 1000 km
	somewhere  = 10_000_000           // metres to a place that is not known

	nearby = 20 * time.Millisecond // more than the first node costs
)

// candidate is a node that may be chosen.
type candidate struct {
	node *Node
	tier int
	cost time.Duration
}

// Rank returns the at most n nodes that the client should use, the nearest first. It is empty when no node is fit. What it
// returns shares the nodes' addresses.
func Rank(nodes []Node, client Client, n int) []Node { return first(candidates(nodes, client), n) }

// Near returns the at most n nodes that are all good for the client, the nearest first: any of them may be the one that it uses.
func Near(nodes []Node, client Client, n int) []Node {
	fit := candidates(nodes, client)
	if far := slices.IndexFunc(fit, func(c candidate) bool { return c.tier != fit[0].tier || c.cost > fit[0].cost+nearby }); far >= 0 {
		fit = fit[:far]
	}
	return first(fit, n)
}

func first(fit []candidate, n int) []Node {
	best := make([]Node, 0, max(0, min(n, len(fit))))
	for _, c := range fit[:cap(best)] {
		best = append(best, *c.node)
	}
	return best
}

// candidates returns the nodes that are fit, the best first.
func candidates(nodes []Node, client Client) []candidate {
	version := spoken(nodes)
	fit := make([]candidate, 0, len(nodes))
	for i := range nodes {
		if node := &nodes[i]; node.fit() && node.speaks(version) {
			fit = append(fit, candidate{node, node.tier(), cost(node, client)})
		}
	}
	slices.SortFunc(fit, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.tier, b.tier), cmp.Compare(a.cost, b.cost), cmp.Compare(a.node.Name, b.node.Name))
	})
	return fit
}

func (n *Node) fit() bool { return !n.Draining && !n.Dead }

func (n *Node) speaks(version uint16) bool { return n.MinVersion <= version && version <= n.MaxVersion }

func (n *Node) tier() int {
	switch {
	case n.Load <= roomy:
		return 0
	case n.Load <= busy:
		return 1
	}
	return 2
}

// spoken returns the version that most nodes that are fit speak, the newest of several.
func spoken(nodes []Node) uint16 {
	var best uint16
	most := 0
	for i := range nodes {
		if !nodes[i].fit() {
			continue
		}
		count := 0
		for j := range nodes { // the newest that a node speaks is the newest of what most speak, for some node
			if nodes[j].fit() && nodes[j].speaks(nodes[i].MaxVersion) {
				count++
			}
		}
		if version := nodes[i].MaxVersion; count > most || count == most && version > best {
			most, best = count, version
		}
	}
	return best
}

func cost(node *Node, client Client) time.Duration {
	used := float64(node.Load) / full
	load := time.Duration(float64(loadCost) * used * used)
	for _, t := range client.RTTs {
		if t.Node == node.Name {
			return t.RTT + load
		}
	}
	metres := float64(somewhere)
	if node.Located && client.Located {
		metres = Distance(node.Location, client.Location)
	}
	return leastTrip + time.Duration(metres*float64(perMetre)) + load + spread(node.Name, client.Prefix)
}

// spread returns a part of spreadCost that depends on the two alone.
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

// Distance returns the metres between two places on the globe.
func Distance(a, b Location) float64 {
	const radius = 6_371_000
	lat1, lat2 := a.Lat*math.Pi/180, b.Lat*math.Pi/180
	dLat, dLon := lat2-lat1, (b.Lon-a.Lon)*math.Pi/180
	h := math.Pow(math.Sin(dLat/2), 2) + math.Cos(lat1)*math.Cos(lat2)*math.Pow(math.Sin(dLon/2), 2)
	return 2 * radius * math.Asin(math.Sqrt(min(1, h)))
}
