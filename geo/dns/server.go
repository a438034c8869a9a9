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

// Config says what is served where.
type Config struct {
	Listen []string // each host:port, UDP and TCP; with port 0 one that is free for both
	// ListenPacket opens the UDP sockets. On a machine with several addresses they have to answer from the one that was asked. Nil: net.ListenPacket.
	ListenPacket func(network, address string) (net.PacketConn, error)
	Domain       string // lower case, without a dot at the end
	Name         string // of the node
	// Locate says who the clients of a network are and how many bits of its address that depends on. It is called from several
	// goroutines, for each answer.
	Locate func(netip.Prefix) (place.Client, int)
	Log    *slog.Logger
}

const (
	readers    = 4
	portTries  = 16
	mostBytes  = 4096 // of a question
	firstPause = 5 * time.Millisecond
	lastPause  = time.Second
)

// Server answers questions until Close.
type Server struct {
	cfg   Config
	zone  atomic.Pointer[zone.Zone]
	limit *limiter
	stats counters
	ports []port
	stop  chan struct{}
	done  sync.WaitGroup

	setting sync.Mutex // guards
	nodes   []zone.Node
	added   []zone.Record
	serial  uint32

	mu     sync.Mutex // guards
	closed bool
	open   []*visit // connections, the oldest first
}

// port is one address at which questions come in.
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
		for range min(readers, runtime.GOMAXPROCS(0)) {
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
	for range portTries {
		if p.listener, err = net.Listen("tcp", net.JoinHostPort(host, number)); err != nil {
			return port{}, fmt.Errorf("listen for DNS (TCP): %w", err)
		}
		_, found, _ := net.SplitHostPort(p.listener.Addr().String())
		if p.conn, err = s.cfg.ListenPacket("udp", net.JoinHostPort(host, found)); err == nil {
			return p, nil
		}
		_ = p.listener.Close()
		if number != "0" { // else another has the UDP port of the same number
			break
		}
	}
	return port{}, fmt.Errorf("listen for DNS (UDP): %w", err)
}

// Addrs returns where the server listens, in the order of the configuration, each by UDP and TCP.
func (s *Server) Addrs() []netip.AddrPort {
	all := make([]netip.AddrPort, len(s.ports))
	for i, p := range s.ports {
		all[i], _ = netip.ParseAddrPort(p.conn.LocalAddr().String())
	}
	return all
}

// Set says which nodes there are and which records are added, all of them each time.
func (s *Server) Set(nodes []zone.Node, added ...zone.Record) {
	s.setting.Lock()
	defer s.setting.Unlock()
	if s.zone.Load() != nil && slices.EqualFunc(nodes, s.nodes, same) && slices.Equal(added, s.added) {
		return
	}
	s.nodes, s.added = slices.Clone(nodes), slices.Clone(added)
	s.serial = max(s.serial+1, uint32(time.Now().Unix()))
	s.zone.Store(zone.New(s.cfg.Domain, s.serial, s.nodes, s.added...))
}

func same(a, b zone.Node) bool {
	return a.Name == b.Name && a.URL == b.URL && slices.Equal(a.IPv4, b.IPv4) && slices.Equal(a.IPv6, b.IPv6) && a.Region == b.Region &&
		a.Location == b.Location && a.Located == b.Located && a.Load == b.Load && a.MinVersion == b.MinVersion && a.MaxVersion == b.MaxVersion &&
		a.Draining == b.Draining && a.Dead == b.Dead && a.Mesh == b.Mesh && slices.Equal(a.NameServer, b.NameServer) && a.Started == b.Started
}

// Close ends everything.
func (s *Server) Close() error {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return nil
	}
	s.closed = true
	open := s.open
	s.open = nil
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

// read answers datagrams in place.
func (s *Server) read(conn net.PacketConn) {
	b := make([]byte, mostBytes)
	for pause := firstPause; ; {
		n, addr, err := conn.ReadFrom(b)
		if err != nil {
			if !s.retry(err, &pause) {
				return
			}
			continue
		}
		pause = firstPause
		from, ok := addr.(*net.UDPAddr)
		if !ok || from.Port == 0 {
			continue
		}
		if reply := s.answer(time.Now(), b[:n], from.AddrPort().Addr().WithZone(""), true); reply != nil {
			_, _ = conn.WriteTo(reply, addr) // who does not get it asks again
		}
	}
}

// retry waits before the next try after an error, longer each time; it returns false when there is none.
func (s *Server) retry(err error, pause *time.Duration) bool {
	if errors.Is(err, net.ErrClosed) {
		return false
	}
	timer := time.NewTimer(*pause)
	defer timer.Stop()
	*pause = min(2**pause, lastPause)
	select {
	case <-timer.C:
		return true
	case <-s.stop:
		return false
	}
}
