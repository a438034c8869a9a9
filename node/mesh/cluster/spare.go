package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/geo/place"
)

const (
	// maxNeighbourRTT keeps a client that is moved without asking about as near to its node as it was.
	maxNeighbourRTT = 30 * time.Millisecond
	maxIdleLoad     = place.FullLoad * 6 / 10
)

// Spare returns the serving peers that are not full.
func (v *View) Spare() []identity.Name { return v.peersUpTo(place.FullLoad - 1) }

// Neighbours returns the spare peers that are near, ordered by RTT.
func (v *View) Neighbours() []identity.Name { return v.near(v.Spare()) }

// IdleNeighbours returns the neighbours that can take over participants, because they have a link and a load of at most 60 %.
func (v *View) IdleNeighbours() []identity.Name {
	return slices.DeleteFunc(v.near(v.peersUpTo(maxIdleLoad)), func(name identity.Name) bool { return !v.Mesh().RequestLink(name) })
}

func (v *View) peersUpTo(load uint8) (names []identity.Name) {
	for _, m := range v.Alive() {
		if !m.Self && !m.Drain && m.Load <= load {
			names = append(names, m.Name)
		}
	}
	return names
}

// near judges by the minimum RTT, to which the queues of a loaded node add nothing.
func (v *View) near(names []identity.Name) []identity.Name {
	if len(names) == 0 {
		return nil
	}
	for _, r := range v.Mesh().Links() {
		if r.MinRTT > maxNeighbourRTT {
			names = slices.DeleteFunc(names, func(name identity.Name) bool { return name == r.Name })
		}
	}
	v.sortByRTT(names)
	return names
}

func (v *View) sortByRTT(names []identity.Name) {
	slices.SortStableFunc(names, func(a, b identity.Name) int { return cmp.Compare(v.Mesh().RTT(a), v.Mesh().RTT(b)) })
}
