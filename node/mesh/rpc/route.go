package rpc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
)

// Handler answers a request. from is the name in the caller's certificate. The caller gets [ErrNotServed] as it is, and
// any other error as text.
type Handler[Q, A any] func(ctx context.Context, from identity.Name, request Q) (A, error)

// Mux takes routes as [Endpoint.Handle] does.
type Mux interface {
	Handle(pattern string, h http.Handler)
}

// Route is a typed RPC method, whose request Q and answer A travel as JSON. If A has a method Err() error, an answer
// for which that is not nil counts as a failure.
type Route[Q, A any] struct {
	Path    string
	Timeout time.Duration // of one request, at both ends; 0 leaves it to the caller's context
	Peers   Doer
	Handler Handler[Q, A] // for the requests of peers, and of this node itself
	Log     *slog.Logger  // gets the failures behind [StatusFailed]; may be nil
}

// Serve answers the requests of peers.
func (r Route[Q, A]) Serve(mux Mux) {
	mux.Handle("POST "+r.Path, http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		var request Q
		if !Read(w, req, &request) {
			return
		}
		ctx, cancel := r.withTimeout(req.Context())
		defer cancel()
		answer, err := r.Handler(ctx, Peer(req), request)
		switch {
		case errors.Is(err, ErrNotServed):
			writeJSON(w, nil)
		case err != nil:
			http.Error(w, err.Error(), http.StatusInternalServerError)
		default:
			writeJSON(w, answer)
		}
	}))
}

// Ask sends a request to a node, which may be this one. With an error, the answer is the zero value.
func (r Route[Q, A]) Ask(ctx context.Context, node member.Member, request Q) (A, error) {
	answer, err := r.roundTrip(ctx, node, request)
	if fallible, ok := any(answer).(interface{ Err() error }); ok && err == nil {
		err = fallible.Err()
	}
	if err != nil {
		var none A
		return none, err
	}
	return answer, nil
}

func (r Route[Q, A]) roundTrip(ctx context.Context, node member.Member, request Q) (none A, err error) {
	ctx, cancel := r.withTimeout(ctx)
	defer cancel()
	if node.Self {
		return r.Handler(ctx, node.Name, request)
	}
	answer, err := Call[*A](ctx, r.Peers, node, r.Path, request)
	if err != nil {
		return none, err
	}
	if answer == nil {
		return none, fmt.Errorf("ask node %s for %s: %w", node.Name, r.Path, ErrNotServed)
	}
	return *answer, nil
}

func (r Route[Q, A]) withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if r.Timeout == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, r.Timeout)
}

// The statuses of a [Reply], which the admin API shows. A node that is not alive has its member state instead.
const (
	StatusOK          = "ok"
	StatusFailed      = "failed"
	StatusUnsupported = "unsupported" // see [ErrNotServed]
)

// Reply is one node's answer, or the reason why there is none.
type Reply[A any] struct {
	Node   identity.Name
	Status string
	Answer A // the zero value unless Status is [StatusOK]
}

// AskAll sends a request to all live nodes at once, and returns a reply for every node, in the same order.
func (r Route[Q, A]) AskAll(ctx context.Context, nodes []member.Member, request Q) []Reply[A] {
	return r.AskEach(ctx, nodes, func(member.Member) Q { return request })
}

// AskEach is [Route.AskAll] with a different request for each node.
func (r Route[Q, A]) AskEach(ctx context.Context, nodes []member.Member, requestFor func(member.Member) Q) []Reply[A] {
	replies := make([]Reply[A], len(nodes))
	var all sync.WaitGroup
	for i, node := range nodes {
		request := requestFor(node)
		all.Go(func() { replies[i] = r.reply(ctx, node, request) })
	}
	all.Wait()
	return replies
}

func (r Route[Q, A]) reply(ctx context.Context, node member.Member, request Q) Reply[A] {
	if !node.Self && node.State != member.Alive {
		return Reply[A]{Node: node.Name, Status: node.State.String()}
	}
	answer, err := r.Ask(ctx, node, request)
	if err == nil {
		return Reply[A]{Node: node.Name, Status: StatusOK, Answer: answer}
	}
	if errors.Is(err, ErrNotServed) {
		return Reply[A]{Node: node.Name, Status: StatusUnsupported}
	}
	if r.Log != nil {
		r.Log.Debug("a node did not answer", "node", string(node.Name), "path", r.Path, "error", err)
	}
	return Reply[A]{Node: node.Name, Status: StatusFailed}
}
