// Package turnserver runs the TURN server of a node and tells clients about the TURN servers of the cluster.
//
// [Server] opens the ports, shares the HTTPS port for TURN over TLS, and keeps package turn informed about the media addresses of the live nodes,
// which are the peers that it relays to. [Offers] answers a client's query for external services (XEP-0215), also on a node without TURN.
package turnserver

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/node/address"
	"github.com/atoll-mesh/atoll/node/edge/socket"
	"github.com/atoll-mesh/atoll/turn"
	"github.com/atoll-mesh/atoll/turn/tlsport"
)

const (
	peerUpdateInterval = 500 * time.Millisecond
	// minWarningInterval is the shortest time between two warnings about refused connections.
	minWarningInterval = time.Minute
	// readBufferSize holds some ten milliseconds of the traffic of all clients.
	readBufferSize = 4 << 20
	// maxListenAttempts bounds the search for a port that is free for both TCP and UDP.
	maxListenAttempts = 10
)

// Listeners are the node's HTTP listeners, whose limits and HTTPS port the server shares.
type Listeners interface {
	WrapPublic(net.Listener) net.Listener
	ShareHTTPS(demux func(net.Listener, *tls.Config) net.Listener)
}

// Addresses are the node's own addresses.
type Addresses interface {
	Config() address.Config
	Machine() address.Machine
	Plan() address.Plan
	Dialed(socketURL string, known []netip.Addr, bound netip.Addr) (netip.Addr, bool)
}

// Config connects a [Server] to its node.
type Config struct {
	Realm        string
	Keyring      *identity.Keyring
	AllowedPeers []netip.Prefix // of --turn-peers
	Listeners    Listeners
	Addresses    Addresses
	MediaSocket  netip.AddrPort // to which the edge is bound
	// Candidates returns the addresses to which clients send media.
	Candidates func() []netip.AddrPort
	// Members returns the members that gossip reports.
	Members func() []member.Member
	Log     *slog.Logger

	Offices *ratelimit.Offices // may be nil
}

// Ports are those of a TURN server. 0 stands for none.
type Ports struct {
	Plain uint16 // UDP and TCP
	TLS   uint16
}

// Server is the TURN server of a node.
type Server struct {
	ports Ports
	udp   net.PacketConn
	tcp   net.Listener

	// Set by Start.
	cfg     Config
	turn    *turn.Server
	demux   *tlsport.Port // nil without HTTPS
	stop    chan struct{}
	running sync.WaitGroup

	// Owned by run.
	peers         []netip.AddrPort
	warning       rate.Sometimes
	warnedRefused uint64
}

// Listen opens one port for both UDP and TCP. The HTTPS port is 0 if the node has none.
func Listen(host string, port, httpsPort uint16) (*Server, error) {
	for attempt := 1; ; attempt++ {
		tcp, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(int(port))))
		if err != nil {
			return nil, err
		}
		bound := tcp.Addr().(*net.TCPAddr).Port
		udp, err := socket.ListenPacket("udp", net.JoinHostPort(host, strconv.Itoa(bound)))
		if err == nil {
			if conn, ok := udp.(interface{ SetReadBuffer(bytes int) error }); ok {
				_ = conn.SetReadBuffer(readBufferSize) // as far as the system allows
			}
			return &Server{ports: Ports{Plain: uint16(bound), TLS: httpsPort}, udp: udp, tcp: tcp, warning: rate.Sometimes{Interval: minWarningInterval}}, nil
		}
		err = errors.Join(err, tcp.Close())
		if port != 0 || attempt == maxListenAttempts {
			return nil, err
		}
	}
}

// Ports returns the server's ports. A nil server has none.
func (s *Server) Ports() Ports {
	if s == nil {
		return Ports{}
	}
	return s.ports
}

// GossipedPorts returns the ports that peers offer to their clients, at this node's first media address. The plain port is left out if it is
// bound to another address. A nil server has none.
func (s *Server) GossipedPorts(plan address.Plan) Ports {
	ports := s.Ports()
	if first := address.ForTURN(address.IPs(plan.Media)); len(first) > 0 && !slices.Contains(plan.TURN, first[0]) {
		ports.Plain = 0
	}
	return ports
}

// Start begins to serve, and takes over the HTTPS port in order to share it. The server must be closed even after an error.
func (s *Server) Start(cfg Config) error {
	s.cfg = cfg
	config := turn.Config{Realm: cfg.Realm, Keys: identity.Derived(cfg.Keyring, CredentialKey), UDP: s.udp, TCP: cfg.Listeners.WrapPublic(s.tcp), AllowedRanges: cfg.AllowedPeers}
	config.Offices = cfg.Offices
	config.Relays, config.Hairpin = s.addresses()
	cfg.Listeners.ShareHTTPS(func(https net.Listener, tlsConfig *tls.Config) net.Listener {
		s.demux = tlsport.Listen(https, tlsConfig, cfg.Offices)
		config.TLS = s.demux.TURN()
		return s.demux.HTTP()
	})
	server, err := turn.Start(config)
	if err != nil {
		return err
	}
	s.turn = server
	s.stop = make(chan struct{})
	s.updatePeers()
	s.running.Go(s.run)
	return nil
}

// addresses returns the relayed addresses, at which peers see the clients, and maps the media addresses that a NAT translates to the local socket.
func (s *Server) addresses() (relayed []netip.Addr, behindNAT map[netip.AddrPort]netip.AddrPort) {
	candidates := s.cfg.Candidates()
	relayed = address.IPs(candidates)
	if bound := s.cfg.Addresses.Config().TURN; bound.IsValid() {
		relayed = []netip.Addr{bound}
	}
	return relayed, s.cfg.Addresses.Machine().BehindNAT(candidates, s.cfg.MediaSocket)
}

// IsRelay reports whether an address is that of one of the server's allocations. A nil server has none.
func (s *Server) IsRelay(from netip.AddrPort) bool { return s != nil && s.turn.IsRelay(from) }

// UpdateAddresses applies a change of the node's addresses.
func (s *Server) UpdateAddresses() { s.turn.SetAddresses(s.addresses()) }

func (s *Server) run() {
	ticker := time.NewTicker(peerUpdateInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			s.updatePeers()
			s.warnOfRefusals()
		case <-s.stop:
			return
		}
	}
}

// updatePeers permits relaying to the media addresses of all live nodes.
func (s *Server) updatePeers() {
	peers := s.cfg.Candidates()
	for _, m := range s.cfg.Members() {
		if m.State == member.Alive && !m.Self {
			peers = append(peers, m.Media...)
		}
	}
	if !slices.Equal(peers, s.peers) {
		s.peers = peers
		s.turn.SetPeers(peers)
	}
}

func (s *Server) warnOfRefusals() {
	stats := s.turn.Stats()
	refused := stats.OverStreams + stats.OverAddress
	if s.demux != nil {
		refused += s.demux.Stats().TooMany
	}
	if refused > s.warnedRefused {
		s.warning.Do(func() {
			s.cfg.Log.Warn("TURN or TLS connections were refused: too many from one address, or in all", "refused", refused-s.warnedRefused)
			s.warnedRefused = refused
		})
	}
}

// Stats returns the counters of a started server.
func (s *Server) Stats() turn.Stats { return s.turn.Stats() }

// FailedHandshakes counts the connections to the shared HTTPS port that completed no TLS handshake, or not in time.
func (s *Server) FailedHandshakes() uint64 {
	if s.demux == nil {
		return 0
	}
	stats := s.demux.Stats()
	return stats.Failed + stats.TimedOut + stats.TooMany
}

// Close stops the server, started or not, and closes its ports.
func (s *Server) Close() (err error) {
	if s.turn == nil {
		_, _ = s.udp.Close(), s.tcp.Close() // the error that aborted the start is the one to report
	} else {
		close(s.stop)
		s.running.Wait()
		err = s.turn.Close()
	}
	if s.demux != nil {
		err = errors.Join(err, s.demux.Close())
	}
	return err
}
