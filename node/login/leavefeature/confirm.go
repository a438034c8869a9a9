package leavefeature

import (
	"context"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

const (
	confirmTimeout  = 3 * time.Second
	confirmInterval = 20 * time.Millisecond
)

// confirmation is answered once a node knows of a key's last departure.
func (s service) confirmation() rpc.Route[rights.Ref, bool] {
	return rpc.Route[rights.Ref, bool]{
		Path: "/v1/tenure", Timeout: confirmTimeout, Peers: s.Cluster, Handler: s.awaitTenure, Log: s.Log,
	}
}

func (s service) awaitTenure(ctx context.Context, _ identity.Name, who rights.Ref) (bool, error) {
	for s.Login.Standing(who.Key).Tenure < who.Tenure {
		select {
		case <-ctx.Done():
			return false, ctx.Err()
		case <-time.After(confirmInterval):
		}
	}
	return true, nil
}

// confirm warns of the members at which the request may have no effect yet.
func (s service) confirm(ctx context.Context, r *Report) {
	who := rights.Ref{Key: r.Person, Tenure: s.Login.Standing(r.Person).Tenure}
	var older, silent sample
	for _, reply := range s.confirmation().AskAll(ctx, s.Cluster.Members(), who) {
		switch reply.Status {
		case rpc.StatusOK, member.Left.String():
		case rpc.StatusUnsupported:
			older.add(string(reply.Node))
		default:
			silent.add(string(reply.Node))
		}
	}
	if older.total > 0 {
		r.warnf("these nodes are starting, or run an older release that may still let the person in: %s", older)
	}
	if silent.total > 0 {
		r.warnf("these nodes have not confirmed, and follow once they reach the others: %s", silent)
	}
}
