package route

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	nearRTT     = 40 * time.Millisecond // two nodes of a region share an ingress up to this RTT
	farRTT      = 55 * time.Millisecond // they stop sharing above this RTT
	siblingLoss = 100                   // or above this loss, in permille
)

// sibling is another holder in this node's region.
type sibling struct {
	damper
	wasUsable bool
}

// ingress returns the node that brings an origin's sources into this node's region, "" if none does.
func (p *Planner) ingress(now time.Time, n Network, origin identity.Name) identity.Name {
	if n.SameRegion(p.self, origin) && p.near(now, n, origin) {
		return ""
	}
	return p.elect(n, origin, func(node identity.Name) bool {
		return node == p.self || n.SameRegion(p.self, node) && p.near(now, n, node)
	})
}

// near reports whether the link to a node of this region is short and clean enough to share an ingress over.
func (p *Planner) near(now time.Time, n Network, node identity.Name) bool {
	s := p.siblings[node]
	if s == nil {
		s = &sibling{}
		p.siblings[node] = s
	}
	if !n.usable(node) {
		s.fail(now)
		return false
	}
	rtt, loss := n.Table.link(p.self, node).baseRTT(), n.Table.quality(p.self, node).loss
	if !s.wasUsable {
		*s = sibling{damper{avoided: rtt > nearRTT}, true}
	}
	s.update(now, rtt > farRTT || loss > siblingLoss, rtt <= nearRTT && loss <= repairedLoss)
	return !s.avoided
}

// elect picks an eligible holder by rendezvous hashing. Those with participants come first, draining ones last.
func (p *Planner) elect(n Network, origin identity.Name, eligible func(identity.Name) bool) identity.Name {
	var winner identity.Name
	var top uint64
	for i, node := range n.Holders {
		if node == origin || !eligible(node) {
			continue
		}
		sum := sha256.Sum256([]byte(string(origin) + string(node) + p.room))
		score := binary.BigEndian.Uint64(sum[:]) >> 2
		if i < len(n.Holders)-n.Unoccupied {
			score |= 1 << 62
		}
		if !n.Node(node).Draining {
			score |= 1 << 63
		}
		if score >= top {
			winner, top = node, score
		}
	}
	return winner
}

// ingresses remembers the expected ingress of each region for one origin.
type ingresses map[string]identity.Name

// isLeaf reports whether a holder is expected to get an origin's sources from an ingress.
func (p *Planner) isLeaf(n Network, origin, node identity.Name, elected ingresses) bool {
	region := n.Node(node).Region
	if region == "" || n.SameRegion(node, origin) {
		return false
	}
	if elected[region] == "" {
		elected[region] = p.elect(n, origin, func(other identity.Name) bool { return n.Node(other).Region == region })
	}
	return elected[region] != node
}
