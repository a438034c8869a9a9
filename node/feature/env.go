package feature

import (
	"fmt"
	"log/slog"
	"net/netip"
	"reflect"
	"sync"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/node/audit/trail"
	"github.com/atoll-mesh/atoll/node/cert/tlscert"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/node/dns/namecheck"
	"github.com/atoll-mesh/atoll/node/homing/placement"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
	"github.com/atoll-mesh/atoll/node/mesh/store"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/readiness"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/web/listeners"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// Env is what a node offers its features.
type Env struct {
	Self    identity.Name
	Domain  string
	Build   string // the version of the program
	Folder  *data.Folder
	Expiry  *expiry.Guard
	Network member.Network
	Keyring *identity.Keyring
	Log     *slog.Logger

	// Config returns the latest settings.
	Config   func() *config.Config
	Settings *settings.Service
	// Gate is closed while the node must serve nobody.
	Gate *readiness.Gate
	// Offices raise every limit per client address.
	Offices *ratelimit.Offices

	Cluster   *cluster.View
	Table     *table.Table
	Store     *store.Store
	Registry  *registry.Registry
	Login     *login.Service
	Trail     *trail.Trail
	Placement *placement.Service
	// Holders returns the nodes that the directory lists for a room.
	Holders func(room string) []identity.Name

	Listeners    *listeners.Set
	Certificates *tlscert.Service
	Sites        *namecheck.Checker
	// Candidates returns the media addresses that clients are told.
	Candidates func() []netip.AddrPort
	// LinkOrigin returns how links begin that no browser has asked for.
	LinkOrigin func(*config.Config) string

	// The following are nil in [Open], and set before Feature.Wire.
	Rooms   *conference.Rooms
	Router  *conference.Router
	Streams *stream.Server
	Drainer Drainer
	Mesh    *mesh.Mesh // stays nil when the mesh is off
	// IsRelay reports whether an address is that of one of the cluster's TURN servers.
	IsRelay func(netip.AddrPort) bool

	services sync.Map // by reflect.Type
}

// Drainer is the state of the node's drain.
type Drainer interface {
	Started() bool
	Begun() <-chan struct{}
	Done() <-chan struct{}
}

// Provide offers a service to the node's other features, by its type. A feature calls it in its [Open].
func Provide[T any](env *Env, service T) { env.services.Store(reflect.TypeFor[T](), service) }

// Lookup returns a service of the node or of another feature. It panics if nothing has provided it yet.
func Lookup[T any](env *Env) T {
	provided, _ := env.services.Load(reflect.TypeFor[T]())
	service, ok := provided.(T)
	if !ok {
		panic(fmt.Sprint("feature: nothing provides ", reflect.TypeFor[T]()))
	}
	return service
}
