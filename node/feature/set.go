package feature

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/web"
)

// versionPollInterval is how often a feature that waits to run reads the cluster's version.
const versionPollInterval = time.Second

// Set is the features of one node. Its zero value has none.
type Set struct {
	All []Feature
	// Require returns why the cluster's version is too low for a feature, or nil.
	Require func(feature string, version int) error
}

// Open adds features. It continues after an error, so that the operator sees all problems at once.
func (s *Set) Open(env *Env, list []Open) error {
	var errs []error
	for _, open := range list {
		f, err := open(env)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		s.All = append(s.All, f)
	}
	return errors.Join(errs...)
}

// Waits returns why a feature waits for the cluster's version, or nil.
func (s Set) Waits(f Feature) error {
	if f.Version == 0 {
		return nil
	}
	return s.Require(f.Name, f.Version)
}

// Metrics returns the features' collectors.
func (s Set) Metrics() (all []prometheus.Collector) {
	for _, f := range s.All {
		if f.Metrics != nil {
			all = append(all, f.Metrics)
		}
	}
	return all
}

// Checks examines all features at once, and returns the findings in their order.
func (s Set) Checks(ctx context.Context) []doctor.Check {
	found := make([][]doctor.Check, len(s.All))
	var probes sync.WaitGroup
	for i, f := range s.All {
		probes.Go(func() { found[i] = s.examine(ctx, f) })
	}
	probes.Wait()
	return slices.Concat(found...)
}

func (s Set) examine(ctx context.Context, f Feature) (all []doctor.Check) {
	if err := s.Waits(f); err != nil {
		return []doctor.Check{{Area: f.Name, Status: doctor.Warn, Text: err.Error(), Remedy: "upgrade every node"}}
	}
	if f.Checks == nil {
		return nil
	}
	for _, c := range f.Checks(ctx) {
		c.Area = cmp.Or(c.Area, f.Name)
		all = append(all, c)
	}
	return all
}

// Public returns the routes of the public ports.
func (s Set) Public() Routes { return s.routes(func(f Feature) func(Routes) { return f.Public }) }

// Admin returns the routes of the admin API.
func (s Set) Admin() Routes { return s.routes(func(f Feature) func(Routes) { return f.Admin }) }

// Peers returns the routes between nodes.
func (s Set) Peers() Routes { return s.routes(func(f Feature) func(Routes) { return f.Peers }) }

func (s Set) routes(field func(Feature) func(Routes)) Routes {
	all := Routes{}
	for _, f := range s.All {
		own := Routes{}
		if add := field(f); add != nil {
			add(own)
		}
		for pattern, handler := range own {
			all.Handle(pattern, s.gate(f, handler))
		}
	}
	return all
}

func (s Set) gate(f Feature, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := s.Waits(f); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// Web calls Feature.Web of each feature.
func (s Set) Web(cfg *web.Config, services *web.Services) {
	for _, f := range s.All {
		if f.Web != nil {
			f.Web(cfg, services)
		}
	}
}

// Settings returns the features' settings that can change while the node runs.
func (s Set) Settings() (all []Setting) {
	for _, f := range s.All {
		all = append(all, f.Settings...)
	}
	return all
}

// Run runs the features until ctx ends, and waits for them.
func (s Set) Run(ctx context.Context) {
	var tasks sync.WaitGroup
	for _, f := range s.All {
		if f.Run != nil {
			tasks.Go(func() { s.run(ctx, f) })
		}
	}
	tasks.Wait()
}

func (s Set) run(ctx context.Context, f Feature) {
	for s.Waits(f) != nil {
		select {
		case <-time.After(versionPollInterval):
		case <-ctx.Done():
			return
		}
	}
	f.Run(ctx)
}

// OnSessionLost calls Feature.OnSessionLost of each feature.
func (s Set) OnSessionLost(p *session.Participant, updatedAt time.Time) {
	for _, f := range s.All {
		if f.OnSessionLost != nil {
			f.OnSessionLost(p, updatedAt)
		}
	}
}

// Flush calls Feature.Flush of each feature.
func (s Set) Flush(ctx context.Context) error {
	var errs []error
	for _, f := range s.All {
		if f.Flush != nil {
			errs = append(errs, f.Flush(ctx))
		}
	}
	return errors.Join(errs...)
}

// Wire calls Feature.Wire of each feature.
func (s Set) Wire() { s.call(func(f Feature) func() { return f.Wire }) }

// OnReadiness calls Feature.OnReadiness of each feature.
func (s Set) OnReadiness() { s.call(func(f Feature) func() { return f.OnReadiness }) }

// Drain calls Feature.Drain of each feature.
func (s Set) Drain() { s.call(func(f Feature) func() { return f.Drain }) }

// Stop calls Feature.Stop of each feature.
func (s Set) Stop() { s.call(func(f Feature) func() { return f.Stop }) }

// Close calls Feature.Close of each feature.
func (s Set) Close() { s.call(func(f Feature) func() { return f.Close }) }

func (s Set) call(field func(Feature) func()) {
	for _, f := range s.All {
		if step := field(f); step != nil {
			step()
		}
	}
}
