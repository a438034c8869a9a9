package mesh

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// SendCheckpoint floods a checkpoint, so that it also reaches the nodes without a link to this one.
func (m *Mesh) SendCheckpoint(p wire.Checkpoint) { m.floodCheckpoints(m.self, []wire.Checkpoint{p}) }

func (m *Mesh) learnCheckpoints(now time.Time, from identity.Name, f wire.Checkpoints) {
	var fresh []wire.Checkpoint
	for _, p := range f.List {
		if m.checkpoints.Add(now, p) {
			fresh = append(fresh, p)
		}
	}
	if len(fresh) > 0 {
		m.floodCheckpoints(from, fresh)
	}
}

func (m *Mesh) floodCheckpoints(from identity.Name, list []wire.Checkpoint) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for peer := range m.linked {
		if peer != from {
			m.sendCheckpoints(peer, wire.Checkpoints{List: list})
		}
	}
}

func (m *Mesh) sendCheckpoints(peer identity.Name, f wire.Checkpoints) {
	if len(f.List) > 0 {
		m.links.Send(peer, wire.Lane(f), f)
	}
}
