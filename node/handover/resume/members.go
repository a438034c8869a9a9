package resume

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/standby"
)

func (s *Service) members() []standby.Member {
	all, _ := s.cfg.Mesh.StandbyMembers()
	return all
}

func isAlive(members []standby.Member, node identity.Name) bool {
	return slices.ContainsFunc(members, func(m standby.Member) bool { return m.Name == node && m.Alive })
}

func isPresent(members []standby.Member, node identity.Name) bool {
	return slices.ContainsFunc(members, func(m standby.Member) bool { return m.Name == node && m.Present() })
}

// overlookPauses is for a search that only locates a session: its client has not left the holder, so a pause must not move it.
func overlookPauses(members []standby.Member) {
	for i, m := range members {
		members[i].Alive = m.Present()
	}
}

// noteAlive notes the members that are alive, and returns the other nodes that were within doubtTime. The caller holds s.mu.
func (s *Service) noteAlive(now time.Time, members []standby.Member) (doubtful []identity.Name) {
	for _, m := range members {
		if m.Alive {
			s.aliveAt[m.Name] = now
		}
	}
	for n, at := range s.aliveAt {
		switch {
		case now.Sub(at) > doubtTime:
			delete(s.aliveAt, n)
		case !isAlive(members, n):
			doubtful = append(doubtful, n)
		}
	}
	return doubtful
}
