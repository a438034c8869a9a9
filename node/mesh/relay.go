package mesh

import (
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// relayedError is an error in a relayed frame. It is the fault of the origin, not of the relay.
type relayedError struct {
	origin identity.Name
	err    error
}

func (e *relayedError) Error() string {
	return fmt.Sprintf("relayed frame from %s: %v", e.origin, e.err)
}
func (e *relayedError) Unwrap() error { return e.err }

// relayPosition identifies a node's newest relayed frame, for replay protection.
type relayPosition struct{ started, counter uint64 }

// send sends a frame directly if the peer is linked and alive, and otherwise through a relay.
func (m *Mesh) send(to identity.Name, f wire.Frame) bool {
	if !m.permits(to, f) || m.isRefused(to) {
		return false
	}
	lane := wire.Lane(f)
	_, linked := m.linked[to]
	if linked && !m.dead[to] {
		return m.links.Send(to, lane, f)
	}
	next, ok := m.table.Via(time.Now(), to, m.relayFilter(wire.RoomOf(f), to))
	if !ok || next == to {
		return linked && m.links.Send(to, lane, f)
	}
	m.relayCounter++
	version := min(wire.Version, max(m.members[to].Newest, wire.OldestVersion))
	r := wire.Relayed{
		Origin: m.self, Target: to, Key: m.key.Public(), Started: m.started, Counter: m.relayCounter,
		Version: version, Frame: wire.Append(nil, f, version),
	}
	r.Signature = m.key.Sign(r.Signed())
	return m.links.Send(next, lane, r)
}

// handleRelayed forwards a relayed frame, or handles it if this node is its target.
func (m *Mesh) handleRelayed(from identity.Name, r wire.Relayed) error {
	m.mu.Lock()
	if r.Target != m.self {
		defer m.mu.Unlock()
		if r.Origin != from {
			return fmt.Errorf("frame from %s to %s was relayed twice", r.Origin, r.Target)
		}
		if _, linked := m.linked[r.Target]; linked { // otherwise the replicas repair the loss
			m.links.Send(r.Target, wire.Lane(r), r)
		}
		return nil
	}
	_, known := m.members[r.Origin]
	m.mu.Unlock()
	if !known {
		return nil // the origin is not a member at present
	}
	if err := identity.Verify(r.Origin, r.Key, r.Signed(), r.Signature); err != nil {
		return fmt.Errorf("relayed frame from %s: %w", r.Origin, err)
	}
	if !m.checkReplay(r) {
		return nil // a duplicate, or reordered by a route change; not a fault
	}
	f, err := wire.Parse(r.Frame, r.Version)
	if errors.Is(err, wire.ErrUnknown) {
		return nil
	}
	if err == nil {
		err = m.handleFrame(r.Origin, f, true)
	}
	if err != nil {
		return &relayedError{r.Origin, err}
	}
	return nil
}

// checkReplay reports whether a relayed frame is the newest from its origin, and records it if so.
func (m *Mesh) checkReplay(r wire.Relayed) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	last := m.relayed[r.Origin]
	if r.Started < last.started || r.Started == last.started && r.Counter <= last.counter {
		return false
	}
	m.relayed[r.Origin] = relayPosition{r.Started, r.Counter}
	return true
}
