package node

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/conference/preview"
)

// newGlances returns what tells the pre-join screen who is in a meeting.
func newGlances(n *Node) *preview.Service {
	route := n.cluster.Route(preview.Path)
	finder := preview.Finder{Self: n.name, Cluster: route, Local: n.rooms.Glance, Holders: func(string) []identity.Name { return nil }}
	if n.mesh != nil {
		finder.Holders = n.mesh.ListedHolders
	}
	route.Serve(cancellable(finder.Handle))
	return preview.NewService(finder.Find)
}
