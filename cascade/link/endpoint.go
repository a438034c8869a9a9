package link

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/link/liveness"
	"github.com/atoll-mesh/atoll/cascade/wire"
)

// Config configures an Endpoint.
type Config struct {
	Conn    net.PacketConn // UDP; the endpoint closes it
	Key     identity.Key
	Keyring *identity.Keyring
	Hello   wire.Hello // Clock is filled in when it is sent
	Handler Handler
	Log     *slog.Logger
}

// Handler receives an endpoint's events. Its methods must not block.
type Handler interface {
	// Frames can be sent to the peer from LinkUp until LinkDown.
	LinkUp(peer identity.Name, hello wire.Hello)
	LinkDown(peer identity.Name, reason error)
	// Frame delivers a frame. The frames of one lane arrive in order.
	Frame(peer identity.Name, f wire.Frame)
	// Datagram delivers a media datagram, which is valid during the call. It returns who has taken it, or nil.
	Datagram(peer identity.Name, datagram []byte, arrived time.Time) Batcher
	// Liveness reports that heartbeats have started or stopped flowing in both directions. The first state is always Alive.
	// States alternate. The outages that pass while the handler is busy are reported as one.
	Liveness(peer identity.Name, s State)
}

// Batcher takes datagrams, and puts off work that those behind them may save.
type Batcher interface {
	// EndBatch follows its datagrams as soon as the link has no more at hand, or after 64.
	EndBatch()
}

// State is a peer's liveness.
type State = liveness.State

// The states of a peer.
const (
	Dead  = liveness.Dead
	Alive = liveness.Alive
)

// Peer is another member of the cluster.
type Peer struct {
	Name  identity.Name
	Addrs []netip.AddrPort // best first
	Media bool             // the link carries media, and needs fast failure detection
	// Watched keeps media from replacing fast heartbeats, for a caller that needs a recent Contact.Confirmed.
	Watched bool
}

// Equal reports whether all fields are equal.
func (p Peer) Equal(o Peer) bool {
	return p.Name == o.Name && p.Media == o.Media && p.Watched == o.Watched && slices.Equal(p.Addrs, o.Addrs)
}

// peerSet is immutable.
type peerSet struct {
	list   []*peer // sorted by name
	byName map[identity.Name]*peer
}

const (
	maxPeers           = 1024
	maxUnknownConns    = 64 // from nodes that are not members
	maxPendingConns    = 4  // from one member, not yet part of a link
	pendingConnTimeout = 10 * time.Second
)

// Endpoint is a node's end of all its links.
type Endpoint struct {
	cfg        Config
	self       identity.Name
	log        *slog.Logger
	errorLog   errorLog
	rekeyed    atomic.Bool // the keyring has changed since the start
	unwatch    func()
	socket     socket
	mux        *shimMux
	direct     server // on the socket
	repaired   server // on the mux
	handshakes handshakeLimiter
	dialSlots  struct{ blind, control, media chan struct{} } // semaphores
	heartbeats *heartbeats
	timers     *timers
	start      time.Time
	ctx        context.Context // ends with Close
	cancel     context.CancelFunc
	running    sync.WaitGroup

	peers atomic.Pointer[peerSet]

	mu           sync.Mutex // guards writes to peers, and the fields below
	closed       bool
	changed      chan struct{} // closed when a peer, a link or a refusal is added
	unknownConns int
	leaving      map[identity.Name]*control // links of former members
	refused      map[Refusal]context.CancelFunc
}

// server is QUIC on one packet connection.
type server struct {
	transport *quic.Transport
	listener  *quic.Listener
}

// Listen starts an endpoint on a socket.
func Listen(cfg Config) (*Endpoint, error) {
	self := cfg.Key.Name()
	if cfg.Hello.Name != self {
		return nil, fmt.Errorf("hello names node %s, but the key belongs to %s", cfg.Hello.Name, self)
	}
	e := &Endpoint{
		cfg: cfg, self: self, log: cfg.Log,
		changed: make(chan struct{}), start: time.Now(), leaving: make(map[identity.Name]*control),
		refused: make(map[Refusal]context.CancelFunc),
	}
	e.errorLog.log = cfg.Log
	e.dialSlots.blind = make(chan struct{}, maxDials)
	e.dialSlots.control = make(chan struct{}, maxDials)
	e.dialSlots.media = make(chan struct{}, maxDials)
	if _, err := e.Certificate(); err != nil {
		return nil, fmt.Errorf("create the node's certificate: %w", err)
	}
	e.peers.Store(&peerSet{})
	e.ctx, e.cancel = context.WithCancel(context.Background())
	e.heartbeats = newHeartbeats(e)
	e.mux = newShimMux()
	e.socket = newSocket(cfg.Conn, e.receive)
	reset := quic.StatelessResetKey(sha256.Sum256(append([]byte("atoll stateless reset\x00"), cfg.Key.Private().Seed()...)))
	e.direct.transport = &quic.Transport{
		Conn:                             e.socket,
		StatelessResetKey:                &reset, // stable across restarts, so peers notice a restart at once
		DisableVersionNegotiationPackets: true,
		VerifySourceAddress:              func(net.Addr) bool { return true },
		ConnContext:                      e.handshakes.acquire,
	}
	// Only linked members get through a shim, so this transport needs no Retry.
	e.repaired.transport = &quic.Transport{Conn: e.mux, DisableVersionNegotiationPackets: true, ConnContext: e.handshakes.acquire}
	var errDirect, errRepaired error
	e.direct.listener, errDirect = e.direct.transport.Listen(e.serverTLS(protocolControl, protocolMedia), serverConfig())
	e.repaired.listener, errRepaired = e.repaired.transport.Listen(e.serverTLS(protocolMedia), serverConfig())
	if err := errors.Join(errDirect, errRepaired); err != nil {
		e.cancel()
		return nil, errors.Join(fmt.Errorf("listen for QUIC on %v: %w", cfg.Conn.LocalAddr(), err), e.mux.Close())
	}
	e.timers = newTimers(e.socket.newAlarm())
	e.unwatch = cfg.Keyring.Watch(e.rekey)
	e.running.Go(func() { e.accept(e.direct.listener) })
	e.running.Go(func() { e.accept(e.repaired.listener) })
	e.running.Go(e.timers.run)
	e.running.Go(func() { e.heartbeats.follow(e.heartbeats.wakePeers, (*peer).applyMonitor) })
	e.running.Go(func() { e.heartbeats.follow(e.heartbeats.wakeHandler, (*peer).reportLiveness) })
	return e, nil
}

// Close closes all links and the socket, and waits for all goroutines.
func (e *Endpoint) Close() error {
	e.mu.Lock()
	if e.closed {
		e.mu.Unlock()
		return nil
	}
	e.closed = true
	e.mu.Unlock()
	e.unwatch()
	e.cancel()
	e.timers.alarm.close()
	err := errors.Join(e.direct.listener.Close(), e.repaired.listener.Close())
	e.running.Wait()
	return errors.Join(err, e.mux.Close(), e.repaired.transport.Close(), e.direct.transport.Close(), e.cfg.Conn.Close())
}

// SetPeers replaces the set of members. Links to all other nodes are closed. It is fastest if they are sorted by name.
func (e *Endpoint) SetPeers(all []Peer) {
	if len(all) > maxPeers {
		all = all[:maxPeers]
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return
	}
	current := e.peers.Load()
	if slices.EqualFunc(current.list, all, func(p *peer, one Peer) bool { return p.name == one.Name }) {
		for i, p := range current.list {
			p.set(all[i])
		}
		return
	}
	before := current.byName
	after := make(map[identity.Name]*peer, len(all))
	for _, one := range all {
		if one.Name == e.self || after[one.Name] != nil {
			continue
		}
		p := before[one.Name]
		if p == nil {
			p = newPeer(e, one.Name, e.leaving[one.Name])
		}
		after[one.Name] = p
		p.set(one)
	}
	for name, p := range before {
		if after[name] == nil {
			if l := p.remove(); l != nil {
				e.leaving[name] = l
			}
		}
	}
	e.peers.Store(&peerSet{slices.SortedFunc(maps.Values(after), byName), after})
	for name, p := range after {
		if before[name] == nil {
			p.monitor.setRunning(true) // only now would an answer be accepted
		}
	}
	e.broadcastChange()
}

// broadcastChange wakes the goroutines that wait for a peer or a link. The lock is held.
func (e *Endpoint) broadcastChange() {
	close(e.changed)
	e.changed = make(chan struct{})
}

func (e *Endpoint) peer(name identity.Name) *peer { return e.peers.Load().byName[name] }

// Send queues a frame on a lane, 0 to wire.Lanes-1. It returns false if there is no link, or if the send queue overflows, which closes the
// link.
func (e *Endpoint) Send(peer identity.Name, lane uint8, f wire.Frame) bool {
	l := e.link(peer)
	return l != nil && lane < wire.Lanes && l.send(lane, f)
}

// SendAll is like Send for each of the peers, but encodes the frame only once for each version.
func (e *Endpoint) SendAll(peers []identity.Name, lane uint8, f wire.Frame) {
	encoded := make(map[uint16][]byte)
	for _, peer := range peers {
		l := e.link(peer)
		if l == nil || lane >= wire.Lanes {
			continue
		}
		if encoded[l.version] == nil {
			encoded[l.version] = wire.AppendFramed(nil, f, l.version)
		}
		l.enqueue(lane, f, func(queue []byte) []byte { return append(queue, encoded[l.version]...) })
	}
}

// link returns nil unless the link to a peer is up.
func (e *Endpoint) link(peer identity.Name) *control {
	p := e.peer(peer)
	if p == nil {
		return nil
	}
	return p.up.Load()
}

// Backlog returns the bytes in the send queues of all lanes, so that a sender can postpone what is not urgent. It is 0 without a link.
func (e *Endpoint) Backlog(peer identity.Name) int {
	if l := e.link(peer); l != nil {
		return int(l.queued.Load())
	}
	return 0
}

// SendMedia queues a copy of a media datagram. It returns false if there is no link or the datagram was dropped. A queued datagram may
// still be dropped later.
func (e *Endpoint) SendMedia(peer identity.Name, class Class, datagram []byte) bool {
	l := e.link(peer)
	return l != nil && class < Classes && l.media.outbox(datagram).put(time.Now(), class, datagram)
}

// receive handles a datagram that is not QUIC.
func (e *Endpoint) receive(from netip.AddrPort, datagram []byte) {
	from = netip.AddrPortFrom(from.Addr().Unmap(), from.Port())
	if !e.mux.receive(from, datagram) {
		e.heartbeats.receive(from, datagram)
	}
}

// accept handles the connections that have completed TLS.
func (e *Endpoint) accept(listener *quic.Listener) {
	for {
		conn, err := listener.Accept(e.ctx)
		if err != nil {
			return
		}
		e.handshakes.release(conn.Context())
		e.running.Go(func() { e.handleConn(conn) })
	}
}

func (e *Endpoint) handleConn(conn *quic.Conn) {
	state := conn.ConnectionState().TLS
	name, err := identity.PeerName(state.PeerCertificates[0]) // TLS has verified it
	if err != nil || name == e.self {
		_ = conn.CloseWithError(codeMismatch, "a node cannot connect to itself")
		return
	}
	p, err := e.awaitMember(conn, name)
	if err != nil {
		e.errorLog.warn("refused a connection", "", conn.RemoteAddr(), err)
		_ = conn.CloseWithError(codeNotMember, err.Error())
		return
	}
	if state.NegotiatedProtocol == protocolMedia {
		p.acceptMedia(conn)
	} else {
		p.acceptControl(conn)
	}
}

// awaitMember returns the named peer, waiting briefly for the node to become a member.
func (e *Endpoint) awaitMember(conn *quic.Conn, name identity.Name) (*peer, error) {
	if p := e.peer(name); p != nil {
		return p, nil
	}
	e.mu.Lock()
	if e.unknownConns >= maxUnknownConns {
		e.mu.Unlock()
		return nil, fmt.Errorf("%s is not a known member, and too many unknown nodes are waiting", name)
	}
	e.unknownConns++
	e.mu.Unlock()
	defer func() {
		e.mu.Lock()
		e.unknownConns--
		e.mu.Unlock()
	}()
	ctx, cancel := context.WithTimeout(conn.Context(), pendingConnTimeout)
	defer cancel()
	for {
		e.mu.Lock()
		changed := e.changed
		p := e.peer(name)
		refusal := e.refusalOf(name)
		e.mu.Unlock()
		if p != nil {
			return p, nil
		}
		if refusal != nil {
			return nil, refusal
		}
		select {
		case <-changed:
		case <-e.ctx.Done():
			return nil, errShutdown
		case <-ctx.Done():
			return nil, fmt.Errorf("%s is not a known member", name)
		}
	}
}
