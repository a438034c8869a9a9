package standby

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	fullLoad  = 255
	lightLoad = 204 // 80 %

	// rttMargin is a difference between round trips that nobody hears.
	rttMargin = 10 * time.Millisecond
	// The round trips that are assumed until they are measured.
	regionRTT  = 30 * time.Millisecond
	distantRTT = time.Second

	// settleTime is how long a member must have been alive before it replaces a standby that works.
	settleTime = 5 * time.Second
)

// Order returns equally suitable nodes in the order in which a meeting prefers them.
type Order func(meeting string, nodes []identity.Name) []identity.Name

// Placement chooses the standbys of a holder's meetings, from one view of the cluster.
type Placement struct {
	candidates []Member
	index      map[identity.Name]int // of the candidates
	region     string                // of the holder
	order      Order
	hasOffsite bool
}

// NewPlacement returns the placement of a holder. Members includes the holder.
func NewPlacement(holder identity.Name, members []Member, order Order) Placement {
	p := Placement{
		candidates: make([]Member, 0, len(members)), index: make(map[identity.Name]int, len(members)), order: order,
	}
	for _, m := range members {
		if m.Name == holder {
			p.region = m.Region
			continue
		}
		if m.Present() && !m.Draining {
			p.index[m.Name] = len(p.candidates)
			p.candidates = append(p.candidates, m)
		}
	}
	p.hasOffsite = slices.ContainsFunc(p.candidates, p.isOffsite)
	return p
}

// Empty reports whether no node could store a record.
func (p Placement) Empty() bool { return len(p.candidates) == 0 }

// Candidate returns a member, and whether it could store a record.
func (p Placement) Candidate(name identity.Name) (Member, bool) {
	if i, ok := p.index[name]; ok {
		return p.candidates[i], true
	}
	return Member{}, false
}

// Standby returns a meeting's standby among the allowed nodes, or "". It is the current one, which may be empty, for as long as that can serve.
func (p Placement) Standby(meeting string, current identity.Name, allowed func(identity.Name) bool) identity.Name {
	if _, ok := p.Candidate(current); ok && allowed(current) {
		return current
	}
	return p.best(meeting, func(m Member) bool { return m.Alive && allowed(m.Name) })
}

// Better returns a node that is worth the change from a standby that can serve, or "".
func (p Placement) Better(meeting string, current identity.Name, allowed func(identity.Name) bool) identity.Name {
	standby, ok := p.Candidate(current)
	isNear := standby.RTT <= 2*rttMargin // no node can be much nearer
	if !ok || isNear && standby.Load < fullLoad {
		return ""
	}
	eligible := func(m Member) bool {
		settled := m.Alive && m.Since >= settleTime
		return settled && m.Load <= lightLoad && allowed(m.Name)
	}
	muchNearer := func(m Member) bool { return standby.RTT > 2*(p.rtt(m)+rttMargin) && eligible(m) }
	if standby.Load < fullLoad && !slices.ContainsFunc(p.candidates, muchNearer) {
		return ""
	}
	return p.best(meeting, eligible)
}

func (p Placement) best(meeting string, eligible func(Member) bool) identity.Name {
	members := filter(p.candidates, eligible)
	if len(members) == 0 {
		return ""
	}
	members = prefer(members, func(m Member) bool { return m.Load < fullLoad })
	nearest := p.rtt(members[0])
	for _, m := range members {
		nearest = min(nearest, p.rtt(m))
	}
	members = filter(members, func(m Member) bool { return p.rtt(m) <= nearest*3/2+rttMargin })
	members = prefer(members, func(m Member) bool { return m.Load <= lightLoad })
	names := make([]identity.Name, len(members))
	for i, m := range members {
		names[i] = m.Name
	}
	return p.order(meeting, names)[0]
}

func (p Placement) rtt(m Member) time.Duration {
	switch {
	case m.RTT > 0:
		return m.RTT
	case m.Region == p.region:
		return regionRTT
	}
	return distantRTT
}

func filter(members []Member, keep func(Member) bool) (kept []Member) {
	for _, m := range members {
		if keep(m) {
			kept = append(kept, m)
		}
	}
	return kept
}

// prefer is filter, unless that would leave nobody.
func prefer(members []Member, keep func(Member) bool) []Member {
	if kept := filter(members, keep); len(kept) > 0 {
		return kept
	}
	return members
}
