package mesh

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/standby"
)

// memberStates records since when each member has been alive or dead.
type memberStates struct {
	members map[identity.Name]memberState
	changed chan struct{} // nil while nobody waits
}

type memberState struct {
	alive bool
	since time.Time
}

func (l *memberStates) set(now time.Time, alive, dead []identity.Name) {
	before := l.members
	l.members = make(map[identity.Name]memberState, len(alive)+len(dead))
	for i, name := range slices.Concat(alive, dead) {
		state, known := before[name]
		if isAlive := i < len(alive); !known || state.alive != isAlive {
			state = memberState{isAlive, now}
		}
		l.members[name] = state
	}
	if l.changed != nil {
		close(l.changed)
		l.changed = nil
	}
}

// StandbyMembers returns this node and all members, for choosing standbys and searching for sessions. The channel is
// closed when a member next dies or comes alive.
func (m *Mesh) StandbyMembers() (all []standby.Member, changed <-chan struct{}) {
	now := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	all = make([]standby.Member, 0, len(m.members)+1)
	all = append(all, standby.Member{Name: m.self, Region: m.region, Load: m.meta.Load, Draining: m.meta.Drain, Alive: true})
	for name, node := range m.members {
		l := m.liveness.members[name]
		all = append(all, standby.Member{
			Name: name, Region: node.Region, Load: node.Load, Draining: node.Drain,
			RTT: m.table.Own(name).MinRTT, Alive: l.alive, Since: now.Sub(l.since), Started: m.linked[name].Started,
			Version: m.linked[name].Newest,
		})
	}
	if m.liveness.changed == nil {
		m.liveness.changed = make(chan struct{})
	}
	return all, m.liveness.changed
}
