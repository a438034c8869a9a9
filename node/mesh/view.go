package mesh

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/route"
)

// View is a node's view of the cluster's topology.
type View struct {
	Regions   map[identity.Name]string
	Reachable []identity.Name
	Links     []route.Edge
}

// View returns a snapshot of the members and of the given links.
func (m *Mesh) View(links ...route.Edge) View {
	m.mu.Lock()
	defer m.mu.Unlock()
	v := View{Regions: make(map[identity.Name]string, len(m.members)), Reachable: slices.Clone(m.reach)}
	v.Links = m.table.Links(time.Now(), links)
	for name, node := range m.members {
		v.Regions[name] = node.Region
	}
	return v
}
