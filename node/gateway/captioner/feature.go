package captioner

import (
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/web"
)

// Open adds the endpoint for captioners' software to a node.
func Open(env *feature.Env) (feature.Feature, error) {
	s := &Service{
		Self: env.Self, Domain: env.Domain, Cluster: env.Cluster, Place: env.Placement.Redirect, Holders: env.Holders,
	}
	return feature.Feature{
		Name:  "captioner",
		Peers: func(r feature.Routes) { s.Serve(r) },
		Web:   func(_ *web.Config, services *web.Services) { services.Captioner = s },
		Wire:  func() { s.Rooms = LocalRooms{Rooms: env.Rooms} },
	}, nil
}
