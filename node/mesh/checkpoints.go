package mesh

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh/checkpoint/courier"
)

// SendCheckpoint brings a checkpoint to all nodes.
func (m *Mesh) SendCheckpoint(p wire.Checkpoint) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sendCheckpoints(m.courier.Broadcast(p)...)
	for _, node := range m.reach { // a ticket could arrive there before a repeat
		_, isLinked := m.linked[node]
		needsRelay := !isLinked || m.dead[node]
		if needsRelay && m.send(node, wire.Checkpoints{List: []wire.Checkpoint{p}}) {
			m.checkpointFrames.Add(1)
		}
	}
}

// ConfirmCheckpoint is SendCheckpoint after about a second, unless another node reports the same first.
func (m *Mesh) ConfirmCheckpoint(p wire.Checkpoint) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.courier.Confirm(time.Now(), p)
}

// CheckpointFrames returns the number of frames with checkpoints that the node has sent.
func (m *Mesh) CheckpointFrames() uint64 { return m.checkpointFrames.Load() }

func (m *Mesh) learnCheckpoints(now time.Time, from identity.Name, f wire.Checkpoints) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sendCheckpoints(m.courier.Receive(now, from, f)...)
}

// sendLatestCheckpoints runs for every new link: any peer may be the first that a restarted node asks about a room.
func (m *Mesh) sendLatestCheckpoints(peer identity.Name) {
	list := m.checkpoints.Latest(time.Now(), wire.MaxCheckpoints)
	if len(list) > 0 {
		m.sendCheckpoints(courier.Send{To: []identity.Name{peer}, Frame: wire.Checkpoints{List: list}})
	}
}

func (m *Mesh) sendCheckpoints(sends ...courier.Send) {
	for _, s := range sends {
		m.links.SendAll(s.To, wire.Lane(s.Frame), s.Frame)
		m.checkpointFrames.Add(uint64(len(s.To)))
	}
}

// courierNetwork implements courier.Network, under the mesh's lock.
type courierNetwork struct{ m *Mesh }

func (n courierNetwork) Peers() []identity.Name { return slices.Sorted(maps.Keys(n.m.linked)) }

func (n courierNetwork) Connected(peer, other identity.Name) bool {
	return n.m.table.Connected(peer, other)
}
