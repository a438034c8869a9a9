// Package survey shows the whole cluster at any node, by asking the nodes about themselves: their links and load (nodes.go), their
// part in one meeting (meeting.go), their settings (settings.go) and their doctor's findings. It changes nothing.
//
// A node that is dead, fails or is still starting is named in the result, and the result has what the others know of it.
//
// # Region bindings
//
// The name of a bound room goes only to the nodes that may carry it, and only such a node gets an answer about it.
package survey

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/mesh/rpc"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

const (
	askTimeout    = 3 * time.Second
	doctorTimeout = 15 * time.Second
)

// What has become of a question at a node, besides the member states.
const (
	answered    = "ok"
	failed      = "failed"
	unsupported = "unsupported"
)

// Cluster is this node's view of the cluster.
type Cluster interface {
	rpc.Doer
	Handle(pattern string, h http.Handler)
	Members() []member.Member
	Policy() *binding.Policy
}

// Config connects a survey to its node.
type Config struct {
	Cluster  Cluster
	Status   func() admin.Cluster
	Counts   func() conference.Counts
	Room     func(ctx context.Context, jid string) (conference.Report, error)
	Settings func() map[string]config.Shown
	Doctor   func(context.Context) doctor.Report
	Log      *slog.Logger
}

// Service implements [admin.Survey], and answers the surveys of peers.
type Service struct {
	cfg Config

	node     question[struct{}, admin.NodeReport]
	room     question[string, view]
	settings question[struct{}, map[string]config.Shown]
	doctor   question[struct{}, doctor.Report]

	latest chan admin.ClusterNodes // holds one value; whoever has taken it renews it
}

// New returns a service, and adds its routes to the cluster's RPC.
func New(cfg Config) *Service {
	s := &Service{cfg: cfg, latest: make(chan admin.ClusterNodes, 1)}
	s.latest <- admin.ClusterNodes{}
	s.node = serve(cfg, "/v1/survey/node", askTimeout, ofNode(s.report))
	s.room = serve(cfg, "/v1/survey/room", askTimeout, s.view)
	s.settings = serve(cfg, "/v1/survey/settings", askTimeout, ofNode(func(context.Context) map[string]config.Shown { return cfg.Settings() }))
	s.doctor = serve(cfg, "/v1/survey/doctor", doctorTimeout, ofNode(cfg.Doctor))
	return s
}

// Doctor runs the doctor at a node.
func (s *Service) Doctor(ctx context.Context, node string) (doctor.Report, error) {
	members := s.cfg.Cluster.Members()
	i := slices.IndexFunc(members, func(m member.Member) bool { return string(m.Name) == node })
	if i < 0 {
		return doctor.Report{}, admin.Refusal{Status: http.StatusNotFound, Text: fmt.Sprintf("node: the cluster has no node %.64q", node)}
	}
	switch r := s.doctor.ask(ctx, members[i], struct{}{}); r.status {
	case answered:
		return r.answer, nil
	case unsupported:
		return r.answer, admin.Refusal{Status: http.StatusNotImplemented, Text: "node " + node + " is still starting; run atoll doctor there"}
	default:
		return r.answer, admin.Refusal{Status: http.StatusServiceUnavailable, Text: "node " + node + " does not answer (" + r.status + ")"}
	}
}

// members returns the nodes that have not left, sorted by name.
func (s *Service) members() []member.Member {
	members := slices.DeleteFunc(s.cfg.Cluster.Members(), func(m member.Member) bool { return m.State == member.Left && !m.Self })
	slices.SortFunc(members, func(a, b member.Member) int { return cmp.Compare(a.Name, b.Name) })
	return members
}

// answerFunc is how a node answers the question of another, or its own.
type answerFunc[Q, A any] func(ctx context.Context, from identity.Name, q Q) (A, error)

// ofNode answers a question that has no parameter, the same to everybody.
func ofNode[A any](answer func(context.Context) A) answerFunc[struct{}, A] {
	return func(ctx context.Context, _ identity.Name, _ struct{}) (A, error) { return answer(ctx), nil }
}

// question is an RPC route that every node serves.
type question[Q, A any] struct {
	cfg     Config
	path    string
	timeout time.Duration
	answer  answerFunc[Q, A]
}

// envelope is the response of a route.
type envelope[A any] struct {
	Answer  A      `json:"answer"`
	Failure string `json:"failure,omitempty"`
}

func serve[Q, A any](cfg Config, path string, timeout time.Duration, answer answerFunc[Q, A]) question[Q, A] {
	cfg.Cluster.Handle("POST "+path, rpc.JSON(func(r *http.Request, q Q) envelope[A] {
		ctx, cancel := context.WithTimeout(r.Context(), timeout)
		defer cancel()
		a, err := answer(ctx, rpc.Peer(r), q)
		if err != nil {
			return envelope[A]{Failure: err.Error()}
		}
		return envelope[A]{Answer: a}
	}))
	return question[Q, A]{cfg, path, timeout, answer}
}

// reply is what has become of a question at a node. The answer counts only with the status answered.
type reply[A any] struct {
	node, status string
	answer       A
}

func (q question[Q, A]) ask(ctx context.Context, m member.Member, about Q) reply[A] {
	ctx, cancel := context.WithTimeout(ctx, q.timeout)
	defer cancel()
	r := reply[A]{node: string(m.Name), status: answered}
	var err error
	switch {
	case m.Self:
		r.answer, err = q.answer(ctx, m.Name, about)
	case m.State != member.Alive:
		r.status = m.State.String()
	default:
		var e envelope[A]
		if e, err = rpc.Call[envelope[A]](ctx, q.cfg.Cluster, m, q.path, about); e.Failure != "" {
			err = errors.New(e.Failure)
		}
		r.answer = e.Answer
	}
	switch {
	case errors.Is(err, rpc.ErrNoRoute):
		return reply[A]{node: r.node, status: unsupported}
	case err != nil:
		q.cfg.Log.Debug("a node did not answer a survey", "node", r.node, "path", q.path, "error", err)
		return reply[A]{node: r.node, status: failed}
	}
	return r
}

// askAll asks the nodes at once, and returns their replies in the same order.
func (q question[Q, A]) askAll(ctx context.Context, nodes []member.Member, about Q) []reply[A] {
	replies := make([]reply[A], len(nodes))
	var all sync.WaitGroup
	for i, m := range nodes {
		all.Go(func() { replies[i] = q.ask(ctx, m, about) })
	}
	all.Wait()
	return replies
}

func statuses[A any](replies []reply[A]) []admin.NodeAnswer {
	all := make([]admin.NodeAnswer, len(replies))
	for i, r := range replies {
		all[i] = admin.NodeAnswer{Name: r.node, Status: r.status}
	}
	return all
}
