package api

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// ClaimsPath is the RPC route of [Claims].
const ClaimsPath = "/v1/name-claims"

// Cluster is this node's view of the cluster, with the route [ClaimsPath].
type Cluster interface {
	Alive() []member.Member
	Policy() *binding.Policy
	Ask(ctx context.Context, peer member.Member, request []byte) ([]byte, error)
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
	request, _ := json.Marshal(claimRequest{name, ticket}) // cannot fail: only strings
	for _, m := range inside {
		var response claimResponse
		switch text, err := c.Cluster.Ask(ctx, m, request); {
		case err != nil || json.Unmarshal(text, &response) != nil:
		case response.InUse:
			return "", ErrInUse
		case response.Granted:
			return response.Meeting, nil
		}
	}
	return "", Unavailable.Errorf("no server in the regions that this name is bound to answers")
}

// Handle answers a peer's request.
func (c Claims) Handle(ctx context.Context, text []byte) ([]byte, bool) {
	var request claimRequest
	if json.Unmarshal(text, &request) != nil || request.Name == "" {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(ctx, claimTimeout)
	defer cancel()
	meeting, err := c.Local(ctx, request.Name, request.Ticket)
	response, err := json.Marshal(claimResponse{Granted: err == nil, InUse: errors.Is(err, ErrInUse), Meeting: meeting})
	return response, err == nil
}
