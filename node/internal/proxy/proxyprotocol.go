package proxy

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

// NewListener returns a listener whose connections have the address of the client where a trusted proxy says it by the PROXY protocol, of
// either version. Proxies that do not speak it are served as they are, and nobody else is listened to: a client could name any address.
//
// A connection of a trusted address is accepted when its first bytes are there, and closed when none come in the time that a request's
// header may take. Each has two goroutines until then.
func NewListener(l net.Listener, trusted Trusted) net.Listener {
	p := &proxied{Listener: l, trusted: trusted, ready: make(chan net.Conn), closed: make(chan struct{})}
	go p.accept()
	return p
}

type proxied struct {
	net.Listener

	trusted Trusted
	ready   chan net.Conn
	failure error // of the listener; set before closed is
	closed  chan struct{}
	once    sync.Once
}

func (p *proxied) accept() {
	for {
		c, err := p.Listener.Accept()
		if err != nil {
			var temporary interface{ Temporary() bool }
			if errors.As(err, &temporary) && temporary.Temporary() && !errors.Is(err, net.ErrClosed) {
				p.hand(failed{err: err}) // whoever accepts knows how long to wait
				continue
			}
			p.end(err)
			return
		}
		if !p.trusted.Contains(c.RemoteAddr().String()) {
			p.hand(c)
			continue
		}
		go p.read(c)
	}
}

// failed stands for a connection that could not be accepted.
type failed struct {
	net.Conn
	err error
}

// read waits for what the proxy says.
func (p *proxied) read(c net.Conn) {
	stop := make(chan struct{})
	defer close(stop)
	go func() {
		select {
		case <-p.closed:
			_ = c.Close()
		case <-stop:
		}
	}()
	with := proxyproto.NewConn(c, proxyproto.WithPolicy(proxyproto.USE), proxyproto.SetReadHeaderTimeout(HeaderTimeout))
	until := time.Now().Add(HeaderTimeout)
	_ = with.ProxyHeader() // what is wrong with it is returned to the reader
	if !time.Now().Before(until) {
		_ = c.Close() // it was silent for as long as it may be
		return
	}
	p.hand(with)
}

func (p *proxied) hand(c net.Conn) {
	select {
	case p.ready <- c:
	case <-p.closed:
		if _, none := c.(failed); !none {
			_ = c.Close()
		}
	}
}

func (p *proxied) end(why error) {
	p.once.Do(func() {
		p.failure = why
		close(p.closed)
	})
}

func (p *proxied) Accept() (net.Conn, error) {
	select {
	case c := <-p.ready:
		if none, ok := c.(failed); ok {
			return nil, none.err
		}
		return c, nil
	case <-p.closed:
		return nil, p.failure
	}
}

func (p *proxied) Close() error {
	p.end(net.ErrClosed)
	return p.Listener.Close()
}

// inTLS is the key of what a connection's proxy said of TLS in the context of its requests.
type inTLS struct{}

// ConnContext notes in a connection's context that the client speaks TLS with a proxy, which says so, or that it came to the port of HTTPS.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	with, ok := c.(*proxyproto.Conn)
	if !ok {
		return ctx
	}
	header := with.ProxyHeader()
	if header == nil || header.Command.IsLocal() {
		return ctx
	}
	tlvs, _ := header.TLVs()
	ssl, _ := tlvparse.FindSSL(tlvs)
	if _, to, named := header.TCPAddrs(); ssl.ClientSSL() || named && to.Port == 443 {
		return context.WithValue(ctx, inTLS{}, true)
	}
	return ctx
}

// secured reports whether withTLS noted it.
func secured(r *http.Request) bool { return r.Context().Value(inTLS{}) != nil }
