package place

import (
	"container/list"
	"net/netip"
	"slices"
	"time"
)

const (
	// A web client measures three nodes.
	maxNodesPerNetwork = 8
	rttLifetime        = 24 * time.Hour
	maxRTT             = 5 * time.Second
	// A new sample has a weight of 1/4, so that one busy or lying client cannot redirect its whole network.
	smoothingDivisor = 4
)

// RTTCache holds the RTTs that web clients have measured, per node and client network (IPv4 /24, IPv6 /48). When it is
// full, it evicts the least recently measured network.
type RTTCache struct {
	limit    int
	lru      *list.List // of *networkEntry, most recently measured first
	byPrefix map[netip.Prefix]*list.Element
}

type networkEntry struct {
	prefix  netip.Prefix
	samples []sample // oldest first
}

type sample struct {
	node string
	rtt  time.Duration
	at   time.Time
}

// NewRTTCache returns a cache for at most limit networks, which take about 500 bytes each.
func NewRTTCache(limit int) *RTTCache {
	return &RTTCache{limit: limit, lru: list.New(), byPrefix: make(map[netip.Prefix]*list.Element)}
}

// ClientNetwork returns the network whose addresses share RTTs with addr. It is invalid if addr is.
func ClientNetwork(addr netip.Addr) netip.Prefix {
	addr = addr.Unmap().WithZone("")
	bits := 24
	if addr.Is6() {
		bits = 48
	}
	p, _ := addr.Prefix(bits)
	return p
}

// Observe records an RTT between an address and a node. It ignores implausible values.
func (c *RTTCache) Observe(now time.Time, addr netip.Addr, node string, rtt time.Duration) {
	prefix := ClientNetwork(addr)
	if !prefix.IsValid() || rtt <= 0 || rtt > maxRTT || c.limit < 1 {
		return
	}
	elem, known := c.byPrefix[prefix]
	if !known {
		if c.lru.Len() >= c.limit {
			oldest := c.lru.Back()
			delete(c.byPrefix, oldest.Value.(*networkEntry).prefix) //nolint:forcetypeassert // the list holds nothing else
			c.lru.Remove(oldest)
		}
		elem = c.lru.PushFront(&networkEntry{prefix: prefix})
		c.byPrefix[prefix] = elem
	}
	c.lru.MoveToFront(elem)
	elem.Value.(*networkEntry).observe(now, node, rtt) //nolint:forcetypeassert // the list holds nothing else
}

func (n *networkEntry) observe(now time.Time, node string, rtt time.Duration) {
	if i := slices.IndexFunc(n.samples, func(t sample) bool { return t.node == node }); i >= 0 {
		if before := n.samples[i]; now.Sub(before.at) < rttLifetime {
			rtt = before.rtt + (rtt-before.rtt)/smoothingDivisor
		}
		n.samples = slices.Delete(n.samples, i, i+1)
	}
	if len(n.samples) == maxNodesPerNetwork {
		n.samples = slices.Delete(n.samples, 0, 1)
	}
	n.samples = append(n.samples, sample{node, rtt, now})
}

// Lookup returns the RTTs of an address's network, sorted by node name.
func (c *RTTCache) Lookup(now time.Time, addr netip.Addr) []Measurement {
	elem, known := c.byPrefix[ClientNetwork(addr)]
	if !known {
		return nil
	}
	var all []Measurement
	for _, t := range elem.Value.(*networkEntry).samples { //nolint:forcetypeassert // the list holds nothing else
		if now.Sub(t.at) < rttLifetime {
			all = append(all, Measurement{t.node, t.rtt})
		}
	}
	slices.SortFunc(all, func(a, b Measurement) int {
		if a.Node < b.Node {
			return -1
		}
		return 1
	})
	return all
}

// Len returns the number of networks.
func (c *RTTCache) Len() int { return c.lru.Len() }
