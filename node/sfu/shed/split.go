package shed

import (
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Split divides a link's budget among the nodes that send over it: its owner, and those that the owner forwards for.
// The zero value is ready to use.
type Split struct {
	senders map[identity.Name]sender
}

type sender struct {
	demand  int
	updated time.Time
}

// Update takes the [Allocator.Demand] of a node. A node that is not updated for a second is forgotten.
func (s *Split) Update(now time.Time, node identity.Name, demand int) {
	if s.senders == nil {
		s.senders = make(map[identity.Name]sender)
	}
	s.senders[node] = sender{demand, now}
	maps.DeleteFunc(s.senders, func(_ identity.Name, o sender) bool { return now.Sub(o.updated) > roomTimeout })
}

// Share returns what a node may send: an equal part of the budget, and of what the others do not need of theirs.
func (s *Split) Share(node identity.Name, budget int) int {
	var others []int
	for name, o := range s.senders {
		if name != node {
			others = append(others, o.demand)
		}
	}
	slices.Sort(others)
	for i, demand := range others {
		budget -= min(demand, budget/(len(others)-i+1))
	}
	return budget
}

// Demand returns the sum of all demands.
func (s *Split) Demand() (sum int) {
	for _, o := range s.senders {
		sum += o.demand
	}
	return sum
}
