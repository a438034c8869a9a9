package mesh

import "time"

// startupTimeout is how long after its start a node waits for the peers that it expects.
const startupTimeout = 1500 * time.Millisecond

// startup defers the claims of a node that has not linked up yet. It would take a running meeting for a new room, and
// admit clients that the meeting's lobby or password keeps out.
type startup struct {
	deadline time.Time // zero once claims go out at once
	rooms    map[string]bool
}

// claim asks the directory for a room, now or when the node has linked up.
func (m *Mesh) claim(now time.Time, name string) {
	if m.startup.deadline.IsZero() {
		m.directory(m.client.Claim(now, name))
		return
	}
	m.startup.rooms[name] = true
	m.finishStartup(now)
}

// finishStartup sends the deferred claims once all live members are linked. A large cluster links on demand.
func (m *Mesh) finishStartup(now time.Time) {
	linked := len(m.members) >= small || len(m.linked) > 0 && len(m.linked) >= len(m.alive)-1
	if m.startup.deadline.IsZero() || now.Before(m.startup.deadline) && !linked {
		return
	}
	deferred := m.startup.rooms
	m.startup = startup{}
	for name := range deferred {
		if m.rooms[name] != nil {
			m.claim(now, name)
		}
	}
}
