package rpc

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
)

const (
	maxIdle = 4 // connections per peer
	// pingAfter is the idle time from which a connection is pinged before reuse.
	pingAfter = 20 * time.Millisecond
	// pingSlack is how much longer than the TCP handshake a ping may take. A wrong guess costs only a new connection.
	pingSlack = 200 * time.Millisecond
)

// target is one process at one address.
type target struct {
	name    identity.Name
	addr    netip.AddrPort
	started uint64
}

type clientConn struct {
	*http.ClientConn
	conn *conn
	rtt  time.Duration

	idleSince time.Time
	expiry    *time.Timer
}

// DoUnchecked is [Endpoint.Do] for a peer that need not be admitted.
func (e *Endpoint) DoUnchecked(peer member.Member, req *http.Request) (*http.Response, error) {
	to := target{peer.Name, peer.Addr, peer.Started}
	c, err := e.connect(req.Context(), to)
	if err != nil {
		if req.Body != nil {
			_ = req.Body.Close() // as every RoundTripper does
		}
		return nil, fmt.Errorf("connect to node %s: %w", peer.Name, err)
	}
	req = req.Clone(req.Context())
	req.URL.Scheme = "http"
	req.URL.Host = string(peer.Name)
	e.stateFounding(req.Header)
	response, err := c.RoundTrip(req)
	if err != nil {
		_ = c.Close()
		return nil, fmt.Errorf("ask node %s: %w", peer.Name, err)
	}
	response.Body = &body{ReadCloser: response.Body, conn: c.conn, done: sync.OnceFunc(func() { e.putIdle(to, c) })}
	return response, nil
}

func (e *Endpoint) connect(ctx context.Context, to target) (*clientConn, error) {
	if e.ctx.Err() != nil {
		return nil, net.ErrClosed
	}
	c := e.takeIdle(to)
	if c != nil && c.usable(ctx) {
		return c, nil
	}
	for ; c != nil; c = e.takeIdle(to) { // the others have been idle for longer
		_ = c.Close()
	}
	return e.dial(ctx, to)
}

func (e *Endpoint) dial(ctx context.Context, to target) (*clientConn, error) {
	c, rtt, err := e.dialTLS(ctx, to.addr)
	if err != nil {
		return nil, err
	}
	if c.peer != to.name {
		_ = c.Close()
		return nil, fmt.Errorf("found node %s at %v", c.peer, to.addr)
	}
	transport := http.Transport{
		DialContext:        func(context.Context, string, string) (net.Conn, error) { return c, nil },
		DisableCompression: true, MaxResponseHeaderBytes: maxHeaderBytes, ResponseHeaderTimeout: requestTimeout,
	}
	client, err := transport.NewClientConn(ctx, "http", to.addr.String())
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	return &clientConn{ClientConn: client, conn: c, rtt: rtt}, nil
}

func (e *Endpoint) dialTLS(ctx context.Context, addr netip.AddrPort) (c *conn, rtt time.Duration, err error) {
	dialing, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	start := time.Now()
	raw, err := e.cfg.Dial(dialing, "tcp", addr.String())
	if err != nil {
		return nil, 0, err
	}
	rtt = time.Since(start)
	c, err = e.handshake(ctx, raw, tls.Client)
	return c, rtt, err
}

// usable reports whether an idle connection is alive and has current certificates.
func (c *clientConn) usable(ctx context.Context) bool {
	own, err := c.conn.cfg.Keyring.Certificate(c.conn.cfg.Key, time.Now())
	hasCurrentCertificates := err == nil && own.Leaf.Equal(c.conn.own) && c.conn.isTrusted()
	if !hasCurrentCertificates || c.Err() != nil {
		return false
	}
	if time.Since(c.idleSince) < pingAfter {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, c.rtt+pingSlack)
	defer cancel()
	ping := http.Request{Method: http.MethodOptions, URL: &url.URL{Scheme: "http", Host: string(c.conn.peer), Path: "*"}, Header: http.Header{}}
	response, err := c.RoundTrip(ping.WithContext(ctx))
	return err == nil && response.Body.Close() == nil
}

func (e *Endpoint) takeIdle(to target) *clientConn {
	e.mu.Lock()
	defer e.mu.Unlock()
	conns := e.idle[to]
	if len(conns) == 0 {
		return nil
	}
	c := conns[len(conns)-1]
	e.removeIdle(to, c)
	return c
}

func (e *Endpoint) putIdle(to target, c *clientConn) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if c.Available() == 0 || len(e.idle[to]) >= maxIdle || e.ctx.Err() != nil {
		_ = c.Close()
		return
	}
	e.idle[to] = append(e.idle[to], c)
	c.idleSince = time.Now()
	c.expiry = time.AfterFunc(idleTimeout, func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		if slices.Contains(e.idle[to], c) {
			e.removeIdle(to, c)
			_ = c.Close()
		}
	})
}

// removeIdle is called with the lock held.
func (e *Endpoint) removeIdle(to target, c *clientConn) {
	c.expiry.Stop()
	e.idle[to] = slices.DeleteFunc(e.idle[to], func(other *clientConn) bool { return other == c })
	if len(e.idle[to]) == 0 {
		delete(e.idle, to)
	}
}

// body is a response's body. It fails when it stalls, and returns its connection to the pool.
type body struct {
	io.ReadCloser
	conn *conn
	done func()
}

func (b *body) Read(p []byte) (int, error) {
	stall := time.AfterFunc(readStall, func() { _ = b.conn.Close() })
	n, err := b.ReadCloser.Read(p)
	if !stall.Stop() {
		err = fmt.Errorf("node %s sent nothing for %v", b.conn.peer, readStall)
	}
	return n, err
}

func (b *body) Close() error {
	defer b.done()
	return b.ReadCloser.Close()
}
