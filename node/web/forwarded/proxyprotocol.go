package forwarded

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/pires/go-proxyproto"
	"github.com/pires/go-proxyproto/tlvparse"
)

// HeaderTimeout is how long a client may take to send a PROXY protocol header or the header of a request.
const HeaderTimeout = 10 * time.Second

// NewListener returns a listener that accepts the PROXY protocol, version 1 or 2, from trusted proxies. Such
// connections report the client's address as their remote address. A trusted proxy need not send the header.
// Connections from other addresses are passed on unread, because a client could claim any address.
//
// A connection from a trusted address is accepted when its first bytes arrive, and closed if none arrive within
// [HeaderTimeout]. It uses two goroutines until then.
func NewListener(l net.Listener, trusted Trusted) net.Listener {
	p := &listener{Listener: l, trusted: trusted, ready: make(chan net.Conn), closed: make(chan struct{})}
	go p.acceptLoop()
	return p
}

type listener struct {
	net.Listener

	trusted Trusted
	ready   chan net.Conn
	err     error // why the listener ended; set before closed is closed
	closed  chan struct{}
	once    sync.Once
}

func (p *listener) acceptLoop() {
	for {
		c, err := p.Listener.Accept()
		if err != nil {
			var temporary interface{ Temporary() bool }
			if errors.As(err, &temporary) && temporary.Temporary() && !errors.Is(err, net.ErrClosed) {
				p.deliver(acceptError{err: err}) // the caller of Accept backs off
				continue
			}
			p.closeWith(err)
			return
		}
		if !p.trusted.Contains(c.RemoteAddr().String()) {
			p.deliver(c)
			continue
		}
		go p.readHeader(c)
	}
}

// acceptError carries a temporary error of Accept through the channel of connections.
type acceptError struct {
	net.Conn
	err error
}

// readHeader waits for the PROXY header, or for other data, and then delivers the connection.
func (p *listener) readHeader(c net.Conn) {
	stop := make(chan struct{})
	defer close(stop)
	go func() {
		select {
		case <-p.closed:
			_ = c.Close()
		case <-stop:
		}
	}()
	conn := proxyproto.NewConn(c, proxyproto.WithPolicy(proxyproto.USE), proxyproto.SetReadHeaderTimeout(HeaderTimeout))
	deadline := time.Now().Add(HeaderTimeout)
	_ = conn.ProxyHeader() // the first Read returns any parse error
	if !time.Now().Before(deadline) {
		_ = c.Close() // nothing arrived before the timeout
		return
	}
	p.deliver(conn)
}

func (p *listener) deliver(c net.Conn) {
	select {
	case p.ready <- c:
	case <-p.closed:
		if _, failure := c.(acceptError); !failure {
			_ = c.Close()
		}
	}
}

func (p *listener) closeWith(err error) {
	p.once.Do(func() {
		p.err = err
		close(p.closed)
	})
}

func (p *listener) Accept() (net.Conn, error) {
	select {
	case c := <-p.ready:
		if failure, ok := c.(acceptError); ok {
			return nil, failure.err
		}
		return c, nil
	case <-p.closed:
		return nil, p.err
	}
}

func (p *listener) Close() error {
	p.closeWith(net.ErrClosed)
	return p.Listener.Close()
}

// tlsContextKey marks the context of a connection whose proxy terminated TLS.
type tlsContextKey struct{}

// ConnContext is for http.Server.ConnContext. It marks the context if the PROXY header says that the client used TLS or
// connected to port 443.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	conn, ok := c.(*proxyproto.Conn)
	if !ok {
		return ctx
	}
	header := conn.ProxyHeader()
	if header == nil || header.Command.IsLocal() {
		return ctx
	}
	tlvs, _ := header.TLVs()
	ssl, _ := tlvparse.FindSSL(tlvs)
	if _, destination, isTCP := header.TCPAddrs(); ssl.ClientSSL() || isTCP && destination.Port == 443 {
		return context.WithValue(ctx, tlsContextKey{}, true)
	}
	return ctx
}

// proxyTerminatedTLS reports whether ConnContext marked the request's connection.
func proxyTerminatedTLS(r *http.Request) bool { return r.Context().Value(tlsContextKey{}) != nil }
