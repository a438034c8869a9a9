package web

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/node/web/forwarded"
)

const (
	// readHeaderTimeout bounds reading a request's header, readTimeout also its body of at most a few kilobytes.
	readHeaderTimeout = forwarded.HeaderTimeout
	readTimeout       = 30 * time.Second
	// writeTimeout is long enough to load the page over a slow connection.
	writeTimeout = 2 * time.Minute
	idleTimeout  = 90 * time.Second
	// maxHeaderBytes leaves room for a token in the URL.
	maxHeaderBytes = 32 << 10
	// pprofWriteTimeout is how long writing a profile may take.
	pprofWriteTimeout = 5 * time.Minute
)

// Server serves HTTP on listeners that its caller opened.
type Server struct {
	http           *http.Server
	withoutRequest atomic.Uint64
	conns          sync.Map // net.Conn to *atomic.Bool, which is true once the connection has carried a request
}

// sawRequestKey is the context key of a connection's entry in Server.conns.
type sawRequestKey struct{}

// NewServer returns a server with time and size limits. It serves TLS if tlsConfig is not nil. slowResponses is for the
// admin listener, whose profiles may take minutes.
func NewServer(handler http.Handler, tlsConfig *tls.Config, slowResponses bool, log *slog.Logger) *Server {
	write := writeTimeout
	if slowResponses {
		write = pprofWriteTimeout
	}
	s := &Server{}
	s.http = &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if sawRequest, ok := r.Context().Value(sawRequestKey{}).(*atomic.Bool); ok {
				sawRequest.Store(true)
			}
			handler.ServeHTTP(w, r)
		}),
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			sawRequest := new(atomic.Bool)
			s.conns.Store(c, sawRequest)
			return context.WithValue(forwarded.ConnContext(ctx, c), sawRequestKey{}, sawRequest)
		},
		ConnState: func(c net.Conn, state http.ConnState) {
			if state != http.StateClosed && state != http.StateHijacked {
				return
			}
			if sawRequest, ok := s.conns.LoadAndDelete(c); ok && !sawRequest.(*atomic.Bool).Load() {
				s.withoutRequest.Add(1)
			}
		},
		TLSConfig:         tlsConfig,
		ReadHeaderTimeout: readHeaderTimeout,
		ReadTimeout:       readTimeout,
		WriteTimeout:      write,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		// Scanners and broken clients cause these errors. They say nothing about the node.
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
	return s
}

// ConnsWithoutRequest returns how many connections ended without a valid request: scanners, other protocols, clients
// that gave up.
func (s *Server) ConnsWithoutRequest() uint64 { return s.withoutRequest.Load() }

// Serve serves until Shutdown, and then returns nil. It closes the listener.
func (s *Server) Serve(l net.Listener) error {
	var err error
	if s.http.TLSConfig != nil {
		err = s.http.ServeTLS(l, "", "")
	} else {
		err = s.http.Serve(l)
	}
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

// Shutdown closes the listeners, waits for active requests until ctx ends, and then closes their connections.
// WebSockets are hijacked connections, which their owners must close.
func (s *Server) Shutdown(ctx context.Context) error {
	if err := s.http.Shutdown(ctx); err != nil {
		return errors.Join(err, s.http.Close())
	}
	return nil
}

// LimitedListener is a listener that bounds the number of open connections.
type LimitedListener struct {
	net.Listener

	slots    chan struct{} // semaphore with one element per open connection
	onReject func()

	mu   sync.Mutex
	open map[*limitedConn]struct{}
}

// LimitListener returns a listener with at most maxConns open connections. It closes any further connection
// immediately, so that the client can try another node, and calls onReject, which may be nil.
func LimitListener(l net.Listener, maxConns int, onReject func()) *LimitedListener {
	return &LimitedListener{Listener: l, slots: make(chan struct{}, maxConns), onReject: onReject, open: make(map[*limitedConn]struct{})}
}

// Accept implements net.Listener.
func (l *LimitedListener) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		select {
		case l.slots <- struct{}{}:
			conn := &limitedConn{Conn: c, listener: l}
			l.mu.Lock()
			l.open[conn] = struct{}{}
			l.mu.Unlock()
			return conn, nil
		default:
			if l.onReject != nil {
				l.onReject()
			}
			_ = c.Close()
		}
	}
}

// ResetConns resets the connections to local addresses that the machine has lost. Data from those clients no longer
// arrives, but the reset may still reach them.
func (l *LimitedListener) ResetConns(lost []netip.Addr) {
	var all []*limitedConn
	l.mu.Lock()
	for c := range l.open {
		if at, ok := c.LocalAddr().(*net.TCPAddr); ok && slices.Contains(lost, at.AddrPort().Addr().Unmap()) {
			all = append(all, c)
		}
	}
	l.mu.Unlock()
	for _, c := range all {
		if t, ok := c.Conn.(*net.TCPConn); ok {
			_ = t.SetLinger(0) // unsent data would delay the close
		}
		_ = c.Close()
	}
}

type limitedConn struct {
	net.Conn

	once     sync.Once
	listener *LimitedListener
}

func (c *limitedConn) Close() error {
	c.once.Do(func() {
		c.listener.mu.Lock()
		delete(c.listener.open, c)
		c.listener.mu.Unlock()
		<-c.listener.slots
	})
	return c.Conn.Close()
}
