// Package turn is a node's TURN server (RFC 8656), for clients whose network blocks UDP. It listens on UDP, on TCP, and
// on TLS on the HTTPS port (see turn/tlsport). It is the driver around pion/turn.
//
// # Allowed peers
//
// The server relays only to the media ports of the cluster's live nodes, unless the operator opens further ranges
// (turn/peer). pion checks permissions by IP address alone, so every relayed packet is checked again, in both
// directions: see the type relay.
//
// # Authentication and quotas
//
// A client needs a credential issued by the cluster (turn/credential). A request is rejected and counted if its
// credential is malformed or expired, if its MESSAGE-INTEGRITY is wrong, or if it replays another client's request.
// Each user and each address has quotas (turn/quota): excess allocations are rejected with error 486, and excess
// traffic is dropped and counted.
//
// A credential whose key has been removed stays valid at a server for as long as it has an allocation there.
//
// An allocation lasts at most one hour without a refresh, and cannot be refreshed after its credential's grace period.
// It has at most 64 permissions and 64 channels. TCP allocations (RFC 6062) are not supported.
//
// # Unauthenticated clients
//
// A TCP or TLS stream is split into frames before pion reads it, and is closed at the first invalid frame (turn/frame).
// A stream without an allocation is closed after 20 s, or 10 s after its allocation has ended. One address may have 800
// such streams, or 64 while at least 5000 streams are open in total; further ones are closed immediately. A client that
// does not read for 10 s is disconnected. A datagram that is neither STUN nor ChannelData is dropped.
//
// Requests are limited to 200 per second and address. Over UDP the burst is 1000. Streams have a separate limiter with
// a burst of 8000.
//
// # Goroutines
//
// pion runs one goroutine per socket, one per stream and one per allocation. Each ends with the object that it serves,
// and at the latest with [Server.Close].
//
// # Known limitations
//
// On a stream, pion holds back a ChannelData frame of less than five bytes until the next frame arrives.
package turn

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/logging"
	"github.com/pion/turn/v5"

	"github.com/atoll-mesh/atoll/turn/credential"
	"github.com/atoll-mesh/atoll/turn/peer"
	"github.com/atoll-mesh/atoll/turn/quota"
)

// Config is what a Server is made of.
type Config struct {
	Realm string
	Keys  func() []credential.Key // those that are valid now, at least one
	// UDP, TCP and TLS are where clients come, each nil for none. TLS gives connections that have shaken hands. The server
	// closes them. On a machine with several addresses UDP has to answer from the one that was asked; a client has one allocation for a
	// port of its own, whichever address of the machine it asks.
	UDP net.PacketConn
	TCP net.Listener
	TLS net.Listener
	// Relays are the addresses that peers see clients at; of each family the first counts. One that this machine does not have is
	// a NAT's that keeps ports.
	Relays []netip.Addr
	// AllowedRanges are the ranges that the operator opened beside the members.
	AllowedRanges []netip.Prefix
	Limits        quota.Limits // the zero value: DefaultLimits
	// Hairpin are members that are at this machine under another address: a NAT stands in front that may not send back what comes from
	// behind it. Packets for the first go to the second.
	Hairpin map[netip.AddrPort]netip.AddrPort
	// Listen opens the sockets of relays. Nil: net.ListenPacket.
	Listen func(network, address string) (net.PacketConn, error)
}

// DefaultLimits let an office of some hundred people in that shares an address. A browser makes an allocation per way to a server and
// interface, and twice as many while it restarts ICE.
var DefaultLimits = quota.Limits{
	User: 32, Address: 1000, Total: 5000, Addresses: 4,
	UserRate: 20e6 / 8, AddressRate: 400e6 / 8, Burst: 500 * time.Millisecond, Requests: 1 << 16,
}

const (
	// mostHeld are permissions, and channels, of one allocation.
	mostHeld = 64
	// requests are answered so often per second and address.
	requests, requestBurst = 200, 1000
	// streamBurst lets mostStrangers streams set their relays up at once: nobody repeats a request over TCP (RFC 8489 6.2.2).
	streamBurst = 8000
	// inbound holds the largest frame, and one byte more by which pion knows that it is whole.
	inbound = 2048
)

// Server is a running TURN server.
type Server struct {
	cfg     Config
	begun   time.Time
	policy  atomic.Pointer[peer.Policy]
	places  atomic.Pointer[places]
	gate    *quota.Gate
	stats   counters
	pion    *turn.Server
	packets *datagrams
	held    sync.WaitGroup // relays and streams

	streamGate *quota.Gate

	mu     sync.Mutex
	closed bool
	book   *quota.Table
	// conns are by their remote address, which is the same pointer in everything that pion says.
	conns     map[net.Addr]*conn
	strangers map[netip.Addr]int // streams without an allocation
	holdings  map[client]*holdings
	grants    map[string]*grant // by username
	granted   map[allocation]*grant
}

// Start serves until Close. It relays to nobody until SetPeers.
func Start(cfg Config) (*Server, error) {
	if cfg.Limits == (quota.Limits{}) {
		cfg.Limits = DefaultLimits
	}
	if cfg.Listen == nil {
		cfg.Listen = net.ListenPacket
	}
	s := &Server{
		cfg: cfg, begun: time.Now(), gate: quota.NewGate(rand.Uint64(), requests, requestBurst), book: quota.NewTable(cfg.Limits),
		conns: make(map[net.Addr]*conn), strangers: make(map[netip.Addr]int), holdings: make(map[client]*holdings),
		streamGate: quota.NewGate(rand.Uint64(), requests, streamBurst), grants: make(map[string]*grant), granted: make(map[allocation]*grant),
	}
	s.SetAddresses(cfg.Relays, cfg.Hairpin)
	s.SetPeers(nil)
	config := turn.ServerConfig{
		Realm: cfg.Realm, AuthHandler: s.authenticate, QuotaHandler: s.admit, EventHandler: s.events(), InboundMTU: inbound,
		LoggerFactory: &logging.DefaultLoggerFactory{Writer: io.Discard, DefaultLogLevel: logging.LogLevelDisabled},
	}
	if cfg.UDP != nil {
		s.packets = &datagrams{PacketConn: cfg.UDP, s: s}
		config.PacketConnConfigs = append(config.PacketConnConfigs, turn.PacketConnConfig{
			PacketConn: s.packets, RelayAddressGenerator: relays{s}, PermissionHandler: s.permit,
		})
	}
	for _, l := range []net.Listener{cfg.TCP, cfg.TLS} {
		if l == nil {
			continue
		}
		wrapped := &listener{Listener: l, s: s}

		config.ListenerConfigs = append(config.ListenerConfigs, turn.ListenerConfig{
			Listener: wrapped, RelayAddressGenerator: relays{s}, PermissionHandler: s.permit,
		})
	}
	var err error
	if s.pion, err = turn.NewServer(config); err != nil {
		return nil, fmt.Errorf("start TURN: %w", err)
	}
	return s, nil
}

// SetPeers says where the media of live members is. It holds for packets from now on, also of relays that are there.
func (s *Server) SetPeers(members []netip.AddrPort) {
	s.policy.Store(peer.New(members, s.cfg.AllowedRanges))
}

// places are where relays are, and Config.Own both ways.
type places struct {
	relays      []netip.Addr
	own, behind map[netip.AddrPort]netip.AddrPort
}

// SetAddresses changes [Config].Relays and Own, for relays from now on: those that are there keep both.
func (s *Server) SetAddresses(relays []netip.Addr, own map[netip.AddrPort]netip.AddrPort) {
	p := &places{relays, own, make(map[netip.AddrPort]netip.AddrPort, len(own))}
	for told, local := range own {
		p.behind[local] = told
	}
	s.places.Store(p)
}

// now is the time as the engines take it.
func (s *Server) now() time.Duration { return time.Since(s.begun) }

// Close ends every allocation and stream, and frees the ports.
func (s *Server) Close() error {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return nil
	}
	s.closed = true
	open := make([]*conn, 0, len(s.conns))
	for _, c := range s.conns {
		open = append(open, c)
	}
	s.mu.Unlock()
	err := s.pion.Close()
	for _, c := range open {
		err = errors.Join(err, c.Close())
	}
	s.held.Wait()
	return err
}
