package node

import (
	"context"
	"slices"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// newAPI returns the HTTP API of stored rooms.
func (n *Node) newAPI() *api.Server {
	route := n.cluster.Route(api.ClaimsPath)
	claims := api.Claims{Cluster: route, Local: n.checkClaim}
	route.Serve(cancellable(claims.Handle))
	return api.New(api.Config{
		Registry: n.registry, Login: n.login, Settings: func() config.StoredRooms { return n.current().StoredRooms }, Log: n.log,
		CheckClaim: claims.Check, Outdated: func() []string { return registry.Outdated(n.cluster.Members()) },
	})
}

func (n *Node) checkClaim(_ context.Context, name, _ string) (string, error) {
	if slices.Contains(n.rooms.Names(), name+"@"+mapper.Mapper{Domain: n.cfg.Domain}.Rooms()) {
		return "", api.ErrInUse
	}
	return "", nil
}
