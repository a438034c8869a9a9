// Package callsfeature adds past calls to a node: their metering, their log in the data folder with its settings,
// metrics and checks, and their search. It provides a [Store].
package callsfeature

import (
	"context"
	"path/filepath"
	"time"

	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/admin/history"
	"github.com/atoll-mesh/atoll/node/admin/roomname"
	"github.com/atoll-mesh/atoll/node/calls"
	"github.com/atoll-mesh/atoll/node/calls/metering"
	"github.com/atoll-mesh/atoll/node/calls/summary"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/data/seglog"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/part"
)

// Store keeps the calls of one node.
type Store struct {
	*seglog.Log

	env *feature.Env
}

// Open is a [feature.Open].
func Open(env *feature.Env) (feature.Feature, error) {
	log := seglog.Open(seglog.Config{Dir: filepath.Join(env.Folder.Path(), "calls"), Expiry: env.Expiry, Log: env.Log})
	store := Store{log, env}
	store.applyLimits()
	feature.Provide(env, store)
	search := &history.Service[calls.Filter, summary.Summary]{
		Path: "/v1/calls", Self: env.Self, Cluster: env.Cluster, Store: log, Log: env.Log,
		Keeps: func() bool { return log.Stats().Retention > 0 },
		Match: calls.Filter.Matcher, Decode: calls.Filter.Decode,
	}
	meters := &metering.Service{
		Domain: env.Domain, OnSummary: store.Keep, User: env.Login.User, Serving: env.Cluster.ServingSince,
	}
	return feature.Feature{
		Name:    "calls",
		Parts:   []part.Factory{meters.Parts},
		Metrics: history.Metrics("calls", log.Stats),
		Checks:  func(context.Context) []doctor.Check { return history.Checks(time.Now(), "calls", log.Stats()) },
		Admin: func(r feature.Routes) {
			rooms := roomname.Finder{Domain: env.Domain, Registry: env.Registry}
			handler := admin.CallSearch{Rooms: rooms, Search: search.Search}
			r.Handle("GET /api/v1/calls", handler)
			r.Handle("GET /api/v1/calls/{id}", handler)
		},
		Settings: []feature.Setting{{
			Name:   "calls",
			Values: func(c *config.Config) any { return c.Calls },
			Apply: func(*config.Config) error {
				store.applyLimits()
				return nil
			},
		}},
		OnReadiness:   store.applyLimits,
		OnSessionLost: meters.SummarizeLost,
		Wire: func() {
			meters.Logger = env.Rooms.Logger
			meters.Draining = env.Drainer.Started
			meters.IsRelay = env.IsRelay
			search.Serve()
		},
		Close: log.Close,
	}, nil
}

// applyLimits waits for the cluster's settings, because the default would delete every call.
func (s Store) applyLimits() {
	if s.env.Settings.Ready() == nil {
		limits := s.env.Config().Calls
		s.SetLimits(seglog.Limits{Retention: time.Duration(limits.Retention), MaxSize: int64(limits.MaxSize)})
	}
}

// Keep is called on a meeting's loop. It leaves out the calls that a new region binding has ended here.
func (s Store) Keep(call summary.Summary) {
	if s.env.Cluster.Policy().Area(call.Room).Has(s.env.Self) {
		s.Append(calls.Record(call))
	}
}
