package mesh

import (
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Checkpoints is a node's table of checkpoints. It is safe for concurrent use, and a node without a mesh uses it alone.
type Checkpoints struct {
	mu    sync.Mutex
	table directory.Checkpoints
}

// Checkpoint returns the latest checkpoint of a meeting, or the zero value.
func (c *Checkpoints) Checkpoint(now time.Time, meeting uint64) wire.Checkpoint {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.table.Get(now, meeting)
}

// SetCheckpoint stores a checkpoint.
func (c *Checkpoints) SetCheckpoint(now time.Time, p wire.Checkpoint) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.table.Add(now, p)
}

func (c *Checkpoints) latest(now time.Time) wire.Checkpoints {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.table.Expire(now)
	return c.table.Latest()
}

// Checkpoint returns the latest checkpoint of a meeting that any node has reported, or the zero value.
func (m *Mesh) Checkpoint(now time.Time, meeting uint64) wire.Checkpoint {
	return m.checkpoints.Checkpoint(now, meeting)
}

// SetCheckpoint stores a checkpoint, and sends it to the linked nodes.
func (m *Mesh) SetCheckpoint(now time.Time, p wire.Checkpoint) {
	m.checkpoints.SetCheckpoint(now, p)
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
