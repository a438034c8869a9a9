package captioner

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/caption/typed"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// Path is the RPC route of a [Service].
const Path = "/v1/captioner"

const (
	// deliveryTimeout outlasts the replacement of a sequencer, because some programs never repeat a post.
	deliveryTimeout = 6 * time.Second
	askTimeout      = 2 * time.Second
	retryInterval   = 250 * time.Millisecond
	maxSequencers   = 1024
)

// Cluster is this node's view of the cluster, with the route [Path].
type Cluster interface {
	Alive() []member.Member
	Policy() *binding.Policy
	Ask(ctx context.Context, peer member.Member, request []byte) ([]byte, error)
}

// Rooms are those that are open at this node.
type Rooms interface {
	Post(ctx context.Context, room, key string, p *typed.Post) conference.CaptionerAnswer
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
	From identity.Name `json:"from"`
	Room string        `json:"room"`
	Key  string        `json:"key"`
	Post *typed.Post   `json:"post,omitempty"` // nil asks for the last seq
}

type response struct {
	conference.CaptionerAnswer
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
func (s *Service) search(ctx context.Context, q request) (result conference.CaptionerAnswer) {
	area, members := s.Cluster.Policy().Area(q.Room), map[identity.Name]member.Member{}
	var names, asked []identity.Name
	for _, m := range s.Cluster.Alive() {
		if area.Has(m.Name) {
			members[m.Name], names = m, append(names, m.Name)
		}
	}
	next := slices.Concat([]identity.Name{s.recall(q.Room), s.Self}, directory.Servers(q.Room, names))
	for len(next) > 0 && ctx.Err() == nil {
		name := next[0]
		if next = next[1:]; slices.Contains(asked, name) || name != s.Self && !members[name].RPC {
			continue
		}
		asked = append(asked, name)
		r := s.ask(ctx, name, members[name], q)
		if r.Decided {
			return r.CaptionerAnswer
		}
		result.Holds, next = result.Holds || r.Holds, slices.Concat([]identity.Name{r.Sequencer}, r.Holders, next)
	}
	result.Holds = result.Holds || ctx.Err() != nil
	return result
}

func (s *Service) ask(ctx context.Context, name identity.Name, m member.Member, q request) (r response) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	if name == s.Self {
		return s.respond(ctx, q)
	}
	encoded, _ := json.Marshal(q) // cannot fail: only strings and a number
	text, err := s.Cluster.Ask(ctx, m, encoded)
	if err != nil || len(text) > 0 && json.Unmarshal(text, &r) != nil {
		s.forget(q.Room, name)
		return response{CaptionerAnswer: conference.CaptionerAnswer{Holds: true}}
	}
	return r
}

func (s *Service) respond(ctx context.Context, q request) response {
	r := response{CaptionerAnswer: s.Rooms.Post(ctx, q.Room, q.Key, q.Post)}
	if !r.Decided {
		r.Holders = s.Holders(q.Room)
	}
	return r
}

// Handle answers a peer's request.
func (s *Service) Handle(ctx context.Context, text []byte) ([]byte, bool) {
	var q request
	if json.Unmarshal(text, &q) != nil || !s.Cluster.Policy().Area(q.Room).Has(q.From) {
		return nil, false
	}
	encoded, err := json.Marshal(s.ask(ctx, s.Self, member.Member{}, q))
	return encoded, err == nil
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
