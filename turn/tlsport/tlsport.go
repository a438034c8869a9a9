// Package tlsport multiplexes HTTP and TURN on one TLS port. It performs the TLS handshake, detects the client's
// protocol, and passes the connection to that protocol's listener.
//
// ALPN selects the protocol: stun.turn (RFC 7443) is TURN, and h2 and http/1.1 are HTTP. Browsers send no ALPN for
// TURN, and some HTTP clients send none either. In that case the first byte of application data decides. A STUN message
// starts with a byte from 0 to 3, because its first two bits are zero and method numbers are small, whereas HTTP starts
// with a letter. A client that sends nothing is disconnected at the handshake timeout.
//
// If ALPN selected HTTP, the listener returns the [tls.Conn] itself, which net/http needs for HTTP/2. Otherwise it
// returns a wrapper that replays the first byte and also has a ConnectionState method.
//
// The handshake and the first byte must complete within 10 s. At most 4000 handshakes run concurrently, and at most 800
// per IPv4 address or IPv6 /64 that is no office. A connection beyond these limits is closed immediately.
//
// # Goroutines
//
// One goroutine accepts, and one runs for each connection until it is passed on. Close ends them all.
package tlsport

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/geo/ratelimit"
)

const (
	// ALPN is the protocol ID of TURN over TLS (RFC 7443).
	ALPN = "stun.turn"

	handshakeTimeout        = 10 * time.Second
	maxHandshakes           = 4000
	maxHandshakesPerAddress = 800
	acceptBackoff           = 50 * time.Millisecond
)

// Port is a shared TLS port. The caller must accept from both of its listeners.
type Port struct {
	offices    *ratelimit.Offices
	base       net.Listener
	config     *tls.Config
	http, turn *subListener
	stats      struct{ failed, timedOut, tooMany atomic.Uint64 }

	ctx  context.Context //nolint:containedctx // the port's lifetime
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu        sync.Mutex
	total     int
	byAddress map[netip.Addr]int
}

// Listen takes ownership of base. config is the HTTP server's; Listen adds TURN's ALPN to a copy.
func Listen(base net.Listener, config *tls.Config, offices *ratelimit.Offices) *Port {
	p := &Port{base: base, offices: offices, config: config.Clone(), byAddress: make(map[netip.Addr]int)}
	p.config.NextProtos = append(slices.Clone(p.config.NextProtos), ALPN)
	p.ctx, p.stop = context.WithCancel(context.Background())
	p.http = newSubListener(p)
	p.turn = newSubListener(p)
	p.wg.Go(p.accept)
	return p
}

// HTTP returns the listener for HTTP. Each of the two listeners can be closed without affecting the other.
func (p *Port) HTTP() net.Listener { return p.http }

// TURN returns the listener for TURN.
func (p *Port) TURN() net.Listener { return p.turn }

// Stats counts the connections that reached neither listener.
type Stats struct {
	Failed   uint64 // failed handshakes: another protocol, incompatible TLS, or a disconnect
	TimedOut uint64 // no handshake or first byte in time
	TooMany  uint64
}

// Stats returns the current counters.
func (p *Port) Stats() Stats {
	return Stats{p.stats.failed.Load(), p.stats.timedOut.Load(), p.stats.tooMany.Load()}
}

// Close closes both listeners and aborts handshakes. Connections that were already accepted stay open.
func (p *Port) Close() error {
	p.stop()
	err := p.base.Close()
	if errors.Is(err, net.ErrClosed) {
		err = nil
	}
	p.wg.Wait()
	return errors.Join(err, p.http.Close(), p.turn.Close())
}

func (p *Port) accept() {
	for {
		c, err := p.base.Accept()
		if errors.Is(err, net.ErrClosed) || err != nil && p.ctx.Err() != nil {
			return
		}
		if err != nil { // usually out of file descriptors
			select {
			case <-time.After(acceptBackoff):
			case <-p.ctx.Done():
			}
			continue
		}
		at := addressKey(c)
		if !p.acquire(at) {
			p.stats.tooMany.Add(1)
			_ = c.Close()
			continue
		}
		p.wg.Go(func() {
			defer p.release(at)
			p.serve(c)
		})
	}
}

func (p *Port) serve(raw net.Conn) {
	deadline := time.Now().Add(handshakeTimeout)
	ctx, cancel := context.WithDeadline(p.ctx, deadline)
	defer cancel()
	c := tls.Server(raw, p.config)
	to, conn, err := p.detectProtocol(ctx, c, deadline)
	if err == nil && to.deliver(ctx, conn) {
		return
	}
	var netErr net.Error
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded), errors.As(err, &netErr) && netErr.Timeout():
		p.stats.timedOut.Add(1)
	case err != nil:
		p.stats.failed.Add(1)
	}
	_ = raw.Close()
}

// detectProtocol performs the handshake and returns the listener for the client's protocol.
func (p *Port) detectProtocol(ctx context.Context, c *tls.Conn, deadline time.Time) (*subListener, net.Conn, error) {
	if err := c.HandshakeContext(ctx); err != nil {
		return nil, nil, err
	}
	switch c.ConnectionState().NegotiatedProtocol {
	case ALPN:
		return p.turn, c, nil
	case "":
	default:
		return p.http, c, nil
	}
	// Both the deadline and Close interrupt the read.
	if err := c.SetReadDeadline(deadline); err != nil {
		return nil, nil, err
	}
	end := context.AfterFunc(ctx, func() { _ = c.SetReadDeadline(time.Unix(1, 0)) })
	peeked := &peeked{Conn: c}
	if _, err := c.Read(peeked.first[:]); err != nil {
		end()
		return nil, nil, err
	}
	if !end() {
		return nil, nil, ctx.Err()
	}
	if err := c.SetReadDeadline(time.Time{}); err != nil {
		return nil, nil, err
	}
	if peeked.first[0] < 4 {
		return p.turn, peeked, nil
	}
	return p.http, peeked, nil
}

// peeked is a connection whose first byte was read.
type peeked struct {
	*tls.Conn

	first    [1]byte
	replayed bool
}

// Read replays the first byte. It is not safe for concurrent use.
func (c *peeked) Read(b []byte) (int, error) {
	if c.replayed || len(b) == 0 {
		return c.Conn.Read(b)
	}
	c.replayed = true
	b[0] = c.first[0]
	return 1, nil
}

func (p *Port) acquire(at netip.Addr) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.total >= maxHandshakes ||
		!p.offices.Admits("TLS handshakes", at, p.byAddress[at], maxHandshakesPerAddress, maxHandshakes) {
		return false
	}
	p.total++
	p.byAddress[at]++
	return true
}

func (p *Port) release(at netip.Addr) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.total--
	p.byAddress[at]--
	if p.byAddress[at] == 0 {
		delete(p.byAddress, at)
	}
}

// addressKey returns the key for per-address limits: the IPv4 address or the IPv6 /64.
func addressKey(c net.Conn) netip.Addr {
	tcp, ok := c.RemoteAddr().(*net.TCPAddr)
	if !ok {
		return netip.Addr{}
	}
	ip := tcp.AddrPort().Addr().Unmap().WithZone("")
	if ip.Is6() {
		if subscriber, err := ip.Prefix(64); err == nil {
			return subscriber.Addr()
		}
	}
	return ip
}

type subListener struct {
	port      *Port
	conns     chan net.Conn
	closed    chan struct{}
	closeOnce sync.Once
}

func newSubListener(p *Port) *subListener {
	return &subListener{port: p, conns: make(chan net.Conn), closed: make(chan struct{})}
}

// deliver reports whether the connection was accepted.
func (s *subListener) deliver(ctx context.Context, c net.Conn) bool {
	select {
	case s.conns <- c:
		return true
	case <-s.closed:
	case <-ctx.Done():
	}
	return false
}

// Accept implements net.Listener.
func (s *subListener) Accept() (net.Conn, error) {
	select {
	case c := <-s.conns:
		return c, nil
	case <-s.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (s *subListener) Close() error {
	s.closeOnce.Do(func() { close(s.closed) })
	return nil
}

// Addr implements net.Listener.
func (s *subListener) Addr() net.Addr { return s.port.base.Addr() }
