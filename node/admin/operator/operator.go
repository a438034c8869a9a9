// Package operator answers an operator's requests about the rooms of the whole cluster, at any node: it lists them
// (list.go), ends a meeting and removes a participant (intervene.go).
//
// No node knows all rooms, so each request goes to every live node. A node that is dead,
// fails or is still starting is named in the result, and is never taken for a node without rooms.
//
// # Region bindings
//
// A node tells a peer nothing of a room that the peer may not carry, except how many such rooms it has. A node outside
// a room's regions may still end it or remove a participant: the operator has given it the names, it passes them only
// to nodes inside the regions, and it learns only the outcome.
package operator

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

const (
	requestTimeout = 5 * time.Second // for an operator's request
	askTimeout     = 3 * time.Second // for one task at a peer
	roomTimeout    = time.Second     // for the rooms' loops
)

// statusPartial is the status of a node that has answered for only some of its rooms.
const statusPartial = "partial"

// Rooms are the conferences of this node.
type Rooms interface {
	Names() []string
	Shares(ctx context.Context, jids []string) (shares []conference.Share, complete bool)
	Intervene(context.Context, Intervention) (Verdict, error)
}

// Cluster is this node's view of the cluster.
type Cluster interface {
	rpc.Doer
	Members() []member.Member
	Policy() *binding.Policy
}

// Service serves the operator of one node, and the peers that ask on behalf of theirs.
type Service struct {
	Self    identity.Name
	Domain  string
	Rooms   Rooms
	Cluster Cluster
	Log     *slog.Logger
}

// task is a request to a node. One field is set.
type task struct {
	List      *pageRequest  `json:"list_rooms,omitempty"`
	Intervene *Intervention `json:"intervene,omitempty"`
}

// reply answers a task. One field is set.
type reply struct {
	Page    *page   `json:"room_page,omitempty"`
	Verdict Verdict `json:"verdict,omitzero"`
	Failure string  `json:"failure,omitempty"`
}

// Err returns the failure, for [rpc.Route].
func (r reply) Err() error {
	if r == (reply{}) {
		return rpc.ErrNotServed
	}
	if r.Failure == "" {
		return nil
	}
	return errors.New(r.Failure)
}

func (s *Service) route() rpc.Route[task, reply] {
	return rpc.Route[task, reply]{
		Path: "/v1/rooms", Timeout: askTimeout, Peers: s.Cluster, Handler: s.perform, Log: s.Log,
	}
}

// Serve answers the requests of peers.
func (s *Service) Serve(mux rpc.Mux) { s.route().Serve(mux) }

func (s *Service) perform(ctx context.Context, from identity.Name, t task) (reply, error) {
	if t == (task{}) {
		return reply{}, rpc.ErrNotServed
	}
	ctx, cancel := context.WithTimeout(ctx, roomTimeout)
	defer cancel()
	if t.List != nil {
		return reply{Page: s.page(ctx, from, *t.List)}, nil
	}
	if err := check(*t.Intervene); err != nil {
		return reply{Failure: err.Error()}, nil
	}
	verdict, err := s.Rooms.Intervene(ctx, *t.Intervene)
	if err != nil {
		return reply{Failure: "the room does not answer"}, nil
	}
	return reply{Verdict: verdict}, nil
}

// members returns the nodes that may have rooms, including this one.
func (s *Service) members() []member.Member {
	return slices.DeleteFunc(s.Cluster.Members(), func(m member.Member) bool { return m.State == member.Left && !m.Self })
}
