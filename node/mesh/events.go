package mesh

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// maxUsed is the number of used nodes at which a room forgets those that are no members. Gossip lists half as many.
const maxUsed = 2048

// RoomEvents returns how often a room was told of a change of links, reachable nodes or holders.
func (m *Mesh) RoomEvents() uint64 { return m.roomEvents.Load() }

// notify counts an event, and returns the room that receives it.
func (m *Mesh) notify(e *entry) Room {
	m.roomEvents.Add(1)
	return e.room
}

// use has a room told about a node from now on, and at once if it may have missed something.
func (m *Mesh) use(e *entry, node identity.Name) {
	if node == "" || node == m.self || e.used[node] {
		return
	}
	if len(e.used) >= maxUsed {
		maps.DeleteFunc(e.used, func(n identity.Name, _ bool) bool {
			_, isMember := m.members[n]
			return !isMember
		})
	}
	e.used[node] = true
	isDirect := contains(m.reach, node) && m.detours[node] == 0 && m.MayCarry(e.name, node)
	if !isDirect || !contains(e.reach, node) {
		m.reportReach(e)
	}
}

// useFrame notes the peer of a room's frame, and the third node through which the frame routes media.
func (m *Mesh) useFrame(e *entry, peer identity.Name, f wire.Frame) {
	m.use(e, peer)
	switch f := f.(type) {
	case wire.Subscribe:
		m.use(e, route.FromSubscribe(f).Via)
	case wire.Backup:
		m.use(e, f.Via)
	}
}

func (e *entry) usesAny(matches func(identity.Name) bool) bool {
	for node := range e.used {
		if matches(node) {
			return true
		}
	}
	return false
}

func (m *Mesh) reportLink(peer identity.Name, event func(Room, identity.Name)) {
	for _, e := range m.rooms {
		if e.used[peer] {
			event(m.notify(e), peer)
		}
	}
}

func (m *Mesh) reportReach(e *entry) {
	e.reach = m.reachable(e.name)
	m.notify(e).Reachable(e.reach)
}

// updateReach finds the nodes whose paths have changed, and tells the rooms that use one.
func (m *Mesh) updateReach(now time.Time) {
	if !m.reachStale {
		return
	}
	m.reachStale = false
	oldReach, oldDetours := m.reach, m.detours
	m.reach = m.table.Reachable(now)
	if len(m.refused) > 0 {
		m.reach = slices.DeleteFunc(slices.Clone(m.reach), m.isRefused)
	}
	m.detours = make(map[identity.Name]uint64)
	for _, node := range m.reach {
		if !m.table.Up(node) {
			m.detours[node] = m.table.PathRevision(node)
		}
	}
	if slices.Equal(m.reach, oldReach) && maps.Equal(m.detours, oldDetours) {
		return
	}
	hasChanged := func(node identity.Name) bool {
		return contains(m.reach, node) != contains(oldReach, node) || m.detours[node] != oldDetours[node]
	}
	for _, e := range m.rooms {
		if e.usesAny(hasChanged) {
			m.reportReach(e)
		}
	}
}

// Reachable returns the nodes that a room reaches directly or through one relay, without leaving its regions. The
// caller must not change the result.
func (m *Mesh) Reachable(room string) []identity.Name {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.reachable(room)
}

func (m *Mesh) reachable(room string) []identity.Name {
	area := m.Policy().Area(room)
	if !area.Bound() {
		return m.reach
	}
	return slices.DeleteFunc(area.Filter(m.reach), func(node identity.Name) bool {
		return m.detours[node] != 0 && !m.table.HasRelay(node, area.Has)
	})
}

func contains(sorted []identity.Name, node identity.Name) bool {
	_, found := slices.BinarySearch(sorted, node)
	return found
}
