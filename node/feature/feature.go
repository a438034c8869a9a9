// Package feature is the interface between a node and its features. A feature is a package with an [Open] function,
// which node/features.go lists. It gets an [Env], and returns a [Feature] with the fields that it needs.
//
// A node takes each step for all its features, in the order of that list:
//
//	Open   the data folder and the ports are open; the node has no peers and no rooms yet
//	Wire   the rooms exist; the node then collects the routes and the metrics
//	Run    the node serves
//	Drain  the node takes no new clients; a node may also stop without it
//	Stop   the node begins to stop, and its rooms still run
//	Flush  the rooms have closed, and peers can still be reached
//	Close  the node has left its cluster, or has failed to start
//
// # Cluster version
//
// A feature has no fallback for peers that lack it. While the cluster's version is below Feature.Version, its routes
// answer 503 with the reason, its modules refuse requests with it, the doctor shows that reason in place of its
// checks, and Run does not begin.
package feature

import (
	"context"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// Open creates a feature for one node. An error keeps the node from starting.
type Open func(*Env) (Feature, error)

// Feature is what a feature adds to a node. Only Name is required.
type Feature struct {
	Name    string
	Version int // the cluster version that the feature waits for; 0 for none

	// Modules add fields to the room state, and take the requests of clients.
	Modules []module.Module
	// Parts run on the loop of each room.
	Parts []part.Factory

	Metrics prometheus.Collector
	// Checks runs beside the doctor's other probes, and must return when ctx ends. A check's area defaults to Name.
	Checks func(ctx context.Context) []doctor.Check

	// Public adds routes to the public ports, behind the check of the origin. Their paths begin with /api/.
	Public func(Routes)
	// Admin adds routes to the admin API, behind its checks of host and origin.
	Admin func(Routes)
	// Peers adds routes that only the cluster's nodes reach.
	Peers func(Routes)
	// Web sets what the page offers, and the endpoints whose paths and limits package web defines. It is called again
	// whenever the public handler is rebuilt, and does not wait for Version.
	Web func(*web.Config, *web.Services)

	Settings []Setting
	// OnReadiness is called when the result of Env.Settings.Ready has changed.
	OnReadiness func()
	// OnSessionLost gets a standby record, without its keys, that has expired here unclaimed.
	OnSessionLost func(p *session.Participant, updatedAt time.Time)

	// The steps of the node's life: see the package comment.
	Wire  func()
	Run   func(ctx context.Context) // on its own goroutine; ctx ends before Stop
	Drain func()
	Stop  func()
	Flush func(ctx context.Context) error
	Close func()
}

// Setting is a group of settings that can change while the node runs.
type Setting struct {
	Name   string
	Values func(*config.Config) any
	// Apply is called when the values have changed, and not at the start. It changes nothing if it fails.
	// It may be nil. After all settings, the rooms and the page learn what the node now offers.
	Apply func(*config.Config) error
}

// Routes holds handlers by the patterns of [http.ServeMux].
type Routes map[string]http.Handler

// Handle adds a route. Like [http.ServeMux], it panics if the pattern is taken.
func (r Routes) Handle(pattern string, handler http.Handler) {
	if r[pattern] != nil {
		panic("feature: two routes for " + pattern)
	}
	r[pattern] = handler
}

// HandleFunc is Handle for a function.
func (r Routes) HandleFunc(pattern string, handler func(http.ResponseWriter, *http.Request)) {
	r.Handle(pattern, http.HandlerFunc(handler))
}

// OfParts returns a feature that needs nothing of the node, and only has parts in the rooms.
func OfParts(name string, factories ...part.Factory) Open {
	return func(*Env) (Feature, error) { return Feature{Name: name, Parts: factories}, nil }
}
