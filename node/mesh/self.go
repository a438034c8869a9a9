package mesh

import (
	"math"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/member"
)

// loadStep is the smallest change of the load that is announced: 3 %.
const loadStep = 8

// SetLoad announces the node's utilisation, where 255 is full. It ignores other small changes.
func (m *Mesh) SetLoad(load uint8) error {
	m.mu.Lock()
	defer m.mu.Unlock() // held during Update, which would otherwise undo a concurrent change of the metadata
	step := max(load, m.meta.Load) - min(load, m.meta.Load)
	crossesFull := (load == math.MaxUint8) != (m.meta.Load == math.MaxUint8)
	significant := step >= loadStep || crossesFull
	if m.closed || !significant {
		return nil
	}
	m.meta.Load = load
	return m.list.Update(m.meta)
}

// SetAuthority announces the hash of the ACME directory at which this node orders certificates, 0 for none.
func (m *Mesh) SetAuthority(hash uint32) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || m.meta.Authority == hash {
		return nil
	}
	m.meta.Authority = hash
	return m.list.Update(m.meta)
}

// MembersByHeartbeat is Members, except that a member is dead as soon as its heartbeats stop, long before gossip detects that.
func (m *Mesh) MembersByHeartbeat() []member.Member {
	all := m.Members()
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range all {
		if _, alive := slices.BinarySearch(m.alive, all[i].Name); !alive && !all[i].Self && all[i].State == member.Alive {
			all[i].State = member.Dead
		}
	}
	return all
}
