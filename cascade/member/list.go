package member

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Config configures a member.
type Config struct {
	Network Network
	// Bind is the TCP and UDP address to listen on: "host:port" or ":port". Port 0 selects one that is free for both.
	Bind string
	// Advertise is the address at which other nodes reach this one. A missing IP or port is taken from the bound address, which must then have
	// an IP.
	Advertise netip.AddrPort
	Key       identity.Key
	Keyring   *identity.Keyring
	// Self is the node's initial metadata. A zero Started is set to now.
	Self Meta
	// Join lists the seeds: addresses or names, with or without a port.
	Join      []string
	Resolver  Resolver  // nil: the system resolver
	Folder    Folder    // nil: known members are not stored
	Clock     Clock     // nil: the wall clock is believed
	Admission Admission // nil: every node with the secret is a member
	// Domain is the domain that the node serves, which must be the same on all nodes. If empty, it is not announced.
	Domain string
	// AcceptTLS takes over a connection that begins with a TLS record, and returns after the handshake. May be nil.
	AcceptTLS func(net.Conn) error
	Log       *slog.Logger
	// Changed is called with all members, including this one and sorted by name, after every change. Calls come from one goroutine. May be
	// nil.
	Changed func([]Member)
	// Refused is called from the same goroutine with the refused nodes, whenever they may have changed. May be nil.
	Refused func([]Refusal)
}

// Memberlist's settings, measured with the RTTs of the public Internet.
const (
	probeInterval  = time.Second
	probeTimeout   = 700 * time.Millisecond
	gossipInterval = 100 * time.Millisecond
	gossipNodes    = 4
	syncInterval   = 20 * time.Second
	deadRetention  = 10 * time.Minute // how long dead members receive gossip and stay listed
	streamTimeout  = 5 * time.Second
	updateTimeout  = time.Second
)

// List is a running member of a cluster.
type List struct {
	expectsPeers bool

	self      identity.Name
	cfg       Config
	log       *slog.Logger
	problems  *problemLog
	table     *table
	transport *transport
	gossip    atomic.Pointer[memberlist.Memberlist] // of the current generation
	known     *knownMembers

	reannounce    chan struct{} // the node's metadata has changed
	conflictCheck chan struct{} // two members may share an address

	closeMu sync.Mutex // guards left and closed
	left    bool
	closed  bool
	leaves  sync.WaitGroup

	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup
}

// Start listens and starts joining the cluster, without waiting for other members.
func Start(cfg Config) (*List, error) {
	if cfg.Keyring == nil || cfg.Keyring.Primary().IsZero() {
		return nil, errors.New("start gossip: no secret")
	}
	if cfg.Resolver == nil {
		cfg.Resolver = net.DefaultResolver
	}
	seeds, err := parseSeeds(cfg.Join)
	if err != nil {
		return nil, err
	}
	l := &List{
		self: cfg.Key.Name(), cfg: cfg, log: cfg.Log, problems: newProblemLog(cfg.Log),
		reannounce: make(chan struct{}, 1), conflictCheck: make(chan struct{}, 1),
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.transport, err = openTransport(cfg.Network, cfg.Bind, cfg.Keyring, l.problems)
	if err != nil {
		l.cancel()
		return nil, fmt.Errorf("start gossip: %w", err)
	}
	addr, err := advertiseAddr(cfg.Advertise, l.transport.addr())
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start gossip: %w", err), l.abort())
	}
	l.table, err = newTable(cfg.Key, addr, cfg.Self, l.problems)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start gossip: %w", err), l.abort())
	}
	l.table.reannounce = l.reannounce
	l.table.admission = cfg.Admission
	if cfg.Admission != nil {
		if err := l.PublishFounding(); err != nil {
			return nil, errors.Join(err, l.abort())
		}
		<-l.reannounce // memberlist begins with this metadata
	}
	l.known = loadKnownMembers(cfg.Folder, l.log)
	l.known.clock = cfg.Clock
	server := &rpcServer{
		self: l.self, domain: cfg.Domain, oldest: cfg.Self.Oldest, newest: cfg.Self.Newest, acceptTLS: cfg.AcceptTLS,
		clock: cfg.Clock, describe: l.describe,
	}
	l.transport.server.Store(server)
	l.expectsPeers = len(seeds) > 0 || len(l.known.addrs()) > 0
	if err := l.startGeneration(); err != nil {
		return nil, errors.Join(fmt.Errorf("start gossip: %w", err), l.abort())
	}
	l.done.Go(l.notifyLoop)
	l.done.Go(l.announceLoop)
	l.done.Go(l.resolveConflicts)
	l.done.Go(func() { l.rejoin(seeds) })
	return l, nil
}

func (l *List) abort() error {
	l.cancel()
	return l.transport.Shutdown()
}

func (l *List) memberlistConfig(e *generation) *memberlist.Config {
	c := memberlist.DefaultWANConfig()
	c.Name = string(l.self)
	c.Transport = e
	c.AdvertiseAddr = e.addr.Addr().String()
	c.AdvertisePort = int(e.addr.Port())
	c.BindPort = int(e.addr.Port())
	c.UDPBufferSize -= labelSize + sealOverhead // the transport labels and encrypts
	c.ProbeInterval = probeInterval
	c.ProbeTimeout = probeTimeout
	c.SuspicionMult = 4
	c.SuspicionMaxTimeoutMult = 3
	c.GossipInterval = gossipInterval
	c.GossipNodes = gossipNodes
	c.RetransmitMult = 6 // with 4, one change in thirty misses one of 36 nodes, which then waits for a push/pull
	c.PushPullInterval = syncInterval
	c.GossipToTheDeadTime = deadRetention
	c.DeadNodeReclaimTime = time.Second
	c.TCPTimeout = streamTimeout
	c.EnableCompression = false // keys and signatures do not compress, and each try costs 64 KiB
	c.LogOutput = logWriter{l.log, l.problems, func() bool { return l.table.currentGeneration() != e.number }}
	c.Delegate = delegate{l}
	c.Ping = delegate{l}
	c.Events = e
	c.Alive = e
	return c
}

// Addr returns the advertised gossip address.
func (l *List) Addr() netip.AddrPort { return l.table.addr() }

// ExpectsPeers reports whether the node started with seeds or stored members.
func (l *List) ExpectsPeers() bool { return l.expectsPeers }

// Members returns all members, including this one, sorted by name. Those that left or died stay listed for ten minutes.
func (l *List) Members() []Member {
	members, _ := l.split()
	return members
}

// gossipPeers returns the other nodes that are alive, including the refused ones.
func (l *List) gossipPeers() []Member { return alivePeers(l.table.view(time.Now())) }

// DuplicateAddr returns the address of a node seen in the last two minutes with a copy of this node's key, or the zero address.
func (l *List) DuplicateAddr() netip.AddrPort { return l.table.duplicateAddr(time.Now()) }

// Update replaces the node's metadata. A zero Started keeps its value.
func (l *List) Update(m Meta) error {
	if err := l.table.setMeta(m); err != nil {
		return fmt.Errorf("update metadata: %w", err)
	}
	signal(l.reannounce)
	return nil
}

// Leave announces that the node is leaving, and waits up to timeout for the announcement to be sent. The node responds until Close.
func (l *List) Leave(timeout time.Duration) error {
	l.closeMu.Lock()
	if l.left || l.closed {
		l.closeMu.Unlock()
		return nil
	}
	l.left = true
	l.leaves.Add(1)
	l.closeMu.Unlock()
	defer l.leaves.Done()
	l.table.leave()
	deadline := time.Now().Add(timeout)
	l.announceLeave()
	first := l.gossip.Load().UpdateNode(timeout/2 + 1)
	l.announceLeave() // the first may have been lost
	if err := l.gossip.Load().Leave(max(time.Until(deadline), time.Millisecond)); err != nil {
		return fmt.Errorf("leave the cluster: %w", errors.Join(first, err))
	}
	return nil
}

// announceLeave sends the leaving flag directly to every member. By gossip, news of the node's death could overtake the flag.
func (l *List) announceLeave() {
	metadata := l.table.metadata()
	for _, m := range l.gossipPeers() {
		// A member that misses it learns it by gossip.
		_ = l.gossip.Load().SendToAddress(memberlist.Address{Addr: m.Addr.String(), Name: string(m.Name)}, metadata)
	}
}

// Close stops gossip without notifying the other members; see Leave.
func (l *List) Close() error {
	l.closeMu.Lock()
	if l.closed {
		l.closeMu.Unlock()
		return nil
	}
	l.closed = true
	l.closeMu.Unlock()
	l.leaves.Wait()
	l.cancel()
	err := l.gossip.Load().Shutdown()
	if failed := l.transport.Shutdown(); failed != nil {
		l.log.Debug("cannot close the gossip sockets", "error", failed)
	}
	l.done.Wait()
	l.known.save(time.Now(), l.cfg.Folder, l.log)
	if err != nil {
		return fmt.Errorf("close gossip: %w", err)
	}
	return nil
}

func (l *List) leaving() bool {
	l.closeMu.Lock()
	defer l.closeMu.Unlock()
	return l.left
}

// notifyPause lets changes gather in a large cluster, where their rate and the cost of a report grow with its size.
func notifyPause(members int) time.Duration { return time.Duration(members/50) * 25 * time.Millisecond }

// notifyLoop reports membership changes.
func (l *List) notifyLoop() {
	var reported []Member
	for {
		now, refused := l.split()
		l.logRefusals(refused)
		if l.cfg.Refused != nil {
			l.cfg.Refused(refused)
		}
		if !slices.EqualFunc(reported, now, Member.equal) {
			l.logChanges(reported, now)
			reported = now
			if l.cfg.Changed != nil {
				l.cfg.Changed(slices.Clone(now))
			}
		}
		l.sleep(notifyPause(len(now)))
		select {
		case <-l.table.changed:
		case <-l.ctx.Done():
			return
		}
		signal(l.conflictCheck)
	}
}

// announceLoop has memberlist gossip the node's metadata after each change.
func (l *List) announceLoop() {
	for {
		select {
		case <-l.reannounce:
			if err := l.gossip.Load().UpdateNode(updateTimeout); err != nil {
				l.log.Debug("gossip is slow to spread the metadata", "error", err)
			}
		case <-l.ctx.Done():
			return
		}
	}
}

// signal wakes the reader of a channel of capacity one, without blocking.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
