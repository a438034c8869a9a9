package mesh

import (
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Sessions receives the frames for sessions and bridge channels. Its methods must not block.
type Sessions interface {
	Session(from identity.Name, f wire.Frame)
}

// SetSessions sets the receiver of the frames for sessions and bridge channels. Without one they are dropped.
func (m *Mesh) SetSessions(to Sessions) { m.sessions.Store(&to) }

// handleSessionFrame passes a frame to Sessions. Frames with a token or keys must not be relayed.
func (m *Mesh) handleSessionFrame(from identity.Name, f wire.Frame, relayed bool) error {
	switch f.(type) {
	case wire.ChannelOpen, wire.ChannelOpened, wire.ChannelText, wire.ChannelClosed:
	default:
		if relayed {
			return fmt.Errorf("%T must not be relayed", f)
		}
	}
	if to := m.sessions.Load(); to != nil {
		(*to).Session(from, f)
	}
	return nil
}

const suspectDuration = 5 * time.Second

// Suspect turns on fast failure detection for a node, for 5 s.
func (m *Mesh) Suspect(peer identity.Name) {
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, member := m.members[peer]; member {
		_, suspected := m.suspects[peer]
		m.suspects[peer] = now.Add(suspectDuration)
		if !suspected { // all clients of a dead node come at once
			m.updatePeers()
		}
	}
}

func (m *Mesh) expireSuspects(now time.Time) {
	for peer, until := range m.suspects {
		if !now.Before(until) {
			delete(m.suspects, peer)
			m.peersStale = true
		}
	}
}
