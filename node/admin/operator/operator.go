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
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

const (
	requestTimeout = 5 * time.Second // for an operator's request
	askTimeout     = 3 * time.Second // for one task at a peer
	roomTimeout    = time.Second     // for the rooms' loops
)

// What has become of a task at a node, besides the member states dead and apart.
const (
	answered    = "ok"
	partial     = "partial"
	failed      = "failed"
	unsupported = "unsupported"
)

// Rooms are the conferences of this node.
type Rooms interface {
	Names() []string
	Shares(ctx context.Context, jids []string) (shares []conference.Share, complete bool)
	Intervene(context.Context, conference.Intervention) (conference.Verdict, error)
}

// Cluster is this node's view of the cluster.
type Cluster interface {
	Members() []member.Member
	Policy() *binding.Policy
	Ask(ctx context.Context, peer member.Member, task []byte) ([]byte, error)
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
	List      *pageRequest             `json:"list_rooms,omitempty"`
	Intervene *conference.Intervention `json:"intervene,omitempty"`
}

// reply answers a task. A release that does not know the task sets no field.
type reply struct {
	Page    *page               `json:"room_page,omitempty"`
	Verdict *conference.Verdict `json:"verdict,omitempty"`
	Failure string              `json:"failure,omitempty"`
}

// Handle answers a peer's task, and reports whether the task is one of this package.
func (s *Service) Handle(ctx context.Context, request []byte) ([]byte, bool) {
	var t task
	if err := json.Unmarshal(request, &t); err != nil || t == (task{}) {
		return nil, false
	}
	response, err := json.Marshal(s.perform(ctx, t))
	return response, err == nil
}

func (s *Service) perform(ctx context.Context, t task) reply {
	ctx, cancel := context.WithTimeout(ctx, roomTimeout)
	defer cancel()
	if t.List != nil {
		return reply{Page: s.page(ctx, *t.List)}
	}
	if err := check(*t.Intervene); err != nil {
		return reply{Failure: err.Error()}
	}
	verdict, err := s.Rooms.Intervene(ctx, *t.Intervene)
	if err != nil {
		return reply{Failure: "the room does not answer"}
	}
	return reply{Verdict: &verdict}
}

// ask has a node perform a task. The reply counts only with the status answered.
func (s *Service) ask(ctx context.Context, m member.Member, t task) (r reply, status string) {
	switch {
	case m.Self:
		r = s.perform(ctx, t)
	case m.State != member.Alive:
		return r, m.State.String()
	default:
		ctx, cancel := context.WithTimeout(ctx, askTimeout)
		defer cancel()
		request, _ := json.Marshal(t) // cannot fail: only strings and numbers
		response, err := s.Cluster.Ask(ctx, m, request)
		if err == nil && len(response) > 0 {
			err = json.Unmarshal(response, &r)
		}
		if err != nil {
			r.Failure = err.Error()
		}
	}
	switch {
	case r.Failure != "":
		s.Log.Debug("a node did not answer an operator's request", "node", string(m.Name), "error", r.Failure)
		return r, failed
	case t.List != nil && r.Page == nil, t.Intervene != nil && r.Verdict == nil:
		return r, unsupported
	}
	return r, answered
}

// members returns the nodes that may have rooms, including this one.
func (s *Service) members() []member.Member {
	return slices.DeleteFunc(s.Cluster.Members(), func(m member.Member) bool { return m.State == member.Left && !m.Self })
}

// each calls f for all nodes at once.
func each[T any](nodes []member.Member, f func(member.Member) T) []T {
	results := make([]T, len(nodes))
	var all sync.WaitGroup
	for i, m := range nodes {
		all.Go(func() { results[i] = f(m) })
	}
	all.Wait()
	return results
}
