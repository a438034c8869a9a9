// Package node is one Atoll node: it wires the parts to each other, opens the listeners, and stops them again.
//
// [Start] either brings everything up or names every problem at once and leaves nothing behind. Who talks to whom:
//
//	web ──▶ stream ──▶ conference.Router ──▶ conference (muc, focus, sfu) ──▶ edge
//	 └────▶ bridge ──────────────────────────▲                                 │
//	                                         └───────── RTP, RTCP ◀────────────┘
//
// Nobody imports this package but the command.
package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/country"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/node/cert/acme"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/data"
	"github.com/atoll-mesh/atoll/node/doctor/machine"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/handover"
	"github.com/atoll-mesh/atoll/node/handover/resume"
	"github.com/atoll-mesh/atoll/node/internal/admin"
	"github.com/atoll-mesh/atoll/node/internal/cluster"
	"github.com/atoll-mesh/atoll/node/internal/discovery"
	"github.com/atoll-mesh/atoll/node/internal/dnszone"
	"github.com/atoll-mesh/atoll/node/internal/media"
	"github.com/atoll-mesh/atoll/node/internal/placement"
	"github.com/atoll-mesh/atoll/node/internal/portcheck"
	"github.com/atoll-mesh/atoll/node/internal/proxy"
	"github.com/atoll-mesh/atoll/node/internal/sites"
	"github.com/atoll-mesh/atoll/node/internal/store"
	"github.com/atoll-mesh/atoll/node/internal/store/mirror"
	"github.com/atoll-mesh/atoll/node/internal/tlscert"
	"github.com/atoll-mesh/atoll/node/internal/watch"
	"github.com/atoll-mesh/atoll/node/login"
	"github.com/atoll-mesh/atoll/node/mesh"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/domain"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/stream"
)

// Version is the version of the program. The build sets it.
var Version = "dev"

// requestGrace is how long requests under way may go on when the node stops. Then they are cut off: a client that sends
// its request slowly has no say in it.
const requestGrace = 2 * time.Second

// Node is a running node.
type Node struct {
	cfg  config.Config
	name identity.Name
	log  *slog.Logger
	rand func() uint32

	network  member.Network
	started  time.Time
	key      identity.Key
	folder   *data.Folder
	files    *watch.Watcher
	store    *store.Store
	acme     *acme.Service
	login    *login.Service
	accounts *mirror.Mirror
	machine  *machine.Monitor
	mesh     *mesh.Mesh // nil when it is off
	cluster  *cluster.View
	opened   listeners
	face     face
	allowed  atomic.Pointer[[]config.Origin] // whose pages may open sockets

	// of clients
	roundTrips, connects prometheus.Histogram
	doors                []*web.LimitedListener // of clients' TCP
	edge                 *edge.Edge
	relay                *relay // nil when TURN is off
	rooms                *conference.Rooms
	streams              *stream.Server
	channels             *bridge.Server
	mover                *handover.Mover // nil when the mesh is off
	resume               *resume.Service // nil when the mesh is off
	servers              []*web.Server
	certs                *tlscert.Service
	dns                  *dns.Server // nil when it is off
	records              *dnszone.Records
	zone                 *dnszone.Zone
	addresses            *discovery.Addresses
	discovery            *discovery.Watcher
	ports                *portcheck.Checker
	sites                *sites.Checker
	media                media.Transports
	hasPeers             bool
	geoIP                *country.Book
	placement            *placement.Service
	full                 atomic.Uint64 // connections that were one too many
	signs                proxy.Diagnostics
	serving              sync.WaitGroup
	ctx                  context.Context // ends when the node stops
	cancel               context.CancelFunc
	stopping             <-chan struct{} // closed when the node stops

	loginPending atomic.Pointer[string] // see SetLoginPending

	drain    sync.Once
	retiring atomic.Bool       // a drain has begun
	drained  admin.DrainResult // by drain
	empty    chan struct{}     // closed when the drain is over

	mu     sync.Mutex
	failed error
	ended  chan struct{}
	stop   sync.Once
}

// Start brings a node up: data folder, identity, listeners, servers. The error names every problem that was found. The
// node runs until Stop, or until Wait says that a listener failed.
func Start(cfg config.Config, log *slog.Logger) (*Node, error) {
	return StartOn(member.Sockets{}, cfg, log)
}

// StartOn is Start with the network that carries HTTP, media and the mesh, such as a simulated one. TURN, DNS, ACME, log-in
// services and the doctor's probes always use the machine's.
func StartOn(network member.Network, cfg config.Config, log *slog.Logger) (*Node, error) {
	return start(network, cfg, log, nil)
}

// start is StartOn with the source of the random numbers that media streams begin with.
func start(network member.Network, cfg config.Config, log *slog.Logger, rand func() uint32) (*Node, error) {
	for _, w := range cfg.Warnings {
		log.Warn("configuration", "warning", w)
	}
	n := &Node{cfg: cfg, log: log, rand: rand, network: network, started: time.Now(), ended: make(chan struct{}), empty: make(chan struct{})}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.stopping = n.ctx.Done()
	n.files = watch.New()
	n.watchFiles()
	l, err := n.open()
	if err != nil {
		l.close()
		return nil, errors.Join(err, n.free())
	}
	n.opened = l
	n.machine = machine.New(n.folder.Probe, log)
	if err := n.startTURN(&l); err != nil {
		l.close()
		return nil, errors.Join(err, n.free())
	}
	n.wire()
	n.serve(l)
	log.Info("node is up", "node", string(n.name), "domain", n.cfg.Domain, "version", Version, "media", n.edge.Addr().String())
	if !n.login.Active() && isExposed(hasPublicDomain(&n.cfg), n.edge.Candidates()) {
		log.Warn("everybody who reaches this node may open rooms and moderate them. Where that is too much, say in a section login of the settings file who may")
	}
	return n, nil
}

// free gives back what open took, as far as it came.
func (n *Node) free() error {
	var errs []error
	if n.dns != nil {
		errs = append(errs, n.dns.Close())
	}
	errs = append(errs, n.relay.close())
	if n.mesh != nil {
		errs = append(errs, n.mesh.Close())
	}
	if n.edge != nil {
		errs = append(errs, n.edge.Close())
	}
	if n.folder != nil {
		errs = append(errs, n.folder.Close())
	}
	return errors.Join(errs...)
}

// open takes everything that somebody else could hold: the folder and the ports.
func (n *Node) open() (listeners, error) {
	var problems []error
	note := func(err error) {
		if err != nil {
			problems = append(problems, err)
		}
	}
	addresses, err := discovery.ReadAddresses(addressConfig(&n.cfg))
	note(err)
	n.addresses = addresses
	folder, err := data.Open(n.cfg.Data)
	if err != nil {
		note(fmt.Errorf("--data: %w", err))
	} else {
		n.folder = folder
		key, err := identity.LoadKey(folder)
		note(err)
		if err == nil {
			n.key, n.name = key, key.Name()
		}
		if n.cfg.Secret.IsZero() {
			n.cfg.Secret, err = identity.LoadSecret(folder)
			note(err)
		}
	}
	n.cluster = cluster.NewView(cluster.Config{Name: n.name, Secret: n.cfg.Secret, Network: n.network, Join: n.cfg.Join, Standalone: n.standaloneMeta, Log: n.log})
	if len(problems) == 0 {
		n.hasPeers, err = n.bootstrap()
		note(err)
		note(n.openStore())
		n.login = login.New(n.cfg.Domain, LoginKey(n.cfg.Secret), n.log)
		note(n.openAccounts())
		note(n.login.Set(n.cfg.Login))
	}
	n.edge, err = edge.Listen(edge.Config{
		Listen:       n.cfg.Media.String(),
		ListenPacket: n.network.ListenPacket,
		Advertise:    n.addresses.Advertised(),
		Log:          n.log,
	})
	if err != nil {
		note(fmt.Errorf("--media: %w", err))
	}
	n.media = media.Transports{Edge: n.edge, Addresses: n.addresses}
	note(n.openGeoIP())
	l, err := n.listen()
	note(err)
	_, turns := l.turnPorts()
	n.sites = sites.NewChecker(sites.Config{
		Name: n.name, Domain: n.cfg.Domain, NodeURL: nodeURL(&n.cfg), HTTPSPort: uint16(tcpPort(l.https)), HasTURNS: turns != 0,
		Addresses: n.addresses, Alive: n.cluster.Alive,
		Certificate: n.certs.Current,
	})
	if n.geoIP != nil {
		n.placement = placement.New(placement.Config{
			Name: n.name, Region: n.cfg.Region, GeoIP: n.geoIP, Cluster: n.cluster, Site: n.sites.Site, Plan: n.addresses.Plan, Draining: n.retiring.Load,
		})
		note(n.openDNS())
	}
	if len(problems) == 0 { // others may talk to it from now on
		n.zone = &dnszone.Zone{
			Domain: n.cfg.Domain, Server: n.dns, Alive: n.cluster.Alive, Describe: n.placement.Describe, Records: n.records, Challenges: n.acme.TXT,
			Ready: func() bool { return n.cfg.Mesh.Off || n.cluster.Mesh() != nil },
		}
		if err := n.joinMesh(l); err != nil {
			note(fmt.Errorf("--mesh: %w", err))
		}
	}
	return l, errors.Join(problems...)
}

// Crowded says that many join at once.
func (n *Node) Crowded() bool { return n.edge.InJoinBurst() }

// codecs are the video codecs that are offered and forwarded, the preferred one first. Operators' clients may prefer others.
var codecs = []focus.Codec{focus.VP8, focus.VP9, focus.H264, focus.AV1}

// wire makes the parts and gives each what it needs of the others.
func (n *Node) wire() {
	n.roundTrips, n.connects = clientHistograms()
	var way conference.Mesh
	if n.mesh != nil {
		way = n.mesh
	}
	n.rooms = conference.NewRooms(conference.Config{
		Mesh:   way,
		Domain: n.cfg.Domain,
		Node:   string(n.name),
		Region: n.cfg.Region,
		Codecs: codecs,
		Media:  n.media,
		Log:    n.log,
		Key:    n.cfg.Secret.Derive("conference id"),
		Rand:   n.rand,

		RoundTrips: n.roundTrips, ConnectTimes: n.connects, Renew: n.renew(),
		Busy:  func() bool { return n.streams.Busy() },
		Login: n.login, Policy: n.cluster.Policy, Standby: elsewhere{n}.pusher,

		Settings:  n.cfg.Modules,
		TicketKey: n.cfg.Secret.Derive("room ticket"), Serving: n.cluster.ServingSince,
	})
	n.SetRegions(n.cfg.Regions)
	answers := domain.New(domain.Config{
		Name:  n.cfg.Domain,
		Items: []string{"conference." + n.cfg.Domain, "focus." + n.cfg.Domain}, Rooms: mapper.Mapper{Domain: n.cfg.Domain}.Serves, Services: n.services,
	})
	router := conference.NewRouter(n.rooms, answers, focus.Desk{Domain: n.cfg.Domain})
	n.streams = stream.NewServer(stream.Config{
		Domain:    n.cfg.Domain,
		Node:      string(n.name),
		Handler:   clients{n, router},
		Log:       n.log,
		Elsewhere: elsewhere{n},
		Origins:   []string{"*"}, // node/web has asked for the origin already
		Coming:    func() bool { return n.mover != nil && n.mover.ExpectsArrival() },
		Instead:   n.detour,
		Login:     n.login,
	})
	n.channels = bridge.NewServer(bridge.Config{Lookup: n.rooms.Lookup, Elsewhere: elsewhere{n}, Version: Version, Log: n.log})
	n.wireMover()
	n.wireResume()
	n.wireDiscovery()
}

// serve starts the HTTP servers.
func (n *Node) serve(l listeners) {
	n.SetOrigins(n.cfg.Origins)
	if n.mesh != nil {
		n.spawn(func(ctx context.Context) { cluster.ReportLoad(ctx, n.mesh.SetLoad, n.log) })
		n.spawn(n.placement.TrackOrigins)
	}
	all := l.all()
	adminAPI := admin.NewHandler(admin.Config{
		Host:    n.cfg.Admin.Host,
		Version: Version,
		Metrics: n.metrics(all),
		Health:  web.HealthHandler(n.health),
		Cluster: n.clusterStatus,
		Rooms:   n.roomReports,
		Drain:   n.Drain,
		Doctor:  n.examine,
		Log:     n.log,
	})
	for _, one := range all {
		handler := http.Handler(&n.face)
		if one.admin {
			handler = adminAPI
		}
		n.servers = append(n.servers, web.NewServer(handler, one.tls, one.admin, n.log))
	}
	if n.dns != nil {
		n.spawn(n.zone.Run)
	}
	if _, probed := n.network.(member.Sockets); probed && n.mesh != nil {
		n.spawn(n.ports.LogOnce)
		n.spawn(n.discovery.RunGossipSurvey)
	}
	n.spawn(n.store.Run)
	n.spawn(n.acme.Run)
	n.spawn(n.records.Run)
	n.followAccounts()
	n.serving.Go(n.runWatcher)
	n.spawn(n.discovery.Run)
	if _, sockets := n.network.(member.Sockets); sockets { // the system resolver knows nothing of a simulated network
		n.spawn(n.sites.Run)
	}
	n.serving.Go(func() { n.machine.Run(n.stopping) })
	for i, one := range all { // the metrics read from all servers
		s := n.servers[i]
		n.serving.Go(func() {
			if err := s.Serve(one.listener); err != nil {
				n.fail(fmt.Errorf("serve %s: %w", one.listener.Addr(), err))
			}
		})
	}
}

func (n *Node) fail(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.failed == nil {
		n.failed = err
		close(n.ended)
	}
}

// Wait returns when a listener has failed, with the reason, or when ctx ends or the node was drained, with nil.
func (n *Node) Wait(ctx context.Context) error {
	select {
	case <-n.ended:
		n.mu.Lock()
		defer n.mu.Unlock()
		return n.failed
	case <-ctx.Done():
		return nil
	case <-n.empty:
		return nil
	}
}

// Stop ends everything in the order in which it depends on each other and returns what could not be ended before ctx.
// Clients are told; participants leave their rooms.
func (n *Node) Stop(ctx context.Context) error {
	var err error
	n.stop.Do(func() {
		start := time.Now()
		n.cancel()
		grace, cancel := context.WithTimeout(ctx, requestGrace)
		defer cancel()
		for _, s := range n.servers {
			if cut := s.Shutdown(grace); ctx.Err() != nil || !errors.Is(cut, context.DeadlineExceeded) {
				err = errors.Join(err, cut)
			}
		}
		if n.resume != nil {
			n.resume.Close()
		}
		if n.mover != nil {
			n.mover.Close()
		}
		err = errors.Join(err, n.rooms.Close(ctx))
		var sockets sync.WaitGroup // each waits some seconds for clients that do not answer
		sockets.Go(n.channels.Close)
		sockets.Go(n.streams.Close)
		sockets.Wait()
		n.serving.Wait()
		err = errors.Join(err, n.free())
		n.log.Info("node is down", "took", time.Since(start))
	})
	return err
}

// ready returns nil while the node is for new clients.
func (n *Node) ready() error {
	if n.retiring.Load() {
		return errDraining
	}
	return n.health()
}

// health returns nil while the node serves.
func (n *Node) health() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.failed
}

// spawn runs a background task until the node stops.
func (n *Node) spawn(task func(context.Context)) { n.serving.Go(func() { task(n.ctx) }) }
