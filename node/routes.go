package node

import (
	"context"
	"net/http"
	"net/netip"

	"github.com/atoll-mesh/atoll/node/address/reach"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

// servePeers adds the routes of the parts that exist before the mesh starts.
func (n *Node) servePeers() {
	n.cluster.Route(cluster.PathNotes).Serve(immediate(n.store.Handle))
	n.cluster.Route(cluster.PathLeases).Serve(immediate(n.webhooks.Handle))
	n.cluster.Handle("POST "+cluster.PathRecordings, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { n.recordings.ServePeer(w, r, rpc.Peer(r)) }))
	probes := n.cluster.Route(cluster.PathProbes)
	probes.Serve(func(ctx context.Context, from netip.Addr, request []byte) []byte {
		return reach.Handle(ctx, probes.ByName(), from, request)
	})
}

func immediate(handle func([]byte) ([]byte, bool)) cluster.Handler {
	return cancellable(func(_ context.Context, request []byte) ([]byte, bool) { return handle(request) })
}

func cancellable(handle func(context.Context, []byte) ([]byte, bool)) cluster.Handler {
	return func(ctx context.Context, _ netip.Addr, request []byte) []byte {
		response, _ := handle(ctx, request) // nil for a request that it does not know
		return response
	}
}
