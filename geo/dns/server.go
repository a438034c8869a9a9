package dns

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/geo/dns/zone"
	"github.com/atoll-mesh/atoll/geo/place"
)

// Config configures a [Server].
type Config struct {
	Listen []string // host:port for both UDP and TCP; port 0 picks one that is free for both
	// ListenPacket opens the UDP sockets. On a multihomed host they must reply from the query's destination address.
	// Default: net.ListenPacket.
	ListenPacket func(network, address string) (net.PacketConn, error)
	Domain       string // lower case, without a trailing dot
	Name         string // of the node
	// Locate returns what is known about a network's clients, and the number of address bits that this depends on. It
	// is called concurrently, once per response.
	Locate func(netip.Prefix) (place.Client, int)
	Log    *slog.Logger
}

const (
	maxReaders   = 4
	bindAttempts = 16
	maxQuerySize = 4096
	minBackoff   = 5 * time.Millisecond
	maxBackoff   = time.Second
)

// Server is an authoritative DNS server.
type Server struct {
	cfg   Config
	zone  atomic.Pointer[zone.Zone]
	limit *limiter
	stats counters
	ports []port
	stop  chan struct{}
	done  sync.WaitGroup

	zoneMu sync.Mutex // guards the fields below
	nodes  []zone.Node
	added  []zone.Record
	serial uint32

	mu     sync.Mutex // guards the fields below
	closed bool
	conns  []*tcpConn // oldest first
}

// port is the UDP socket and TCP listener of one address.
type port struct {
	conn     net.PacketConn
	listener net.Listener
}

func (p port) close() error { return errors.Join(p.conn.Close(), p.listener.Close()) }

// Listen opens the ports and answers from an empty zone until Set.
func Listen(cfg Config) (*Server, error) {
	s := &Server{cfg: cfg, limit: newLimiter(), stop: make(chan struct{})}
	if s.cfg.ListenPacket == nil {
		s.cfg.ListenPacket = net.ListenPacket
	}
	s.Set(nil)
	for _, at := range cfg.Listen {
		p, err := s.bind(at)
		if err != nil {
			for _, open := range s.ports {
				err = errors.Join(err, open.close())
			}
			return nil, err
		}
		s.ports = append(s.ports, p)
	}
	for _, p := range s.ports {
		for range min(maxReaders, runtime.GOMAXPROCS(0)) {
			s.done.Go(func() { s.read(p.conn) })
		}
		s.done.Go(func() { s.accept(p.listener) })
	}
	return s, nil
}

func (s *Server) bind(at string) (p port, err error) {
	host, number, err := net.SplitHostPort(at)
	if err != nil {
		return port{}, fmt.Errorf("listen for DNS on %q: %w", at, err)
	}
	for range bindAttempts {
		if p.listener, err = net.Listen("tcp", net.JoinHostPort(host, number)); err != nil {
			return port{}, fmt.Errorf("listen for DNS (TCP): %w", err)
		}
		_, found, _ := net.SplitHostPort(p.listener.Addr().String())
		if p.conn, err = s.cfg.ListenPacket("udp", net.JoinHostPort(host, found)); err == nil {
			return p, nil
		}
		_ = p.listener.Close()
		if number != "0" { // with port 0, retry: the UDP port of that number is in use
			break
		}
	}
	return port{}, fmt.Errorf("listen for DNS (UDP): %w", err)
}

// Addrs returns the listening addresses in configuration order. Each serves UDP and TCP.
func (s *Server) Addrs() []netip.AddrPort {
	all := make([]netip.AddrPort, len(s.ports))
	for i, p := range s.ports {
		all[i], _ = netip.ParseAddrPort(p.conn.LocalAddr().String())
	}
	return all
}

// Set replaces the zone's nodes and custom records.
func (s *Server) Set(nodes []zone.Node, added ...zone.Record) {
	s.zoneMu.Lock()
	defer s.zoneMu.Unlock()
	if s.zone.Load() != nil && slices.EqualFunc(nodes, s.nodes, equalNodes) && slices.Equal(added, s.added) {
		return
	}
	s.nodes = slices.Clone(nodes)
	s.added = slices.Clone(added)
	s.serial = max(s.serial+1, uint32(time.Now().Unix()))
	s.zone.Store(zone.New(s.cfg.Domain, s.serial, s.nodes, s.added...))
}

// Clear withdraws the zone until the next Set.
func (s *Server) Clear() { s.zone.Store(nil) }

func equalNodes(a, b zone.Node) bool {
	return a.Name == b.Name && a.URL == b.URL && slices.Equal(a.IPv4, b.IPv4) && slices.Equal(a.IPv6, b.IPv6) && a.Region == b.Region &&
		a.Location == b.Location && a.Located == b.Located && a.Load == b.Load &&
		a.Draining == b.Draining && a.Dead == b.Dead && a.Mesh == b.Mesh && slices.Equal(a.NameServer, b.NameServer) && a.Started == b.Started
}

// Close closes all sockets and waits for the server's goroutines.
func (s *Server) Close() error {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return nil
	}
	s.closed = true
	open := s.conns
	s.conns = nil
	s.mu.Unlock()
	close(s.stop)
	var err error
	for _, p := range s.ports {
		err = errors.Join(err, p.close())
	}
	for _, v := range open {
		_ = v.conn.Close()
	}
	s.done.Wait()
	return err
}

// read answers datagrams inline.
func (s *Server) read(conn net.PacketConn) {
	b := make([]byte, maxQuerySize)
	for backoff := minBackoff; ; {
		n, addr, err := conn.ReadFrom(b)
		if err != nil {
			if !s.retry(err, &backoff) {
				return
			}
			continue
		}
		backoff = minBackoff
		from, ok := addr.(*net.UDPAddr)
		if !ok || from.Port == 0 {
			continue
		}
		if reply := s.answer(time.Now(), b[:n], from.AddrPort().Addr().WithZone(""), true); reply != nil {
			_, _ = conn.WriteTo(reply, addr) // the client retries
		}
	}
}

// retry backs off exponentially after an error. It returns false if the server is closed.
func (s *Server) retry(err error, backoff *time.Duration) bool {
	if errors.Is(err, net.ErrClosed) {
		return false
	}
	timer := time.NewTimer(*backoff)
	defer timer.Stop()
	*backoff = min(2**backoff, maxBackoff)
	select {
	case <-timer.C:
		return true
	case <-s.stop:
		return false
	}
}
