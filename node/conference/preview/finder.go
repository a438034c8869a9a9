package preview

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// Path is the RPC route of [Finder].
const Path = "/v1/glances"

const (
	maxRequests    = 4 // of one lookup
	requestTimeout = Timeout * 3 / 5
)

// Cluster is this node's view of the cluster, with the route [Path].
type Cluster interface {
	Alive() []member.Member
	Policy() *binding.Policy
	Ask(ctx context.Context, peer member.Member, request []byte) ([]byte, error)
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
	From  identity.Name `json:"from"`
	Query Query         `json:"glance"`
}

type response struct {
	Answer  *Answer         `json:"answer,omitempty"`  // of a holder
	Holders []identity.Name `json:"holders,omitempty"` // of a directory server
}

// Find returns the zero value unless a holder has answered.
func (f Finder) Find(ctx context.Context, q Query) Answer {
	area := f.Cluster.Policy().Area(q.Room)
	if !area.Has(f.Self) {
		return Answer{}
	}
	own := f.respond(ctx, q)
	if own.Answer != nil {
		return *own.Answer
	}
	members := make(map[identity.Name]member.Member)
	var names []identity.Name
	for _, m := range f.Cluster.Alive() {
		if area.Has(m.Name) {
			members[m.Name], names = m, append(names, m.Name)
		}
	}
	servers := directory.Servers(q.Room, names)
	asked := []identity.Name{f.Self}
	next := servers
	if slices.Contains(servers, f.Self) {
		next = own.Holders
	}
	for len(next) > 0 && len(asked) <= maxRequests && ctx.Err() == nil {
		m, isAlive := members[next[0]]
		if next = next[1:]; !isAlive || !m.RPC || slices.Contains(asked, m.Name) { // a release without RPC has no glances
			continue
		}
		asked = append(asked, m.Name)
		switch r, ok := f.ask(ctx, m, q); {
		case r.Answer != nil:
			return *r.Answer
		case ok && slices.Contains(servers, m.Name):
			next = r.Holders
		}
	}
	return Answer{}
}

func (f Finder) ask(ctx context.Context, m member.Member, q Query) (r response, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	encoded, _ := json.Marshal(request{f.Self, q}) // cannot fail: only strings and a flag
	text, err := f.Cluster.Ask(ctx, m, encoded)
	if err != nil || json.Unmarshal(text, &r) != nil {
		return response{}, false
	}
	return r, true
}

func (f Finder) respond(ctx context.Context, q Query) response {
	if answer, isHolder := f.Local(ctx, q); isHolder {
		return response{Answer: &answer}
	}
	return response{Holders: f.Holders(q.Room)}
}

// Handle answers a peer's request.
func (f Finder) Handle(ctx context.Context, text []byte) ([]byte, bool) {
	var r request
	if json.Unmarshal(text, &r) != nil || r.Query.Room == "" || !f.Cluster.Policy().Area(r.Query.Room).Has(r.From) {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	encoded, err := json.Marshal(f.respond(ctx, r.Query))
	return encoded, err == nil
}
