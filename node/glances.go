package node

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/conference/preview"
)

// newGlances returns what tells the pre-join screen who is in a meeting.
func newGlances(n *Node) *preview.Service {
	finder := preview.Finder{Self: n.name, Cluster: n.cluster, Local: n.rooms.Glance, Holders: func(string) []identity.Name { return nil }}
	if n.mesh != nil {
		finder.Holders = n.mesh.ListedHolders
	}
	finder.Serve(n.cluster)
	return preview.NewService(finder.Find)
}
