// Package listeners owns the HTTP, HTTPS, admin, metrics and XMPP ports of a node, and the HTTP servers on them. It limits the number of connections,
// applies the PROXY protocol, and resets connections to addresses that the machine has lost.
package listeners

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/web"
	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

const (
	maxPublicConns = 30_000 // per listener; a client holds two, and a third at its standby
	maxAdminConns  = 100
	// shutdownGrace is how long requests in progress may continue when the node stops. They are then cut off, so that a slow client cannot delay
	// the shutdown.
	shutdownGrace = 2 * time.Second
)

// Name identifies a listener. It is also the listener's flag and its label in metrics.
type Name string

// The listeners of a node.
const (
	HTTP    Name = "http"
	HTTPS   Name = "https"
	Admin   Name = "admin"
	Metrics Name = "metrics"
	XMPP    Name = "xmpp"
)

// Config holds the addresses to listen on.
type Config struct {
	Network            member.Network
	HTTP, HTTPS, Admin config.Addr
	Metrics, XMPP      config.Addr
	Proxies            []netip.Prefix // trusted to send a PROXY header
	Log                *slog.Logger
}

// Set is the open listeners of a node. It is set up by one goroutine, and is safe for concurrent use from [Set.Serve] on.
type Set struct {
	cfg      Config
	ports    []*port // those with an HTTP server
	xmpp     *port
	limited  []*web.LimitedListener
	rejected atomic.Uint64
	serving  sync.WaitGroup
}

type port struct {
	name     Name
	addr     netip.AddrPort
	listener net.Listener
	tls      *tls.Config // nil if the server does not terminate TLS itself
	server   *web.Server
}

// Open opens every listener that is not off. The error names each that failed; the set then holds the others and must be closed.
func Open(cfg Config) (*Set, error) {
	s := &Set{cfg: cfg}
	return s, errors.Join(s.open(HTTP, cfg.HTTP), s.open(HTTPS, cfg.HTTPS), s.open(Admin, cfg.Admin), s.open(Metrics, cfg.Metrics), s.open(XMPP, cfg.XMPP))
}

func (s *Set) open(name Name, addr config.Addr) error {
	if addr.Off {
		return nil
	}
	l, err := s.listen(addr)
	if err != nil {
		return fmt.Errorf("--%s: %w", name, err)
	}
	p := &port{name: name}
	p.addr, _ = netip.ParseAddrPort(l.Addr().String()) // zero for a Unix socket
	if name == Admin || name == Metrics {
		p.listener = s.limit(l, maxAdminConns)
	} else {
		p.listener = s.WrapPublic(l)
	}
	if name == XMPP {
		s.xmpp = p
	} else {
		s.ports = append(s.ports, p)
	}
	return nil
}

func (s *Set) listen(addr config.Addr) (net.Listener, error) {
	if addr.Socket != "" {
		return listenUnix(addr.Socket)
	}
	return s.cfg.Network.Listen("tcp", addr.String())
}

// XMPP returns the listener for XMPP over TCP, or nil if it is off. Whoever serves it closes it.
func (s *Set) XMPP() net.Listener {
	if s.xmpp == nil {
		return nil
	}
	return s.xmpp.listener
}

// WrapPublic gives a listener the connection limit, the PROXY protocol and the resets of the public listeners.
func (s *Set) WrapPublic(l net.Listener) net.Listener {
	return forwarded.NewListener(s.limit(l, maxPublicConns), s.cfg.Proxies)
}

func (s *Set) limit(l net.Listener, maxConns int) net.Listener {
	limited := web.LimitListener(l, maxConns, func() { s.rejected.Add(1) })
	s.limited = append(s.limited, limited)
	return limited
}

func (s *Set) find(name Name) *port {
	if name == XMPP {
		return s.xmpp
	}
	for _, p := range s.ports {
		if p.name == name {
			return p
		}
	}
	return nil
}

// Names returns the HTTP listeners that are open.
func (s *Set) Names() (names []Name) {
	for _, p := range s.ports {
		names = append(names, p.name)
	}
	return names
}

// Addr returns the address to which a listener is bound, or the zero value if it is off.
func (s *Set) Addr(name Name) netip.AddrPort {
	if p := s.find(name); p != nil {
		return p.addr
	}
	return netip.AddrPort{}
}

// PortAt returns the port of a listener if peers can reach it at an address of this node, and otherwise 0.
func (s *Set) PortAt(name Name, ip netip.Addr) uint16 {
	bound := s.Addr(name)
	if bound.Addr().IsLoopback() && !ip.IsLoopback() {
		return 0
	}
	return bound.Port()
}

// SetTLS sets the TLS configuration of the HTTPS listener, if that is open.
func (s *Set) SetTLS(config *tls.Config) {
	if p := s.find(HTTPS); p != nil {
		p.tls = config
	}
}

// ShareHTTPS hands the HTTPS listener, if it is open, to a demultiplexer. That terminates TLS and returns the listener for the HTTP connections.
func (s *Set) ShareHTTPS(demux func(net.Listener, *tls.Config) net.Listener) {
	if p := s.find(HTTPS); p != nil {
		p.listener = demux(p.listener, p.tls)
		p.tls = nil
	}
}

// Serve starts the servers and returns. It calls fail if one of them ends with an error.
func (s *Set) Serve(public, admin, metrics http.Handler, fail func(error)) {
	handlers := map[Name]http.Handler{HTTP: public, HTTPS: public, Admin: admin, Metrics: metrics}
	for _, p := range s.ports { // all servers exist before the first request, because the metrics read all of them
		p.server = web.NewServer(handlers[p.name], p.tls, p.name == Admin, s.cfg.Log)
	}
	for _, p := range s.ports {
		s.serving.Go(func() {
			if err := p.server.Serve(p.listener); err != nil {
				fail(fmt.Errorf("serve %s: %w", p.listener.Addr(), err))
			}
		})
	}
}

// ResetConns resets the connections to addresses that the machine has lost.
func (s *Set) ResetConns(lost []netip.Addr) {
	for _, l := range s.limited {
		l.ResetConns(lost)
	}
}

// Rejected counts the connections that exceeded a listener's limit.
func (s *Set) Rejected() uint64 { return s.rejected.Load() }

// ConnsWithoutRequest counts the connections to an open listener that ended without a valid request.
func (s *Set) ConnsWithoutRequest(name Name) uint64 { return s.find(name).server.ConnsWithoutRequest() }

// Shutdown stops the servers. Cutting off a request after the grace period is not an error unless ctx has ended too.
func (s *Set) Shutdown(ctx context.Context) error {
	grace, cancel := context.WithTimeout(ctx, shutdownGrace)
	defer cancel()
	var errs []error
	for _, p := range s.ports {
		if err := p.server.Shutdown(grace); ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) {
			errs = append(errs, err)
		}
	}
	s.serving.Wait()
	return errors.Join(errs...)
}

// Close closes the listeners of a set that was never served.
func (s *Set) Close() {
	for _, p := range s.ports {
		_ = p.listener.Close() // the error that aborted the start is the one to report
	}
	if s.xmpp != nil {
		_ = s.xmpp.listener.Close()
	}
}
