package mesh

import (
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// relayedError is what is wrong with a frame that came over another node: the fault of its origin.
type relayedError struct {
	origin identity.Name
	err    error
}

func (e *relayedError) Error() string {
	return fmt.Sprintf("relayed frame from %s: %v", e.origin, e.err)
}
func (e *relayedError) Unwrap() error { return e.err }

// relayPosition is how far the relayed frames of a node have come: none is taken twice.
type relayPosition struct{ started, counter uint64 }

// send sends a frame: directly when the peer is linked and heard, else over a member that reaches it.
func (m *Mesh) send(to identity.Name, f wire.Frame) bool {
	if !m.permits(to, f) {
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

// handleRelayed takes a relayed frame: for this node, or for one that it reaches.
func (m *Mesh) handleRelayed(from identity.Name, r wire.Relayed) error {
	m.mu.Lock()
	if r.Target != m.self {
		defer m.mu.Unlock()
		if r.Origin != from {
			return fmt.Errorf("frame from %s to %s was relayed twice", r.Origin, r.Target)
		}
		if _, member := m.members[r.Target]; member { // the sender chose this node by heartbeats, which need no link
			m.linkRequests[r.Target] = time.Now().Add(linkRequestDuration)
		}
		if _, linked := m.linked[r.Target]; linked { // else replicas repair the loss
			m.links.Send(r.Target, wire.Lane(r), r)
		}
		return nil
	}
	_, known := m.members[r.Origin]
	m.mu.Unlock()
	if !known {
		return nil // not yet, or not any more
	}
	if err := identity.Verify(r.Origin, r.Key, r.Signed(), r.Signature); err != nil {
		return fmt.Errorf("relayed frame from %s: %w", r.Origin, err)
	}
	if !m.checkReplay(r) {
		return nil // it came before, or was overtaken when the way changed, which is nobody's fault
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

// checkReplay reports whether a relayed frame is newer than all that came from its origin, which then is the newest.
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
