package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/netip"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

// The RPC routes. Other packages add theirs by [rpc.Endpoint.Handle].
const (
	PathLeases     = "/v1/webhook-leases"
	PathNotes      = "/v1/notes"
	PathProbes     = "/v1/probes"
	PathRecordings = "/v1/recordings"
	PathRooms      = "/v1/rooms"
	PathSessions   = "/v1/sdp-sessions"
)

// Handler returns the JSON response to a JSON request from an address, or nil if it has none.
type Handler func(ctx context.Context, from netip.Addr, request []byte) []byte

// Route is the cluster as a part sees it that has one route.
type Route struct {
	*View
	path string
}

// Route returns the route at a path.
func (v *View) Route(path string) Route { return Route{v, path} }

// Serve answers the route's requests.
func (r Route) Serve(h Handler) {
	r.Handle("POST "+r.path, rpc.JSON(func(req *http.Request, request json.RawMessage) json.RawMessage {
		from, _ := netip.ParseAddrPort(req.RemoteAddr)
		return h(req.Context(), from.Addr().Unmap().WithZone(""), request)
	}))
}

// Ask sends a request to a peer. The response is empty if the peer has none, or does not serve the route yet.
func (r Route) Ask(ctx context.Context, peer member.Member, request []byte) ([]byte, error) {
	response, err := rpc.Call[*json.RawMessage](ctx, r, peer, r.path, json.RawMessage(request))
	switch {
	case err != nil && !errors.Is(err, rpc.ErrNoRoute):
		return nil, err
	case response == nil:
		return nil, nil
	}
	return *response, nil
}

// ByName returns the route for a part that knows its peers by name.
func (r Route) ByName() PeerClient { return PeerClient{View: r.View, route: r} }

// Stream sends a request as JSON to a peer that serves RPC, and returns the body of the response.
func (r Route) Stream(ctx context.Context, peer member.Member, request any) (io.ReadCloser, error) {
	return rpc.Post(ctx, r, peer, r.path, request)
}
