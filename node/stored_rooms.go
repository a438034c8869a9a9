package node

import (
	"context"
	"errors"

	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/record/archive"
	"github.com/atoll-mesh/atoll/node/registry/api"
	"github.com/atoll-mesh/atoll/node/registry/recordings"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/signaling/mapper"
)

// newAPI returns the HTTP API of stored rooms and of the recordings that have an owner.
func (n *Node) newAPI() *api.Server {
	claims := api.Claims{Cluster: n.cluster, Local: n.checkClaim}
	claims.Serve(n.cluster)
	server := api.New(api.Config{
		Registry: n.registry, Login: n.login, Settings: func() config.StoredRooms { return n.current().StoredRooms }, Log: n.log,
		CheckClaim: claims.Check, Audit: n.trail.Record, DialIn: func() web.DialIn { return n.telephone.dialIn(n.current()) },
	})
	recordings.Routes{
		Owners: n.owners, Archive: archive.LibraryOf(n.recordings), HasLogin: n.login.Active, Trail: n.trail,
	}.AddTo(server)
	return server
}

func (n *Node) checkClaim(ctx context.Context, name, ticket string) (string, error) {
	meeting, err := n.rooms.CheckClaim(ctx, name+"@"+mapper.Mapper{Domain: n.cfg.Domain}.Rooms(), ticket)
	if errors.Is(err, conference.ErrInUse) {
		return "", api.ErrInUse
	}
	return meeting, err
}
