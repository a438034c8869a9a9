package portcheck

import (
	"context"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/address/reach"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

const routePath = "/v1/probes"

type route = rpc.Route[reach.Request, reach.Response]

// Serve probes the ports of the peers that ask for it.
func Serve(mux rpc.Mux, peers reach.Cluster) {
	probe := func(ctx context.Context, from identity.Name, request reach.Request) (reach.Response, error) {
		return reach.Run(ctx, peers, from, rpc.PeerAddr(ctx), request)
	}
	route{Path: routePath, Handler: probe}.Serve(mux)
}
