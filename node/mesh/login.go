package mesh

import (
	"cmp"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
)

// loginGrace is the time for all nodes to turn login on or off and to learn that of each other.
const loginGrace = 4 * time.Second

// hasLoginMismatch reports whether only one of the two nodes has login. They then share no rooms, because a participant admitted without
// login could move to the other. A running member has loginGrace to agree again.
func (m *Mesh) hasLoginMismatch(now time.Time, node member.Member) bool {
	if node.Self || node.Login == m.meta.Login {
		return false
	}
	known, isMember := m.members[node.Name]
	if !isMember || known.Started != node.Started {
		return true
	}
	deadline, noticed := m.loginDeadlines[node.Name]
	return noticed && !now.Before(deadline)
}

// trackLogin starts the grace period of the members that differ, and ends that of all others.
func (m *Mesh) trackLogin(now time.Time) {
	deadlines := make(map[identity.Name]time.Time)
	for name, node := range m.members {
		if node.Login != m.meta.Login {
			deadlines[name] = cmp.Or(m.loginDeadlines[name], now.Add(loginGrace))
		}
	}
	m.loginDeadlines = deadlines
}

// SetLogin announces whether login is enabled at this node.
func (m *Mesh) SetLogin(login bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || m.meta.Login == login {
		return nil
	}
	m.meta.Login = login
	m.selectMembers(time.Now())
	return m.list.Update(m.meta)
}
