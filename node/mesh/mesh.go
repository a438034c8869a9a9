// Package mesh is the driver that connects a node to its cluster. It runs gossip, the links, the room directory and the
// routing table. The decisions are made by the engines in cascade/directory and cascade/route, and the contents of a
// room are left to the room.
//
//	member ──membership────▶ ┌──────┐ ◀──enter, send── conference
//	link   ──frames────────▶ │ mesh │ ──frames, holders, reachable──▶ [Room]
//	       ──datagrams─────▶ └──────┘ ──packets──▶ [Sink] (bypassing any event loop)
//
// # Frames
//
// A frame about a room is delivered to the room that it names. Frames are ordered per pair of nodes and room, because a
// room always uses the same lane of a link. A frame for a node that is not directly reachable is relayed through the
// member with the cheapest path. The sender signs it ([wire.Relayed]), so the relay can drop the frame but cannot alter
// it. Frames are never queued for an unreachable node; replicas recover from the loss by exchanging digests.
//
// All members are linked, so that opening a room never waits for a connection.
//
// A frame about a room that is bound to regions is sent to, relayed by and accepted from nodes in those regions only
// ([Mesh.MayCarry]).
//
// # Events
//
// A room is told only about the nodes that it uses: its holders, those that it has sent a frame to or received one
// from, and the third nodes that its subscriptions and backups name. Directory servers are not among them. A node stays
// in use until the room closes. If a room's last list of reachable nodes may be wrong about a newly used one, it gets a
// new list before that node's first frame. A change of this node's own links is reported at once, and what peers
// announce at the next tick.
//
// # Media
//
// [Datagrams] delivers each one to the subscription that its flow id names. Sinks are looked up without a lock and are called
// on the link's goroutine. A datagram with a transit header is forwarded to the member that it names, whether or not
// this node holds the room. This node tells the sender of such datagrams its share of the onward link, and the sender
// drops layers to fit that share ([Datagrams.AllocateVia]).
//
// # Cluster version
//
// A new feature has no fallback for a mixed cluster. It waits for the cluster version ([Mesh.RequireVersion]), the
// lowest wire version among the members that have not left. A dead member counts for the ten minutes that gossip lists
// it, because it may be serving beyond a partition. A node that expects peers assumes the oldest version until it finds
// one, for at most a minute. A rollback lowers the version again, so a feature asks at each use.
//
// # Concurrency
//
// One mutex guards the engines. It is held while the methods of a [Room] are called, so they must not block or call
// back into the mesh; a room only puts the event into its mailbox. The mutex is not held while a [Sink] is called.
package mesh

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/directory"
	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/cascade/route"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/mesh/checkpoint"
	"github.com/atoll-mesh/atoll/node/mesh/checkpoint/courier"
	"github.com/atoll-mesh/atoll/node/policy/binding"
)

// tickInterval is how often the engines' timers are checked.
const tickInterval = 50 * time.Millisecond

// Config configures a Mesh.
type Config struct {
	Admission member.Admission // may be nil

	Network  member.Network
	Host     string // address to listen on; empty for all
	Port     uint16 // gossip, TCP and UDP; links use the next UDP port
	Key      identity.Key
	Keyring  *identity.Keyring
	Region   string
	Build    string
	Location [2]float64 // latitude and longitude
	Located  bool       // Location is known
	URL      string     // the node's own web address; empty for its name below the domain
	Domain   string     // must be the same on all nodes
	// Advertise, Media and DNSAt are as in [Addresses]. DNS is set if the node serves DNS for the domain.
	Advertise   []netip.Addr
	Media       []netip.AddrPort
	DNS         bool
	DNSAt       []netip.Addr
	TURN, TURNS uint16        // TURN ports at the Media addresses, 0 for none
	XMPP        uint16        // port of XMPP over TCP, 0 for none
	HTTPS, HTTP uint16        // ports at the first Advertise address, 0 if other nodes cannot reach one
	Authority   uint32        // where the node orders certificates ([member.Meta])
	Login       bool          // login is enabled
	Draining    bool          // the node accepts no participants yet
	Bindings    binding.Rules // of the cluster
	OwnBindings binding.Rules
	Join        []string
	Resolver    member.Resolver
	Folder      member.Folder
	Clock       member.Clock
	// Checkpoints stores those of other nodes, and is sent over each new link. May be nil.
	Checkpoints *checkpoint.Store
	Census      Census // may be nil
	// AcceptRPC takes over the TLS connections on the gossip port; see node/mesh/rpc. May be nil.
	AcceptRPC func(net.Conn) error
	Log       *slog.Logger
}

// Addresses are a node's addresses, which may change while it runs.
type Addresses struct {
	// Advertise lists the addresses at which other nodes reach this one, best first. The ports are those of [Config].
	Advertise []netip.Addr
	// Media lists the addresses at which the node receives media from clients, best first.
	Media []netip.AddrPort
	// DNSAt lists the addresses at which the node serves DNS, if it does ([member.Meta]).
	DNSAt []netip.Addr
}

// Mesh is a node's connection to its cluster.
type Mesh struct {
	self    identity.Name
	key     identity.Key
	meta    member.Meta // guarded by mu
	log     *slog.Logger
	started uint64
	port    uint16
	links   *link.Endpoint
	list    *member.List
	region  string
	census  Census // may be nil

	mover       atomic.Pointer[Mover]
	recorder    atomic.Pointer[Recorder]
	sessions    atomic.Pointer[Sessions]
	roomEvents  atomic.Uint64
	bindings    bindings
	datagrams   Datagrams
	checkpoints *checkpoint.Store

	checkpointFrames atomic.Uint64

	mu           sync.Mutex
	closed       bool
	members      map[identity.Name]member.Member
	memberSince  map[identity.Name]time.Time
	dead         map[identity.Name]bool // according to heartbeats
	linked       map[identity.Name]wire.Hello
	table        *route.Table
	courier      *courier.Courier
	service      *directory.Service
	client       *directory.Client
	rooms        map[string]*entry
	mediaFlows   map[identity.Name]int // in both directions
	relayed      map[identity.Name]relayPosition
	relayCounter uint64
	suspects     map[identity.Name]time.Time // expiry of on-demand fast heartbeats
	measured     []link.Quality              // scratch space
	alive        []identity.Name             // members that the directory can query
	stalled      []identity.Name             // see stallTimeout
	liveness     memberStates
	unsettled    bool // time alone may change the result of updateLiveness
	reach        []identity.Name
	detours      map[identity.Name]uint64 // the path revisions of those of reach whose link is down
	linkPeers    []link.Peer              // as last passed to links
	peersStale   bool
	reachStale   bool
	// joinDeadline ends the wait for a first member. After it, the node assumes that it is the cluster's first.
	joinDeadline      time.Time
	discoveryDeadline time.Time // see discoveryTimeout

	gossiped       []member.Member // including those that left or have a login mismatch
	refused        []identity.Name
	loginDeadlines map[identity.Name]time.Time // see loginGrace

	stop chan struct{}
	done sync.WaitGroup
}

// Start opens the ports and joins the cluster.
func Start(cfg Config) (*Mesh, error) {
	now := time.Now()
	m := &Mesh{
		self: cfg.Key.Name(), key: cfg.Key, log: cfg.Log, started: uint64(now.UnixMilli()), region: cfg.Region,
		members:     make(map[identity.Name]member.Member),
		memberSince: make(map[identity.Name]time.Time),
		dead:        make(map[identity.Name]bool),
		linked:      make(map[identity.Name]wire.Hello),
		rooms:       make(map[string]*entry),
		mediaFlows:  make(map[identity.Name]int),
		suspects:    make(map[identity.Name]time.Time),
		relayed:     make(map[identity.Name]relayPosition),
		stop:        make(chan struct{}),
	}
	m.datagrams = Datagrams{self: m.self, countFlows: m.countFlows, prime: m.prime}
	m.checkpoints = cmp.Or(cfg.Checkpoints, new(checkpoint.Store))
	m.census = cfg.Census
	m.courier = courier.New(now, m.self, courierNetwork{m}, m.checkpoints)
	m.table = route.NewTable(m.self)
	m.service = directory.NewService()
	m.client = directory.NewClient(m.self)
	m.bindings.registry = binding.NewRegistry(m.self, cfg.Region, nil)
	m.bindings.registry.Configure(cfg.Bindings, cfg.OwnBindings)
	m.rebind()
	m.unsettled = true
	hello := wire.Hello{
		Oldest: wire.OldestVersion, Newest: wire.Version, Name: m.self, Region: cfg.Region, Build: cfg.Build, Started: m.started,
	}
	conn, port, err := listen(cfg)
	if err != nil {
		return nil, err
	}
	m.port = port
	m.links, err = link.Listen(link.Config{Conn: conn, Key: cfg.Key, Keyring: cfg.Keyring, Hello: hello, Handler: handler{m}, Log: cfg.Log})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open links: %w", err), conn.Close())
	}
	m.datagrams.links = m.links
	membership := m.memberConfig(cfg)
	m.meta = membership.Self
	m.list, err = member.Start(membership)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open gossip: %w", err), m.links.Close())
	}
	if m.list.ExpectsPeers() {
		m.mu.Lock()
		m.joinDeadline = now.Add(LookupTimeout)
		m.discoveryDeadline = now.Add(discoveryTimeout)
		m.updateLiveness(now)
		m.mu.Unlock()
	}
	m.done.Go(m.run)
	return m, nil
}

// listen opens the link port: the gossip port plus one, or any port if that is 0.
func listen(cfg Config) (net.PacketConn, uint16, error) {
	port := 0
	if cfg.Port != 0 {
		port = int(cfg.Port) + 1
	}
	conn, err := cfg.Network.ListenPacket("udp", net.JoinHostPort(cfg.Host, strconv.Itoa(port)))
	if err != nil {
		return nil, 0, fmt.Errorf("listen for links: %w", err)
	}
	addr, err := netip.ParseAddrPort(conn.LocalAddr().String())
	if err != nil {
		return nil, 0, errors.Join(fmt.Errorf("listen for links: %w", err), conn.Close())
	}
	return conn, addr.Port(), nil
}

// Name returns the node's own name.
func (m *Mesh) Name() identity.Name { return m.self }

// Close leaves the cluster and stops the mesh. The caller leaves all rooms first.
func (m *Mesh) Close() error {
	m.mu.Lock()
	if m.closed {
		m.mu.Unlock()
		return nil
	}
	m.closed = true
	m.mu.Unlock()
	close(m.stop)
	m.done.Wait()
	if err := m.list.Leave(leaveTimeout); err != nil { // the other members will notice that the heartbeats stop
		m.log.Info("cannot leave the cluster cleanly", "error", err)
	}
	return errors.Join(m.list.Close(), m.links.Close())
}

const leaveTimeout = time.Second

func (m *Mesh) run() {
	timer := time.NewTimer(tickInterval)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
			m.tick(time.Now())
			timer.Reset(tickInterval - time.Duration(time.Now().UnixNano())%tickInterval) // in step with the rooms
		case <-m.stop:
			return
		}
	}
}

func (m *Mesh) tick(now time.Time) {
	m.mu.Lock()
	if len(m.loginDeadlines) > 0 {
		m.selectMembers(now)
	}
	if m.unsettled {
		m.updateLiveness(now)
	}
	m.expireSuspects(now)
	m.applyEffects(m.service.Tick(now))
	m.applyEffects(m.client.Tick(now))
	m.measureLinks(now)
	m.announce(now)
	m.sendCheckpoints(m.courier.Tick(now)...)
	m.propagate(now)
	m.mu.Unlock()
	m.datagrams.shedding.tick(now, m.self, m.links, m.IsMember)
	m.datagrams.shedding.tickLegs(now, m.links)
}
