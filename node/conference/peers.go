package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// peers are the other nodes as the room sees them.
type peers struct {
	mesh interface {
		Send(to identity.Name, f wire.Frame) bool
		PeerVersion(peer identity.Name) int
		RTT(peer identity.Name) time.Duration
	}
	holders   []identity.Name // the other nodes that hold the room
	reachable []identity.Name
}

func (p *peers) isHolder(node identity.Name) bool     { return slices.Contains(p.holders, node) }
func (p *peers) isReachable(node identity.Name) bool  { return slices.Contains(p.reachable, node) }
func (p *peers) version(node identity.Name) int       { return p.mesh.PeerVersion(node) }
func (p *peers) rtt(node identity.Name) time.Duration { return p.mesh.RTT(node) }

// send reports whether the frame was queued.
func (p *peers) send(to identity.Name, f wire.Frame) bool { return p.mesh.Send(to, f) }

// broadcast sends a frame to all holders.
func (p *peers) broadcast(f wire.Frame) {
	for _, node := range p.holders {
		p.mesh.Send(node, f)
	}
}
