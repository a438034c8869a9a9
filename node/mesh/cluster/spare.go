package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/place"
)

const (
	// maxNeighbourRTT keeps a client that is moved without asking about as near to its node as it was.
	maxNeighbourRTT = 30 * time.Millisecond
	maxIdleLoad     = place.FullLoad * 6 / 10
	// rttMargin is a difference between round trips that nobody hears.
	rttMargin = 10 * time.Millisecond
)

// Spare returns the serving peers that are not full.
func (v *View) Spare() []identity.Name { return v.peersUpTo(place.FullLoad - 1) }

// Neighbours returns the spare peers that are near, ordered by RTT.
func (v *View) Neighbours() []identity.Name { return v.near(v.Spare()) }

// IdleNeighbours returns the neighbours that can take over participants, because they have a link and a load of at most 60 %.
func (v *View) IdleNeighbours() []identity.Name {
	return slices.DeleteFunc(v.near(v.peersUpTo(maxIdleLoad)), func(name identity.Name) bool { return !v.Mesh().Linked(name) })
}

// Equals returns how many of some hand-over targets, from the first on, are about as near as the first, and not full
// unless that is.
func (v *View) Equals(targets []identity.Name) int {
	limit, spare := v.Mesh().RTT(targets[0])+rttMargin, v.Spare()
	hasSpare := slices.Contains(spare, targets[0])
	for i, name := range targets[1:] {
		if v.Mesh().RTT(name) > limit || hasSpare && !slices.Contains(spare, name) {
			return i + 1
		}
	}
	return len(targets)
}

func (v *View) peersUpTo(load uint8) (names []identity.Name) {
	for _, m := range v.Alive() {
		if !m.Self && !m.Drain && m.Load <= load {
			names = append(names, m.Name)
		}
	}
	return names
}

func (v *View) near(names []identity.Name) []identity.Name {
	if len(names) == 0 {
		return nil
	}
	return near(names, v.Members(), v.Links())
}

// near judges by the minimum RTT, to which the queues of a loaded node add nothing. A large cluster does not measure it to every peer;
// those count as the farthest neighbours if they are in this node's region.
func near(names []identity.Name, members []member.Member, links []link.Report) []identity.Name {
	rtts, region := make(map[identity.Name]time.Duration), ""
	if i := slices.IndexFunc(members, func(m member.Member) bool { return m.Self }); i >= 0 {
		region = members[i].Region
	}
	for _, m := range members {
		if m.Region == region {
			rtts[m.Name] = maxNeighbourRTT
		}
	}
	for _, r := range links {
		if r.MinRTT > 0 {
			rtts[r.Name] = r.MinRTT
		}
	}
	names = slices.DeleteFunc(names, func(name identity.Name) bool { return rtts[name] == 0 || rtts[name] > maxNeighbourRTT })
	slices.SortStableFunc(names, func(a, b identity.Name) int { return cmp.Compare(rtts[a], rtts[b]) })
	return names
}

func (v *View) sortByRTT(names []identity.Name) {
	slices.SortStableFunc(names, func(a, b identity.Name) int { return cmp.Compare(v.Mesh().RTT(a), v.Mesh().RTT(b)) })
}
