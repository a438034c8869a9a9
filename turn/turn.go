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
// a burst of 8000. All limits per address are up to [ratelimit.Factor] times as high for an office.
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

	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/turn/credential"
	"github.com/atoll-mesh/atoll/turn/peer"
	"github.com/atoll-mesh/atoll/turn/quota"
)

// Config configures a [Server].
type Config struct {
	Realm string
	Keys  func() []credential.Key // the currently valid keys; at least one
	// UDP, TCP and TLS are the client-facing sockets. Each may be nil, and the server closes them. TLS yields
	// connections whose handshake is complete. On a multihomed host, UDP must reply from the request's destination
	// address. A client port has one allocation, whichever address of the host it contacts.
	UDP net.PacketConn
	TCP net.Listener
	TLS net.Listener
	// Relays are the relayed addresses that peers see; the first of each family is used. An address that the host does
	// not have is assumed to be that of a port-preserving NAT.
	Relays []netip.Addr
	// AllowedRanges are peers that the operator allows in addition to the members.
	AllowedRanges []netip.Prefix
	Limits        quota.Limits // default: DefaultLimits
	// Hairpin maps the public addresses of members on this host to their local ones, because a NAT may not hairpin.
	Hairpin map[netip.AddrPort]netip.AddrPort
	// Listen opens relay sockets. Default: net.ListenPacket.
	Listen func(network, address string) (net.PacketConn, error)

	Offices *ratelimit.Offices // may be nil
}

// DefaultLimits admit an office of a few hundred people behind one address. A browser creates one allocation per server
// URL and interface, and twice as many during an ICE restart.
var DefaultLimits = quota.Limits{
	User: 32, Address: 1000, Total: 5000, Addresses: 4,
	UserRate: 20e6 / 8, AddressRate: 400e6 / 8, Burst: 500 * time.Millisecond, Requests: 1 << 16,
}

const (
	// maxPermissions bounds the permissions, and separately the channels, of one allocation.
	maxPermissions = 64
	// Requests per second and address.
	requestRate, requestBurst = 200, 1000
	// streamBurst lets maxPendingConns streams allocate at once: clients do not retransmit over TCP (RFC 8489 6.2.2).
	streamBurst = 8000
	// inboundMTU exceeds the largest frame, so that pion does not take a frame for truncated.
	inboundMTU = 2048
)

// Server is a running TURN server.
type Server struct {
	cfg        Config
	started    time.Time
	policy     atomic.Pointer[peer.Policy]
	addresses  atomic.Pointer[relayAddresses]
	udpLimiter *quota.RequestLimiter
	stats      counters
	pion       *turn.Server
	udp        *udpListener
	active     sync.WaitGroup // relays and streams

	streamLimiter *quota.RequestLimiter

	mu     sync.Mutex
	closed bool
	quotas *quota.Table
	relays map[netip.AddrPort]*relay // by the address that peers see
	// conns is keyed by remote address, for which pion passes the same pointer to every callback.
	conns   map[net.Addr]*conn
	pending map[netip.Addr]int // streams without an allocation
	usage   map[client]*allocationUsage
	grants  map[string]*grant // by username
	granted map[allocationID]*grant
}

// Start serves until Close. No peer is allowed until SetPeers.
func Start(cfg Config) (*Server, error) {
	if cfg.Limits == (quota.Limits{}) {
		cfg.Limits = DefaultLimits
	}
	if cfg.Listen == nil {
		cfg.Listen = net.ListenPacket
	}
	s := &Server{
		cfg: cfg, started: time.Now(), udpLimiter: quota.NewRequestLimiter(rand.Uint64(), requestRate, requestBurst), quotas: quota.NewTable(cfg.Limits),
		conns: make(map[net.Addr]*conn), pending: make(map[netip.Addr]int), usage: make(map[client]*allocationUsage),
		streamLimiter: quota.NewRequestLimiter(rand.Uint64(), requestRate, streamBurst), grants: make(map[string]*grant), granted: make(map[allocationID]*grant),
		relays: make(map[netip.AddrPort]*relay),
	}
	s.quotas.Offices = cfg.Offices
	s.udpLimiter.Offices = cfg.Offices
	s.streamLimiter.Offices = cfg.Offices
	s.SetAddresses(cfg.Relays, cfg.Hairpin)
	s.SetPeers(nil)
	config := turn.ServerConfig{
		Realm: cfg.Realm, AuthHandler: s.authenticate, QuotaHandler: s.admit, EventHandler: s.events(), InboundMTU: inboundMTU,
		LoggerFactory: &logging.DefaultLoggerFactory{Writer: io.Discard, DefaultLogLevel: logging.LogLevelDisabled},
	}
	if cfg.UDP != nil {
		s.udp = &udpListener{PacketConn: cfg.UDP, s: s}
		config.PacketConnConfigs = append(config.PacketConnConfigs, turn.PacketConnConfig{
			PacketConn: s.udp, RelayAddressGenerator: relayGenerator{s}, PermissionHandler: s.permit,
		})
	}
	for _, l := range []net.Listener{cfg.TCP, cfg.TLS} {
		if l == nil {
			continue
		}
		wrapped := &listener{Listener: l, s: s}

		config.ListenerConfigs = append(config.ListenerConfigs, turn.ListenerConfig{
			Listener: wrapped, RelayAddressGenerator: relayGenerator{s}, PermissionHandler: s.permit,
		})
	}
	var err error
	if s.pion, err = turn.NewServer(config); err != nil {
		return nil, fmt.Errorf("start TURN: %w", err)
	}
	return s, nil
}

// SetPeers sets the media addresses of the live members. It applies at once, also to existing relays.
func (s *Server) SetPeers(members []netip.AddrPort) {
	s.policy.Store(peer.New(members, s.cfg.AllowedRanges))
}

// relayAddresses holds Config.Relays, and Config.Hairpin in both directions.
type relayAddresses struct {
	relays            []netip.Addr
	toLocal, toPublic map[netip.AddrPort]netip.AddrPort
}

// SetAddresses replaces [Config].Relays and Hairpin for new relays. Existing relays keep both.
func (s *Server) SetAddresses(relays []netip.Addr, hairpin map[netip.AddrPort]netip.AddrPort) {
	p := &relayAddresses{relays, hairpin, make(map[netip.AddrPort]netip.AddrPort, len(hairpin))}
	for advertised, local := range hairpin {
		p.toPublic[local] = advertised
	}
	s.addresses.Store(p)
}

// now returns the monotonic time that the engines use.
func (s *Server) now() time.Duration { return time.Since(s.started) }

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
	s.active.Wait()
	return err
}
