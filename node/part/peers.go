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
	Holders []identity.Name // the other nodes that hold the room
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
