package preview

import (
	"context"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

const (
	maxRequests    = 4 // of one lookup
	requestTimeout = Timeout * 3 / 5
)

// Cluster is this node's view of the cluster.
type Cluster interface {
	rpc.Doer
	rpc.Members
}

// Finder gets an answer from a node that holds the room.
type Finder struct {
	Self    identity.Name
	Cluster Cluster
	// Local answers for a room that is open at this node, and returns false for any other.
	Local func(context.Context, Query) (Answer, bool)
	// Holders returns the holders of a room whose directory server this node is.
	Holders func(room string) []identity.Name
}

type request struct {
	From  identity.Name `json:"from"` // only sent: the certificate names the caller
	Query Query         `json:"glance"`
}

type response struct {
	Preview *Answer         `json:"answer,omitempty"`  // of a holder
	Holders []identity.Name `json:"holders,omitempty"` // of a directory server
}

func (f Finder) route() rpc.Route[request, response] {
	return rpc.Route[request, response]{
		Path: "/v1/glances", Timeout: requestTimeout, Peers: f.Cluster, Handler: f.respond,
	}
}

// Serve answers the requests of peers.
func (f Finder) Serve(mux rpc.Mux) { f.route().Serve(mux) }

// Find returns the zero value unless a holder has answered.
func (f Finder) Find(ctx context.Context, q Query) Answer {
	if !f.Cluster.Policy().Area(q.Room).Has(f.Self) {
		return Answer{}
	}
	lookup := rpc.Lookup[response]{
		Room: q.Room, Self: f.Self, Members: f.Cluster, MaxPeers: maxRequests, OneServer: true,
		Inspect: func(r rpc.Reply[response]) ([]identity.Name, bool) {
			return r.Answer.Holders, r.Answer.Preview != nil
		},
	}
	r, found := f.route().AskHolder(ctx, lookup, request{f.Self, q})
	if !found {
		return Answer{}
	}
	return *r.Preview
}

func (f Finder) respond(ctx context.Context, from identity.Name, r request) (response, error) {
	q := r.Query
	if q.Room == "" || !f.Cluster.Policy().Area(q.Room).Has(from) {
		return response{}, rpc.ErrNotServed
	}
	if answer, isHolder := f.Local(ctx, q); isHolder {
		return response{Preview: &answer}, nil
	}
	return response{Holders: f.Holders(q.Room)}, nil
}
