package rpc

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Limits of accepted connections. A peer needs one for each download of a recording that it relays.
const (
	maxPeerConns = 512
	maxConns     = 4096
)

type (
	peerKey     struct{}
	peerAddrKey struct{}
)

// WithPeer returns the context for the requests of an authenticated node.
func WithPeer(ctx context.Context, name identity.Name, addr netip.Addr) context.Context {
	return context.WithValue(context.WithValue(ctx, peerKey{}, name), peerAddrKey{}, addr)
}

// PeerAddr returns the source address of the request that a [Handler] serves.
func PeerAddr(ctx context.Context) netip.Addr {
	addr, _ := ctx.Value(peerAddrKey{}).(netip.Addr)
	return addr
}

// Peer returns the verified name of the node that sent a request.
func Peer(r *http.Request) identity.Name {
	name, _ := r.Context().Value(peerKey{}).(identity.Name)
	return name
}

// Handle adds a route, with a pattern of [http.ServeMux]. It may be called at any time; until then, peers get 404.
func (e *Endpoint) Handle(pattern string, h http.Handler) { e.mux.Handle(pattern, h) }

func (e *Endpoint) newServer() *http.Server {
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	return &http.Server{
		Handler:           http.MaxBytesHandler(http.HandlerFunc(e.serve), MaxBody),
		Protocols:         &protocols,
		MaxHeaderBytes:    maxHeaderBytes,
		ReadHeaderTimeout: readStall,
		ReadTimeout:       requestTimeout,
		IdleTimeout:       idleTimeout + readStall, // the client closes first
		ErrorLog:          slog.NewLogLogger(e.cfg.Log.Handler(), slog.LevelError),
		ConnContext: func(_ context.Context, c net.Conn) context.Context {
			remote, _ := netip.ParseAddrPort(c.RemoteAddr().String())
			return WithPeer(e.ctx, peerOf(c), remote.Addr().Unmap().WithZone(""))
		},
		ConnState: func(c net.Conn, state http.ConnState) {
			if state == http.StateClosed || state == http.StateHijacked {
				e.release(peerOf(c))
			}
		},
	}
}

func peerOf(c net.Conn) identity.Name {
	authenticated, _ := c.(*conn) // Accept serves nothing else
	return authenticated.peer
}

// Accept takes over a connection on which a TLS handshake begins. It returns after the handshake, and serves requests in the background.
func (e *Endpoint) Accept(raw net.Conn) error {
	c, err := e.handshake(e.ctx, raw, tls.Server)
	if err != nil {
		return fmt.Errorf("authenticate a peer: %w", err)
	}
	if err := e.admit(c.peer); err != nil {
		return errors.Join(err, c.Close())
	}
	_ = e.server.Serve(&singleListener{conn: c}) // returns once the connection has its goroutine
	return nil
}

func (e *Endpoint) admit(peer identity.Name) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case e.ctx.Err() != nil:
		return net.ErrClosed
	case e.accepted[peer] >= maxPeerConns, e.total >= maxConns:
		return fmt.Errorf("too many connections: %d from node %s, %d in total", e.accepted[peer], peer, e.total)
	}
	e.accepted[peer]++
	e.total++
	e.serving.Add(1)
	return nil
}

func (e *Endpoint) release(peer identity.Name) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.accepted[peer]--
	if e.accepted[peer] == 0 {
		delete(e.accepted, peer)
	}
	e.total--
	e.serving.Done()
}

// singleListener yields one connection.
type singleListener struct {
	conn  net.Conn
	taken bool
}

func (l *singleListener) Accept() (net.Conn, error) {
	if l.taken {
		return nil, net.ErrClosed
	}
	l.taken = true
	return l.conn, nil
}

func (l *singleListener) Addr() net.Addr { return l.conn.LocalAddr() }
func (l *singleListener) Close() error   { return nil }
