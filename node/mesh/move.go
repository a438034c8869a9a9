package mesh

import (
	"fmt"
	"sync"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Mover takes the frames of participants that move. Its methods must not block; Unlinked must not call back into the mesh.
type Mover interface {
	Moved(from identity.Name, f wire.Frame)
	// Unlinked tells that what was agreed with the peer about moves is void.
	Unlinked(peer identity.Name)
}

// SetMover says who takes the frames of participants that move. Without one they are dropped.
func (m *Mesh) SetMover(to Mover) { m.mover.Store(&to) }

// handleMoveFrame gives a frame to the mover. What is about keys counts only from the node itself.
func (m *Mesh) handleMoveFrame(from identity.Name, f wire.Frame, relayed bool) error {
	if relayed {
		return fmt.Errorf("%T must not be relayed", f)
	}
	if to := m.mover.Load(); to != nil {
		(*to).Moved(from, f)
	}
	return nil
}

// SendDirect sends a frame to a node that this one is linked with, never over another.
func (m *Mesh) SendDirect(to identity.Name, f wire.Frame) bool {
	return m.permits(to, f) && m.links.Send(to, wire.Lane(f), f)
}

// Linked reports whether there is a link to the node, which is heard.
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
	theirs bool // the peer gave the number
}

// tunnels are who takes the sealed packets of which tunnel. Reads take no lock.
type tunnels struct{ all sync.Map } // end to func(sealed []byte, uplink bool)

// OpenTunnel has the sealed packets of a tunnel with a peer taken by to, until CloseTunnel. To is called from the link's
// goroutine and must not block; the packet is valid during the call and may be written to.
func (m *Mesh) OpenTunnel(peer identity.Name, move uint32, theirs bool, to func(packet []byte, uplink bool)) {
	if _, existed := m.tunnels.all.Swap(tunnelEnd{peer, move, theirs}, to); !existed {
		m.countFlows(peer, 1)
	}
}

// CloseTunnel ends OpenTunnel.
func (m *Mesh) CloseTunnel(peer identity.Name, move uint32, theirs bool) {
	if _, existed := m.tunnels.all.LoadAndDelete(tunnelEnd{peer, move, theirs}); existed {
		m.countFlows(peer, -1)
	}
}

// Tunnel sends a sealed packet, which it copies, to the other end of a tunnel. Theirs says that the peer gave the number,
// uplink that the packet comes from the client.
func (m *Mesh) Tunnel(peer identity.Name, move uint32, theirs, uplink bool, class link.Class, packet []byte) bool {
	b := buffers.Get().(*[]byte) //nolint:forcetypeassert // the pool holds nothing else
	*b = append(wire.AppendFlow((*b)[:0], wire.Tunnel{Move: move, Theirs: theirs, Uplink: uplink}.Flow()), packet...)
	sent := m.links.SendMedia(peer, class, *b)
	buffers.Put(b)
	return sent
}

// handleTunnelPacket takes a sealed packet from a peer.
func (m *Mesh) handleTunnelPacket(peer identity.Name, t wire.Tunnel, packet []byte) {
	if to, ok := m.tunnels.all.Load(tunnelEnd{peer, t.Move, !t.Theirs}); ok { // what comes late is for nobody
		to.(func([]byte, bool))(packet, t.Uplink) //nolint:forcetypeassert // the map holds nothing else
	}
}

// SetDraining tells the others that the node takes no new participants, or that it does again.
func (m *Mesh) SetDraining(draining bool) error {
	m.mu.Lock()
	m.meta.Drain = draining
	meta := m.meta
	m.mu.Unlock()
	return m.list.Update(meta)
}
