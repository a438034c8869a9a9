package mesh

import (
	"fmt"
	"sync"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Mover receives the hand-over frames. Its methods must not block, and Unlinked must not call back into the mesh.
type Mover interface {
	Moved(from identity.Name, f wire.Frame)
	// Unlinked cancels all moves to and from the peer.
	Unlinked(peer identity.Name)
}

// SetMover sets the receiver of hand-over frames. Without one they are dropped.
func (m *Mesh) SetMover(to Mover) { m.mover.Store(&to) }

// handleMoveFrame passes a frame to the mover. Hand-over frames concern keys, so they must not be relayed.
func (m *Mesh) handleMoveFrame(from identity.Name, f wire.Frame, relayed bool) error {
	if relayed {
		return fmt.Errorf("%T must not be relayed", f)
	}
	if to := m.mover.Load(); to != nil {
		(*to).Moved(from, f)
	}
	return nil
}

// SendDirect sends a frame over the link to a node, never through a relay.
func (m *Mesh) SendDirect(to identity.Name, f wire.Frame) bool {
	return m.permits(to, f) && m.links.Send(to, wire.Lane(f), f)
}

// Backlog returns the bytes of frames that are queued for the link to a node.
func (m *Mesh) Backlog(to identity.Name) int { return m.links.Backlog(to) }

// Linked reports whether there is a link to the node and its heartbeats arrive.
func (m *Mesh) Linked(to identity.Name) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, linked := m.linked[to]
	return linked && !m.dead[to]
}

// tunnelEnd is this node's end of a tunnel.
type tunnelEnd struct {
	peer   identity.Name
	move   uint32
	theirs bool // the peer chose the move's number
}

// tunnels maps each tunnel to its packet handler. Reads take no lock.
type tunnels struct{ all sync.Map } // tunnelEnd to func(packet []byte, uplink bool)

// OpenTunnel delivers a tunnel's encrypted packets to a handler until CloseTunnel. The handler is called on the link's goroutine and must
// not block. The packet is valid during the call and may be modified.
func (d *Datagrams) OpenTunnel(peer identity.Name, move uint32, theirs bool, to func(packet []byte, uplink bool)) {
	if _, existed := d.tunnels.all.Swap(tunnelEnd{peer, move, theirs}, to); !existed {
		d.countFlows(peer, 1)
	}
}

// CloseTunnel undoes OpenTunnel.
func (d *Datagrams) CloseTunnel(peer identity.Name, move uint32, theirs bool) {
	if _, existed := d.tunnels.all.LoadAndDelete(tunnelEnd{peer, move, theirs}); existed {
		d.countFlows(peer, -1)
	}
}

// Tunnel sends a copy of an encrypted packet through a tunnel. Theirs is set if the peer chose the move's number, and uplink if the packet
// comes from the client.
func (d *Datagrams) Tunnel(peer identity.Name, move uint32, theirs, uplink bool, class link.Class, packet []byte) bool {
	b := buffers.Get().(*[]byte) //nolint:forcetypeassert // the pool holds nothing else
	*b = append(wire.AppendFlow((*b)[:0], wire.Tunnel{Move: move, Theirs: theirs, Uplink: uplink}.Flow()), packet...)
	sent := d.links.SendMedia(peer, class, *b)
	buffers.Put(b)
	return sent
}

func (d *Datagrams) handleTunnelPacket(peer identity.Name, t wire.Tunnel, packet []byte) {
	if to, ok := d.tunnels.all.Load(tunnelEnd{peer, t.Move, !t.Theirs}); ok { // late packets are dropped
		to.(func([]byte, bool))(packet, t.Uplink) //nolint:forcetypeassert // the map holds nothing else
	}
}

// SetDraining announces whether the node refuses new participants.
func (m *Mesh) SetDraining(draining bool) error {
	m.mu.Lock()
	m.meta.Drain = draining
	meta := m.meta
	m.mu.Unlock()
	return m.list.Update(meta)
}
