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
	if n.sameRegion(p.self, origin) && p.near(now, n, origin) {
		return ""
	}
	return p.elect(n, origin, func(node identity.Name) bool {
		return node == p.self || n.sameRegion(p.self, node) && p.near(now, n, node)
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

// elect picks one of the eligible holders by rendezvous hashing. Draining nodes come last.
func (p *Planner) elect(n Network, origin identity.Name, eligible func(identity.Name) bool) identity.Name {
	var winner identity.Name
	var top uint64
	for _, node := range n.Holders {
		if node == origin || !eligible(node) {
			continue
		}
		sum := sha256.Sum256([]byte(string(origin) + string(node) + p.room))
		score := binary.BigEndian.Uint64(sum[:]) >> 1
		if !n.Node(node).Draining {
			score |= 1 << 63
		}
		if score >= top {
			winner, top = node, score
		}
	}
	return winner
}

// isLeaf reports whether a holder is expected to get an origin's sources from an ingress.
func (p *Planner) isLeaf(n Network, origin, node identity.Name) bool {
	sibling := func(other identity.Name) bool { return other == node || n.sameRegion(node, other) }
	return !sibling(origin) && p.elect(n, origin, sibling) != node
}
