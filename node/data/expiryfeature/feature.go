// Package expiryfeature connects a node's [expiry.Guard] to its cluster and its operator.
//
// It compares clocks by the bootstrap query, which nodes answer even if they refuse each other. It holds the guard
// while the node's gate is closed, its table is partial, or it is apart: a node that it knows of is running, yet it has
// no live peer. A node whose clock is the wrong one sets nobody apart.
package expiryfeature

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/audit"
	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/node/data/expiry/trusted"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/meter"
)

const (
	tickInterval = time.Second
	queryTimeout = 3 * time.Second

	// The pauses between two comparisons.
	unsettledInterval = 5 * time.Second
	settledInterval   = 10 * time.Minute

	// minRoundsApart keeps quiet about a node that is just joining.
	minRoundsApart = 3
	textApart      = "deletion waits: another node is running, but is no peer of this one"
)

type service struct {
	*feature.Env
	isAnswered  atomic.Bool // by a node that should be a peer
	roundsApart atomic.Int64
}

// Open is a [feature.Open].
func Open(env *feature.Env) (feature.Feature, error) {
	s := &service{Env: env}
	metrics := meter.NewGroup("Clock", "")
	metrics.Gauge("atoll_expiry_waiting", "1 while deletion by age waits for the clock or for the cluster.", func() int {
		status := env.Expiry.Status()
		return meter.Bool(status.IsHeld || status.Doubt != "")
	})
	metrics.Gauge("atoll_clock_refused", "1 while the cluster refuses this node's clock.", func() int {
		return meter.Bool(env.Expiry.Status().Refusal != nil)
	})
	return feature.Feature{
		Name: "clock", Metrics: metrics, Checks: s.checks, Run: s.run,
		Admin: func(r feature.Routes) { r.HandleFunc("POST /api/v1/accept/clock", s.accept) },
	}, nil
}

func (s *service) run(ctx context.Context) {
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	var compared time.Time
	for {
		if s.Mesh != nil && time.Since(compared) >= s.interval() {
			s.compare(ctx)
			compared = time.Now()
		}
		if ctx.Err() != nil {
			return
		}
		s.Expiry.Tick(s.Gate.Err() != nil || s.Table.Partial() || s.isApart())
		select {
		case <-ctx.Done():
		case <-ticker.C:
		}
	}
}

func (s *service) interval() time.Duration {
	status := s.Expiry.Status()
	if status.Vouches && status.Stepped.Abs() < trusted.MaxSkew/2 && s.hasPeer() && s.isAnswered.Load() {
		return settledInterval
	}
	return unsettledInterval
}

func (s *service) compare(ctx context.Context) {
	query, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	responses, err := s.Mesh.Survey(query)
	if ctx.Err() != nil {
		return
	}
	s.isAnswered.Store(s.Expiry.Compare(responses...) || member.IsOtherSecret(err))
	if !s.isApart() {
		s.roundsApart.Store(0)
	} else if s.roundsApart.Add(1) == minRoundsApart {
		s.Log.Warn(textApart)
	}
}

func (s *service) hasPeer() bool { return len(s.Cluster.Alive()) > 1 }

func (s *service) isApart() bool { return s.isAnswered.Load() && !s.hasPeer() }

func (s *service) checks(context.Context) []doctor.Check {
	switch status := s.Expiry.Status(); {
	case status.Refusal != nil:
		return []doctor.Check{{Status: doctor.Fail, Text: status.Refusal.Error(), Remedy: "correct the clock that is wrong"}}
	case status.Doubt != "":
		return []doctor.Check{{Status: doctor.Warn, Text: "deletion by age waits: " + status.Doubt, Remedy: expiry.Remedy}}
	case s.isApart() && s.roundsApart.Load() >= minRoundsApart:
		return []doctor.Check{{Status: doctor.Warn, Text: textApart, Remedy: "see in the log why they refuse each other"}}
	}
	return nil
}

func (s *service) accept(w http.ResponseWriter, r *http.Request) {
	doubt := s.Expiry.Status().Doubt
	accepted, err := s.Expiry.Accept()
	if accepted {
		s.Trail.Record(audit.Entry{Actor: audit.ActorOf(r.Context()), Action: audit.AcceptClock, Detail: doubt})
	}
	switch {
	case errors.Is(err, expiry.ErrRefused):
		http.Error(w, err.Error()+"; correct the clock that is wrong", http.StatusConflict)
	case err != nil:
		http.Error(w, "the clock is accepted, but only until the next start: "+err.Error(), http.StatusInsufficientStorage)
	default:
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]bool{"accepted": accepted}) // fails only when the client is gone
	}
}
