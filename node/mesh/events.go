package mesh

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// RoomEvents returns how often a room was told of a change of links, reachable nodes or holders.
func (m *Mesh) RoomEvents() uint64 { return m.roomEvents.Load() }

// notify counts an event, and returns the room that receives it.
func (m *Mesh) notify(e *entry) Room {
	m.roomEvents.Add(1)
	return e.room
}

func (m *Mesh) reportLink(peer identity.Name, event func(Room, identity.Name)) {
	for _, e := range m.rooms {
		event(m.notify(e), peer)
	}
}

func (m *Mesh) updateReach(now time.Time) {
	if m.reachStale {
		m.reachStale = false
		reach := m.table.Reachable(now)
		if len(m.refused) > 0 {
			reach = slices.DeleteFunc(slices.Clone(reach), m.isRefused)
		}
		hadDetours := m.detours
		m.detours = slices.ContainsFunc(reach, func(n identity.Name) bool { return !m.table.Up(n) })
		if !m.detours && !hadDetours && slices.Equal(reach, m.reach) {
			return // the same nodes are reachable, all of them directly
		}
		m.reach = reach
		for name, e := range m.rooms {
			m.notify(e).Reachable(m.reachable(now, name))
		}
	}
}
