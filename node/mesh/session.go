package mesh

import (
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Sessions takes the frames about sessions and bridge channels at other nodes. Its methods must not block.
type Sessions interface {
	Session(from identity.Name, f wire.Frame)
}

// SetSessions says who takes the frames about sessions and bridge channels. Without one they are dropped.
func (m *Mesh) SetSessions(to Sessions) { m.sessions.Store(&to) }

// handleSessionFrame gives a frame to who takes those. What holds a token or keys counts only from the node itself.
func (m *Mesh) handleSessionFrame(from identity.Name, f wire.Frame, relayed bool) error {
	switch f.(type) {
	case wire.SessionQuery, wire.SessionReply, wire.StandbyRecord, wire.StandbyDelta, wire.StandbyAck, wire.StandbyDelete:
		if relayed {
			return fmt.Errorf("%T must not be relayed", f)
		}
	}
	if to := m.sessions.Load(); to != nil {
		(*to).Session(from, f)
	}
	return nil
}

// linkRequestDuration is how long a link is wanted that was asked for by Want.
const linkRequestDuration = 60 * time.Second

// RequestLink asks for a link to a node for a minute, and reports whether there is one already.
func (m *Mesh) RequestLink(peer identity.Name) bool {
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, member := m.members[peer]; !member {
		return false
	}
	_, wanted := m.linkRequests[peer]
	m.linkRequests[peer] = now.Add(linkRequestDuration)
	if !wanted { // it is called for every standby record, and settle looks through all rooms
		m.propagate(now)
	}
	_, linked := m.linked[peer]
	return linked && !m.dead[peer]
}

// suspectDuration is how long a node is watched closely that may be dead.
const suspectDuration = 5 * time.Second

// Suspect has it noticed within a moment whether a node is dead: somebody came from there.
func (m *Mesh) Suspect(peer identity.Name) {
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, member := m.members[peer]; member {
		m.suspects[peer] = now.Add(suspectDuration)
		m.propagate(now)
	}
}

// Alive returns the nodes that can be asked, this one included, and those of them that take new participants.
func (m *Mesh) Alive() (alive, open []identity.Name) {
	m.mu.Lock()
	defer m.mu.Unlock()
	alive = slices.Clone(m.alive)
	open = slices.DeleteFunc(slices.Clone(alive), func(n identity.Name) bool { return n == m.self && m.meta.Drain || m.members[n].Drain })
	return alive, open
}
