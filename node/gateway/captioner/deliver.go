package captioner

import (
	"cmp"
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/caption/typed"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

const (
	// deliveryTimeout outlasts the replacement of a sequencer, because some programs never repeat a post.
	deliveryTimeout = 6 * time.Second
	askTimeout      = 2 * time.Second
	retryInterval   = 250 * time.Millisecond
	maxSequencers   = 1024
)

// Cluster is this node's view of the cluster.
type Cluster interface {
	rpc.Doer
	rpc.Members
}

// Rooms are those that are open at this node.
type Rooms interface {
	Post(ctx context.Context, room, key string, p *typed.Post) Result
}

// Service serves the captioners who reach one node, and the peers that pass posts on.
type Service struct {
	Self    identity.Name
	Domain  string
	Rooms   Rooms
	Cluster Cluster
	// Holders returns the holders of a room whose directory server this node is.
	Holders func(room string) []identity.Name
	// Place returns the origin of a node that may carry a room, or "".
	Place func(r *http.Request, room string) (origin string, here bool)

	mu         sync.Mutex
	sequencers map[string]identity.Name // that have taken a key, by room
}

type request struct {
	From identity.Name `json:"from"` // only sent: the certificate names the caller
	Room string        `json:"room"`
	Key  string        `json:"key"`
	Post *typed.Post   `json:"post,omitempty"` // nil asks for the last seq
}

type response struct {
	Result
	Holders []identity.Name `json:"holders,omitempty"`
}

// deliver returns the room's last seq. Asking twice does no harm, because the room knows a retry.
func (s *Service) deliver(ctx context.Context, q request) (uint64, *refusal) {
	ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
	defer cancel()
	for {
		switch a := s.search(ctx, q); {
		case a.Decided && a.Refusal == "":
			s.remember(q.Room, a.Sequencer)
			return a.Seq, nil
		case a.Decided:
			return 0, cmp.Or(refusals[a.Refusal], unavailable)
		case !a.Holds:
			return 0, wrongKey
		}
		select {
		case <-ctx.Done():
			return 0, unavailable
		case <-time.After(retryInterval):
		}
	}
}

// search follows the nodes' hints to the sequencer. Without a decision, Holds says that the room may exist.
func (s *Service) search(ctx context.Context, q request) Result {
	mayExist := false
	lookup := rpc.Lookup[response]{Room: q.Room, Self: s.Self, Members: s.Cluster, First: s.recall(q.Room)}
	lookup.Inspect = func(r rpc.Reply[response]) ([]identity.Name, bool) {
		failed := r.Status == rpc.StatusFailed
		if failed {
			s.forget(q.Room, r.Node)
		}
		mayExist = mayExist || failed || r.Answer.Holds
		return append([]identity.Name{r.Answer.Sequencer}, r.Answer.Holders...), r.Answer.Decided
	}
	if r, found := s.route().AskHolder(ctx, lookup, q); found {
		return r.Result
	}
	return Result{Holds: mayExist || ctx.Err() != nil}
}

func (s *Service) route() rpc.Route[request, response] {
	return rpc.Route[request, response]{
		Path: "/v1/captioner", Timeout: askTimeout, Peers: s.Cluster, Handler: s.respond,
	}
}

// Serve answers the requests of peers.
func (s *Service) Serve(mux rpc.Mux) { s.route().Serve(mux) }

func (s *Service) respond(ctx context.Context, from identity.Name, q request) (response, error) {
	if from != s.Self && !s.Cluster.Policy().Area(q.Room).Has(from) {
		return response{}, rpc.ErrNotServed
	}
	r := response{Result: s.Rooms.Post(ctx, q.Room, q.Key, q.Post)}
	if !r.Decided {
		r.Holders = s.Holders(q.Room)
	}
	return r, nil
}

func (s *Service) recall(room string) identity.Name {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sequencers[room]
}

func (s *Service) remember(room string, sequencer identity.Name) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sequencers == nil || len(s.sequencers) >= maxSequencers {
		s.sequencers = map[string]identity.Name{}
	}
	s.sequencers[room] = sequencer
}

func (s *Service) forget(room string, node identity.Name) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sequencers[room] == node {
		delete(s.sequencers, room)
	}
}
