package node

import (
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/gateway/captioner"
)

// newCaptioner creates the endpoint for captioners' software.
func newCaptioner(n *Node) *captioner.Service {
	route := n.cluster.Route(captioner.Path)
	s := &captioner.Service{
		Self: n.name, Domain: n.cfg.Domain, Rooms: conference.Captioners{Rooms: n.rooms}, Cluster: route, Place: n.placement.Redirect,
		Holders: func(string) []identity.Name { return nil },
	}
	if n.mesh != nil {
		s.Holders = n.mesh.ListedHolders
	}
	route.Serve(cancellable(s.Handle))
	return s
}
