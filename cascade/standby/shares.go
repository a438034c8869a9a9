package standby

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Shares counts a holder's meetings by their standby.
type Shares map[identity.Name]int

// Move counts a change of standby. Either name may be empty.
func (s Shares) Move(from, to identity.Name) {
	if to != "" {
		s[to]++
	}
	s[from]--
	if s[from] <= 0 {
		delete(s, from)
	}
}

// Bound returns an order without the nodes that exceed the mean by a tenth and one meeting. Hashing alone often leaves
// one of three neighbours more than half of a dead node's meetings.
func (s Shares) Bound(order Order) Order {
	return func(meeting string, nodes []identity.Name) []identity.Name {
		total := 0
		for _, n := range nodes {
			total += s[n]
		}
		limit := (total+total/10)/len(nodes) + 1
		return slices.DeleteFunc(order(meeting, nodes), func(n identity.Name) bool { return s[n] > limit })
	}
}
