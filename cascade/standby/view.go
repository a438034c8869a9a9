package standby

import (
	"slices"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/session"
)

// View is the cluster's membership as a search sees it.
type View struct {
	// Alive are the members that can be queried, including this node.
	Alive []identity.Name
	// Near and Far are the others among them. The near ones share a region with this node or the token's issuer.
	Near, Far []identity.Name
	// Doubtful are the members that were alive moments ago. A starved node misses heartbeats, and then returns.
	Doubtful []identity.Name
}

// NewView returns the view of a search by the node self, without Doubtful. Members includes self.
func NewView(self identity.Name, t session.Token, members []Member) View {
	var regions []string
	for _, m := range members {
		if m.Name == self || string(m.Name) == t.Node {
			regions = append(regions, m.Region)
		}
	}
	var v View
	for _, m := range members {
		if !m.Alive {
			continue
		}
		v.Alive = append(v.Alive, m.Name)
		switch {
		case m.Name == self:
		case slices.Contains(regions, m.Region):
			v.Near = append(v.Near, m.Name)
		default:
			v.Far = append(v.Far, m.Name)
		}
	}
	return v
}
