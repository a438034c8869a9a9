// Package node is one Atoll node. It creates the parts, connects them, starts them and stops them; all behaviour lives in the parts.
//
// [Start] either brings everything up, or reports every problem at once and leaves nothing open. It has three steps:
//
//	open  (open.go)  acquires the data folder and all ports, fetches the cluster's settings, opens the features
//	                 that features.go lists, and joins the mesh
//	wire  (wire.go)  creates the parts that serve clients and connects them
//	run   (node.go)  starts the background tasks and the HTTP servers
//
// Signalling and media take these paths:
//
//	web ──▶ stream ──▶ conference.Router ──▶ conference (muc, focus, sfu) ──▶ edge
//	 └────▶ bridge ──────────────────────────▲                                 │
//	                                         └───────── RTP, RTCP ◀────────────┘
//
// Only the command and tests import this package.
package node

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/node/address/discovery"
	"github.com/atoll-mesh/atoll/node/admin"
	"github.com/atoll-mesh/atoll/node/admin/metrics"
	"github.com/atoll-mesh/atoll/node/audit/trail"
	"github.com/atoll-mesh/atoll/node/cert/acme"
	"github.com/atoll-mesh/atoll/node/cert/tlscert"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/conference/transports"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/config/secret"
	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/config/watch"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/data/expiry"
	"github.com/atoll-mesh/atoll/node/dns/dnszone"
	"github.com/atoll-mesh/atoll/node/dns/namecheck"
	"github.com/atoll-mesh/atoll/node/doctor/machine"
	"github.com/atoll-mesh/atoll/node/doctor/portcheck"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/feature"
	"github.com/atoll-mesh/atoll/node/gateway/rtc"
	"github.com/atoll-mesh/atoll/node/handover"
	"github.com/atoll-mesh/atoll/node/handover/drain"
	"github.com/atoll-mesh/atoll/node/handover/failover"
	"github.com/atoll-mesh/atoll/node/handover/resume"
	"github.com/atoll-mesh/atoll/node/homing/placement"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/login/access"
	"github.com/atoll-mesh/atoll/node/login/accountsync"
	"github.com/atoll-mesh/atoll/node/login/logout"
	"github.com/atoll-mesh/atoll/node/login/people"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/mesh/checkpoint"
	"github.com/atoll-mesh/atoll/node/mesh/cluster"
	"github.com/atoll-mesh/atoll/node/mesh/founding"
	"github.com/atoll-mesh/atoll/node/mesh/store"
	"github.com/atoll-mesh/atoll/node/mesh/table"
	"github.com/atoll-mesh/atoll/node/pressure"
	"github.com/atoll-mesh/atoll/node/readiness"
	"github.com/atoll-mesh/atoll/node/registry"
	"github.com/atoll-mesh/atoll/node/registry/recordings"
	"github.com/atoll-mesh/atoll/node/turnserver"
	"github.com/atoll-mesh/atoll/node/web/listeners"
	"github.com/atoll-mesh/atoll/node/web/streamproxy"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// Version is the version of the program. The build sets it.
var Version = "dev"

var (
	errDraining   = errors.New("the node is being drained")
	errOverloaded = errors.New("the node is overloaded")
)

// Node is a running node.
type Node struct {
	cfg     config.Config
	name    identity.Name
	keyring *identity.Keyring
	log     *slog.Logger
	network member.Network
	started time.Time
	latest  atomic.Pointer[config.Config] // see current
	applied []any                         // the values in effect, by index in liveSettings; cfg keeps those of the start

	// Resources, which close releases.
	folder      *data.Folder
	checkpoints *checkpoint.Store // open while the folder is
	expiry      *expiry.Guard
	listeners   *listeners.Set
	edge        *edge.Edge
	relay       *turnserver.Server // nil when TURN is off
	dns         *dns.Server        // nil when DNS is off
	mesh        *mesh.Mesh         // nil when the mesh is off

	// The cluster and the node's place in it.
	founding  *founding.Service
	cluster   *cluster.View
	addresses *discovery.Addresses
	discovery *discovery.Watcher
	ports     *portcheck.Checker
	sites     *namecheck.Checker
	placement *placement.Service
	zone      *dnszone.Zone

	// State that the cluster shares or that comes from files.
	files    *watch.Watcher
	table    *table.Table
	accounts *accountsync.Records
	registry *registry.Registry
	owners   *recordings.Owners // opened with the table, which must know how they merge before it meets a peer
	store    *store.Store
	acme     *acme.Service
	certs    *tlscert.Service
	records  *dnszone.Records
	login    *login.Service
	logouts  *logout.Records
	people   *people.Records
	access   *access.Service
	secrets  *secret.Service

	settings     *settings.Service
	settingsFile *watch.Watcher
	logLevel     atomic.Pointer[slog.LevelVar]

	// The parts that serve clients.
	public      *publicHandler
	streams     *stream.Server
	streamProxy *streamproxy.Proxy
	gatherer    *streamproxy.Gatherer
	boshProxy   *streamproxy.BOSH
	channels    *bridge.Server
	rooms       *conference.Rooms
	modules     *module.List
	media       transports.Transports
	offers      *turnserver.Offers
	sdp         *rtc.Server
	mover       *handover.Mover   // nil when the mesh is off
	failover    *failover.Service // nil when the mesh is off
	resume      *resume.Service   // nil when the mesh is off

	features feature.Set
	env      *feature.Env

	// Operation.
	gate    *readiness.Gate
	offices *ratelimit.Offices
	drainer *drain.Drainer
	load    *pressure.Monitor
	machine *machine.Monitor
	admin   admin.Config
	trail   *trail.Trail

	tasks    sync.WaitGroup
	cancel   context.CancelFunc // ends the tasks
	failure  *failure
	stopOnce sync.Once
}

// Start starts a node. The error names every problem that was found. The node runs until [Node.Stop] is called, which the caller should do when
// [Node.Wait] returns.
func Start(cfg config.Config, log *slog.Logger) (*Node, error) {
	return StartOn(member.Sockets{}, cfg, log)
}

// StartOn is Start on a given network for HTTP, media and the mesh, such as a simulated one. TURN, DNS, ACME, login services and the doctor's
// probes always use the machine's network.
func StartOn(network member.Network, cfg config.Config, log *slog.Logger) (*Node, error) {
	return start(network, cfg, log, nil)
}

// StartWith returns a [StartOn] for nodes that have more features than features.go lists.
func StartWith(more ...feature.Open) func(member.Network, config.Config, *slog.Logger) (*Node, error) {
	return func(network member.Network, cfg config.Config, log *slog.Logger) (*Node, error) {
		return start(network, cfg, log, nil, more...)
	}
}

// start is StartOn with the random source for SSRCs and initial sequence numbers.
func start(
	network member.Network, cfg config.Config, log *slog.Logger, rand func() uint32, more ...feature.Open,
) (*Node, error) {
	for _, w := range cfg.Warnings {
		log.Warn("configuration", "warning", w)
	}
	n := &Node{cfg: cfg, log: log, network: network, started: time.Now(), files: watch.New(), failure: newFailure()}
	n.offices = newOffices(log)
	n.gate = readiness.NewGate()
	n.settingsFile = watch.NewPolling(settingsPollInterval)
	hasPeers, err := n.open(slices.Concat(features, more))
	if err != nil {
		n.listeners.Close()
		closeErr := n.close()
		if errors.Is(err, founding.ErrYielded) && closeErr == nil {
			return start(network, cfg, log, rand, more...)
		}
		return nil, errors.Join(err, closeErr)
	}
	var ctx context.Context
	ctx, n.cancel = context.WithCancel(context.Background())
	latencies := metrics.NewLatencies()
	n.wireConferences(ctx, latencies, rand)
	n.wireHandover()
	n.wireDiscovery(hasPeers)
	n.wireSDP()
	n.wireFeatures()
	n.wireHTTP(latencies)
	n.run(ctx)
	log.Info("node is up", "node", string(n.name), "domain", n.cfg.Domain, "version", Version, "media", n.edge.Addr().String())
	if n.gate.Err() == nil && !n.login.Active() && isExposed(hasPublicDomain(&n.cfg), n.edge.Candidates()) {
		log.Warn("everybody who reaches this node may open rooms and moderate them; to restrict that, add a login section to the settings file")
	}
	return n, nil
}

// run starts the background tasks, which end with ctx, and then the HTTP servers.
func (n *Node) run(ctx context.Context) {
	n.access.WatchAccounts(n.files)
	n.login.WatchPeople(n.rooms.RefreshRights)
	tasks := []func(context.Context){
		n.table.Run, n.store.Run, n.acme.Run, n.records.Run, n.access.Accounts().Run, n.discovery.Run, n.owners.Run,
		func(ctx context.Context) { n.machine.Run(ctx.Done()) },
		func(ctx context.Context) { n.files.Run(ctx.Done()) },
		func(ctx context.Context) { n.registry.Run(ctx, n.rooms.RefreshStoredRooms) },
		func(ctx context.Context) { n.logouts.Run(ctx, n.rooms.RefreshRights) },
		func(ctx context.Context) { n.people.RunRounds(ctx, n.login) },
		n.people.Run, n.login.Run,
		n.settings.Run, n.watchSettings, n.load.Run, n.trail.Run, n.features.Run,
		func(ctx context.Context) { n.load.Announce(ctx, n.announceLoad) },
		func(ctx context.Context) { n.gate.Watch(ctx, n.announceReadiness) },
	}
	if n.dns != nil {
		tasks = append(tasks, n.zone.Run)
	}
	if n.mesh != nil {
		tasks = append(tasks, func(ctx context.Context) { n.placement.Census().Run(ctx, n.mesh, n.countClients) })
		tasks = append(tasks, n.placement.TrackOrigins, n.watchRelays, func(ctx context.Context) { n.drainer.Relieve(ctx, n.load.FullSince, n.cluster.IdleNeighbours) })
	}
	// The following use the machine's resolver and sockets, which do not reach a simulated network.
	if _, isReal := n.network.(member.Sockets); isReal {
		tasks = append(tasks, n.sites.Run)
		if n.mesh != nil {
			tasks = append(tasks, n.ports.LogOnce, n.discovery.RunGossipSurvey)
		}
	}
	for _, task := range tasks {
		n.tasks.Go(func() { task(ctx) })
	}
	n.listeners.Serve(n.gate.Handler(n.public), admin.NewHandler(n.admin), admin.NewMetricsHandler(n.admin), n.failure.set)
}

// Wait returns the error of a listener that has failed, or [ErrRestart], or nil when ctx ends or the node has been drained.
func (n *Node) Wait(ctx context.Context) error {
	select {
	case <-n.failure.done:
		return n.failure.get()
	case <-ctx.Done():
		return nil
	case <-n.drainer.Done():
		return nil
	}
}

// Stop stops the parts in the order of their dependencies, and returns an error for those that did not stop before ctx ended. Clients are
// notified, and participants leave their rooms.
func (n *Node) Stop(ctx context.Context) error {
	var err error
	n.stopOnce.Do(func() {
		start := time.Now()
		n.cancel()
		n.settings.Stop()
		n.streams.EndBOSH()
		n.features.Stop()
		err = n.listeners.Shutdown(ctx)
		n.boshProxy.Close()
		n.sdp.Close()
		if n.mesh != nil {
			n.resume.Close()
			n.mover.Close()
			n.failover.Close()
		}
		err = errors.Join(err, n.rooms.Close(ctx))
		var sockets sync.WaitGroup // each waits a few seconds for clients that do not respond
		sockets.Go(n.channels.Close)
		sockets.Go(n.streams.Close)
		err = errors.Join(err, n.features.Flush(ctx))
		sockets.Wait()
		n.tasks.Wait()
		err = errors.Join(err, n.close())
		n.log.Info("node is down", "took", time.Since(start))
	})
	return err
}

// close releases whatever open has acquired, except the HTTP listeners.
func (n *Node) close() error {
	var errs []error
	if n.dns != nil {
		errs = append(errs, n.dns.Close())
	}
	if n.relay != nil {
		errs = append(errs, n.relay.Close())
	}
	if n.mesh != nil {
		errs = append(errs, n.mesh.Close())
	}
	n.cluster.Close()
	if n.edge != nil {
		errs = append(errs, n.edge.Close())
	}
	n.features.Close()
	if n.trail != nil {
		n.trail.Close()
	}
	if n.table != nil {
		n.table.Close()
	}
	if n.expiry != nil {
		n.expiry.Close()
	}
	if n.folder != nil {
		n.checkpoints.Close()
		errs = append(errs, n.folder.Close())
	}
	return errors.Join(errs...)
}

// failure holds the first error that makes a running node unusable.
type failure struct {
	once sync.Once
	err  error
	done chan struct{} // closed once err is set
}

func newFailure() *failure { return &failure{done: make(chan struct{})} }

func (f *failure) set(err error) {
	f.once.Do(func() {
		f.err = err
		close(f.done)
	})
}

func (f *failure) get() error {
	select {
	case <-f.done:
		return f.err
	default:
		return nil
	}
}
