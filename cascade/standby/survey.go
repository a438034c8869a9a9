package standby

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// widenAfter is how long the near nodes are awaited before the others are probed too.
const widenAfter = 200 * time.Millisecond

// survey is the part of a search that probes many nodes at once.
type survey struct {
	began    time.Time
	probedAt map[identity.Name]time.Time
	answered map[identity.Name]bool
	due      []identity.Name // to be probed
	leads    []identity.Name // that have the session or its record
	hints    []identity.Name // that once had it
}

// advance makes probes due: of the near nodes, then of the others, and again of those that have not answered.
func (u *survey) advance(now time.Time, v View, excluded []identity.Name) {
	if u.probedAt == nil {
		u.began = now
		u.answered = make(map[identity.Name]bool)
		u.probedAt = make(map[identity.Name]time.Time)
		// A probe would cost a round trip, and show nothing that the query does not.
		if all := u.unanswered(slices.Concat(v.Near, v.Far), excluded); len(all) == 1 {
			u.answered[all[0]] = true
			u.leads = append(u.leads, all[0])
		}
	}
	for _, group := range [][]identity.Name{v.Near, v.Far} {
		for _, n := range u.unanswered(group, excluded) {
			if at, probed := u.probedAt[n]; !probed || now.Sub(at) >= queryTimeout {
				u.probedAt[n] = now
				u.due = append(u.due, n)
			}
		}
		if now.Sub(u.began) < widenAfter && (u.awaits(v) || len(u.leads) > 0) {
			return
		}
	}
}

// awaits reports whether a live node has yet to answer its probe.
func (u *survey) awaits(v View) bool {
	return slices.ContainsFunc(v.Alive, func(n identity.Name) bool {
		_, probed := u.probedAt[n]
		return probed && !u.answered[n]
	})
}

// incomplete reports whether a node that could be probed has not answered.
func (u *survey) incomplete(v View, excluded []identity.Name) bool {
	return u.probedAt != nil && len(u.unanswered(slices.Concat(v.Near, v.Far), excluded)) > 0
}

func (u *survey) unanswered(nodes, excluded []identity.Name) []identity.Name {
	return slices.DeleteFunc(slices.Clone(nodes), func(n identity.Name) bool {
		return u.answered[n] || slices.Contains(excluded, n)
	})
}

// Probes returns the nodes that the calls of [Search.Next] since its own last call want to be sent a wire.SessionProbe.
func (s *Search) Probes() []identity.Name {
	due := s.survey.due
	s.survey.due = nil
	return due
}

// HandleProbeReply handles a node's reply to a probe.
func (s *Search) HandleProbeReply(from identity.Name, code wire.SessionCode, at identity.Name) {
	u := &s.survey
	if _, probed := u.probedAt[from]; !probed || s.state != Searching || u.answered[from] {
		return
	}
	u.answered[from] = true
	switch {
	case code != wire.SessionRedirect:
	case at == from:
		u.leads = append(u.leads, from)
		delete(s.queried, from) // the session may have arrived since
	default:
		u.hints = append(u.hints, from)
	}
}
