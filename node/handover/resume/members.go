package resume

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/standby"
)

func (s *Service) members() []standby.Member {
	all, _ := s.cfg.Mesh.StandbyMembers()
	return all
}

// departed returns the nodes that have announced their leave.
func (s *Service) departed() (names []identity.Name) {
	for _, m := range s.cfg.Mesh.Members() {
		if m.State == member.Left {
			names = append(names, m.Name)
		}
	}
	return names
}

func isAlive(members []standby.Member, node identity.Name) bool {
	return slices.ContainsFunc(members, func(m standby.Member) bool { return m.Name == node && m.Alive })
}

func isPresent(members []standby.Member, node identity.Name) bool {
	return slices.ContainsFunc(members, func(m standby.Member) bool { return m.Name == node && m.Present() })
}

// nearestFirst returns the other members that are present. Those without a known round trip come last.
func nearestFirst(members []standby.Member, self identity.Name) (names []identity.Name) {
	distance := func(m standby.Member) time.Duration { return cmp.Or(m.RTT, time.Hour) }
	for _, m := range slices.SortedStableFunc(slices.Values(members), func(a, b standby.Member) int { return cmp.Compare(distance(a), distance(b)) }) {
		if m.Name != self && m.Present() {
			names = append(names, m.Name)
		}
	}
	return names
}

// overlookPauses marks paused members as alive. The client of a session that is only located has not left its holder,
// so a pause must not move it.
func overlookPauses(members []standby.Member) {
	for i, m := range members {
		members[i].Alive = m.Present()
	}
}

// noteAlive notes the members that are alive, and returns the other nodes that were within doubtTime. The caller holds s.mu.
func (s *Service) noteAlive(now time.Time, members []standby.Member) (doubtful []identity.Name) {
	alive := make(map[identity.Name]bool, len(members))
	for _, m := range members {
		if m.Alive {
			s.aliveAt[m.Name] = now
			alive[m.Name] = true
		}
	}
	for n, at := range s.aliveAt {
		switch {
		case now.Sub(at) > doubtTime:
			delete(s.aliveAt, n)
		case !alive[n]:
			doubtful = append(doubtful, n)
		}
	}
	return doubtful
}
