package sip

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
)

const (
	// term is how long the answers of other nodes hold while the members stay the same.
	term        = 5 * time.Second
	pollTimeout = 2 * time.Second
)

// Cluster is this node's view of the cluster.
type Cluster interface {
	rpc.Doer
	Alive() []member.Member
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
		if m.Self || !m.Drain {
			members[m.Name], names = m, append(names, m.Name)
		}
	}
	ranked := directory.Rank("trunk "+e.trunk, names)
	ahead := ranked[:max(0, slices.IndexFunc(ranked, func(name identity.Name) bool { return members[name].Self }))]
	if !slices.Equal(ahead, e.ahead) || !time.Now().Before(e.until) {
		e.won = !slices.ContainsFunc(ahead, func(name identity.Name) bool { return e.stands(ctx, members[name]) })
		e.ahead = ahead
		e.until = time.Now().Add(term)
	}
	return e.won
}

// stands reports whether a peer would register. One that does not answer changes nothing until it counts as dead.
func (e *election) stands(ctx context.Context, peer member.Member) bool {
	stands, err := electionRoute(e.cluster, nil).Ask(ctx, peer, e.trunk)
	if err != nil && !errors.Is(err, rpc.ErrNotServed) {
		return !e.won
	}
	return stands
}

// electionRoute asks a node whether it would register the account of a trunk.
func electionRoute(peers rpc.Doer, h rpc.Handler[string, bool]) rpc.Route[string, bool] {
	return rpc.Route[string, bool]{Path: "/v1/telephone-accounts", Timeout: pollTimeout, Peers: peers, Handler: h}
}

// ServeElection answers the requests of peers.
func (s *Server) ServeElection(mux rpc.Mux) { electionRoute(nil, s.wouldRegister).Serve(mux) }

// wouldRegister lets the next node try if this one cannot reach the registrar. It does not if the password is refused,
// because the next has the same.
func (s *Server) wouldRegister(_ context.Context, _ identity.Name, name string) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.refusesCalls() && slices.ContainsFunc(s.trunks, func(t *trunk) bool {
		return t.settings.Name == name && t.registration != nil && !t.registration.isCutOff
	}), nil
}
