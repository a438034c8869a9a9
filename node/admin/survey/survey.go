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

// Cluster is this node's view of the cluster.
type Cluster interface {
	rpc.Doer
	rpc.Mux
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

	node     route[struct{}, admin.NodeReport]
	room     route[string, view]
	settings route[struct{}, map[string]config.Shown]
	doctor   route[struct{}, doctor.Report]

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
	r := s.doctor.AskAll(ctx, members[i:i+1], struct{}{})[0]
	switch r.Status {
	case rpc.StatusOK:
		return r.Answer.Value, nil
	case rpc.StatusUnsupported:
		return r.Answer.Value, admin.Refusal{Status: http.StatusNotImplemented, Text: "node " + node + " is still starting; run atoll doctor there"}
	default:
		return r.Answer.Value, admin.Refusal{Status: http.StatusServiceUnavailable, Text: "node " + node + " does not answer (" + r.Status + ")"}
	}
}

// members returns the nodes that have not left, sorted by name.
func (s *Service) members() []member.Member {
	members := slices.DeleteFunc(s.cfg.Cluster.Members(), func(m member.Member) bool { return m.State == member.Left && !m.Self })
	slices.SortFunc(members, func(a, b member.Member) int { return cmp.Compare(a.Name, b.Name) })
	return members
}

// ofNode answers a question that has no parameter, the same to everybody.
func ofNode[A any](answer func(context.Context) A) rpc.Handler[struct{}, A] {
	return func(ctx context.Context, _ identity.Name, _ struct{}) (A, error) { return answer(ctx), nil }
}

type (
	route[Q, A any] = rpc.Route[Q, envelope[A]]
	reply[A any]    = rpc.Reply[envelope[A]]
)

// envelope is the response of a route.
type envelope[A any] struct {
	Value   A      `json:"answer"`
	Failure string `json:"failure,omitempty"`
}

// Err returns the failure, for [rpc.Route].
func (e envelope[A]) Err() error {
	if e.Failure == "" {
		return nil
	}
	return errors.New(e.Failure)
}

func serve[Q, A any](cfg Config, path string, timeout time.Duration, answer rpc.Handler[Q, A]) route[Q, A] {
	r := route[Q, A]{Path: path, Timeout: timeout, Peers: cfg.Cluster, Log: cfg.Log}
	r.Handler = func(ctx context.Context, from identity.Name, q Q) (envelope[A], error) {
		return wrap(answer(ctx, from, q)), nil
	}
	r.Serve(cfg.Cluster)
	return r
}

func wrap[A any](value A, err error) envelope[A] {
	if err != nil {
		return envelope[A]{Failure: err.Error()}
	}
	return envelope[A]{Value: value}
}

func statuses[A any](replies []reply[A]) []admin.NodeAnswer {
	all := make([]admin.NodeAnswer, len(replies))
	for i, r := range replies {
		all[i] = admin.NodeAnswer{Name: string(r.Node), Status: r.Status}
	}
	return all
}
