package node

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/gateway/captioner"
)

// newCaptioner creates the endpoint for captioners' software.
func newCaptioner(n *Node) *captioner.Service {
	s := &captioner.Service{
		Self: n.name, Domain: n.cfg.Domain, Rooms: captioner.LocalRooms{Rooms: n.rooms}, Cluster: n.cluster, Place: n.placement.Redirect,
		Holders: func(string) []identity.Name { return nil },
	}
	if n.mesh != nil {
		s.Holders = n.mesh.ListedHolders
	}
	s.Serve(n.cluster)
	return s
}
