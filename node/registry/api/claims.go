package api

import (
	"context"
	"errors"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// Cluster is this node's view of the cluster.
type Cluster interface {
	rpc.Doer
	Alive() []member.Member
	Policy() *binding.Policy
}

// Claims implements [Config].CheckClaim for every name. A node may not open a room that is bound to other regions, so it asks one there.
type Claims struct {
	Cluster Cluster
	// Local is CheckClaim for the rooms that this node may carry.
	Local func(ctx context.Context, name, ticket string) (meeting string, err error)
}

type claimRequest struct {
	Name   string `json:"name"`
	Ticket string `json:"ticket,omitempty"`
}

type claimResponse struct {
	Granted bool   `json:"granted,omitempty"`
	InUse   bool   `json:"in_use,omitempty"`
	Meeting string `json:"meeting,omitempty"`
}

// Check is [Config].CheckClaim.
func (c Claims) Check(ctx context.Context, name, ticket string) (string, error) {
	area := c.Cluster.Policy().Area(name)
	var inside []member.Member
	for _, m := range c.Cluster.Alive() {
		if area.Has(m.Name) {
			if m.Self {
				return c.Local(ctx, name, ticket)
			}
			inside = append(inside, m)
		}
	}
	for _, m := range inside {
		response, err := c.route().Ask(ctx, m, claimRequest{name, ticket})
		switch {
		case err != nil:
		case response.InUse:
			return "", ErrInUse
		case response.Granted:
			return response.Meeting, nil
		}
	}
	return "", Unavailable.Errorf("no server in the regions that this name is bound to answers")
}

func (c Claims) route() rpc.Route[claimRequest, claimResponse] {
	return rpc.Route[claimRequest, claimResponse]{Path: "/v1/name-claims", Peers: c.Cluster, Handler: c.respond}
}

// Serve answers the requests of peers.
func (c Claims) Serve(mux rpc.Mux) { c.route().Serve(mux) }

func (c Claims) respond(ctx context.Context, _ identity.Name, request claimRequest) (claimResponse, error) {
	if request.Name == "" {
		return claimResponse{}, rpc.ErrNotServed
	}
	ctx, cancel := context.WithTimeout(ctx, claimTimeout)
	defer cancel()
	meeting, err := c.Local(ctx, request.Name, request.Ticket)
	return claimResponse{Granted: err == nil, InUse: errors.Is(err, ErrInUse), Meeting: meeting}, nil
}
