package part

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Links reach the other nodes.
type Links interface {
	// Send sends a frame about the room, and reports whether it was queued.
	Send(to identity.Name, f wire.Frame) bool
	RTT(peer identity.Name) time.Duration
	// IsMember is true for a peer that has failed, and false for one that has left the cluster.
	IsMember(peer identity.Name) bool
}

// Peers are the other nodes as the room sees them.
type Peers struct {
	Links
	Holders []identity.Name // the other nodes that hold the room, sorted
	// Reachable asks the mesh. No event follows a change unless the room has exchanged a frame with the node.
	Reachable func() []identity.Name

	followers map[identity.Name]time.Time // when each was last answered
}

func (p *Peers) IsHolder(node identity.Name) bool    { return slices.Contains(p.Holders, node) }
func (p *Peers) IsReachable(node identity.Name) bool { return slices.Contains(p.Reachable(), node) }

// Broadcast sends a frame to the holders.
func (p *Peers) Broadcast(f wire.Frame) {
	for _, node := range p.Holders {
		p.Send(node, f)
	}
}

// repairers is how many holders send a node the data that all of them have.
const repairers = 3

// Repairs reports whether this node is one of those: the holders that follow the node in the ring of their names.
func (r *Room) Repairs(node identity.Name) bool {
	first, isHolder := slices.BinarySearch(r.Peers.Holders, node)
	if isHolder {
		first++
	}
	own, _ := slices.BinarySearch(r.Peers.Holders, r.Self)
	if r.Self < node {
		own += len(r.Peers.Holders)
	}
	return own-first < repairers
}
