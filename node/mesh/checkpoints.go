package mesh

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// SendCheckpoint sends a checkpoint to the linked nodes.
func (m *Mesh) SendCheckpoint(p wire.Checkpoint) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for peer := range m.linked {
		m.sendCheckpoints(peer, wire.Checkpoints{List: []wire.Checkpoint{p}})
	}
}

func (m *Mesh) sendCheckpoints(peer identity.Name, f wire.Checkpoints) {
	if len(f.List) > 0 && m.linked[peer].Newest >= wire.MeetingsVersion {
		m.links.Send(peer, wire.Lane(f), f)
	}
}
