package sip

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
)

// ElectionPath is the RPC route on which a node says whether it would register a trunk's account.
const ElectionPath = "/v1/telephone-accounts"

const (
	// term is how long the answers of other nodes hold while the members stay the same.
	term        = 5 * time.Second
	pollTimeout = 2 * time.Second
)

// Cluster is this node's view of the cluster, with the route [ElectionPath].
type Cluster interface {
	Alive() []member.Member
	Ask(ctx context.Context, peer member.Member, request []byte) ([]byte, error)
}

// election finds the node that registers one account: the first by rank that is alive and would do it.
type election struct {
	cluster Cluster
	trunk   string

	ahead []identity.Name
	won   bool
	until time.Time
}

func (e *election) isWon(ctx context.Context) bool {
	if e.cluster == nil {
		return true
	}
	members := map[identity.Name]member.Member{}
	var names []identity.Name
	for _, m := range e.cluster.Alive() {
		if m.Self || m.RPC && !m.Drain {
			members[m.Name], names = m, append(names, m.Name)
		}
	}
	ranked := directory.Rank("trunk "+e.trunk, names)
	ahead := ranked[:max(0, slices.IndexFunc(ranked, func(name identity.Name) bool { return members[name].Self }))]
	if !slices.Equal(ahead, e.ahead) || !time.Now().Before(e.until) {
		e.won = !slices.ContainsFunc(ahead, func(name identity.Name) bool { return e.stands(ctx, members[name]) })
		e.ahead, e.until = ahead, time.Now().Add(term)
	}
	return e.won
}

// stands reports whether a peer would register. One that does not answer changes nothing until it counts as dead.
func (e *election) stands(ctx context.Context, peer member.Member) bool {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	request, _ := json.Marshal(e.trunk) // it is a string
	response, err := e.cluster.Ask(ctx, peer, request)
	return err != nil && !e.won || string(response) == "true"
}

// HandleElection answers a peer's request. A node that cannot reach the registrar lets the next one try. One whose
// password is refused does not, because the next has the same.
func (s *Server) HandleElection(request []byte) ([]byte, bool) {
	var name string
	if json.Unmarshal(request, &name) != nil {
		return nil, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	response, err := json.Marshal(!s.draining && slices.ContainsFunc(s.trunks, func(t *trunk) bool {
		return t.settings.Name == name && t.registration != nil && !t.registration.isCutOff
	}))
	return response, err == nil
}
