package simnet

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
)

// Listener is a TCP-like listener.
type Listener struct {
	host    *Host
	local   netip.AddrPort
	changed *sync.Cond
	backlog []*StreamConn
	closed  bool
}

var _ net.Listener = (*Listener)(nil)

// Listen opens a listener on "ip:port". An empty IP is the wildcard, and port 0 picks a free port.
func (h *Host) Listen(network, address string) (*Listener, error) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	local, err := h.bind(network, address, func(a netip.AddrPort) bool { return h.listeners[a] != nil })
	if err != nil {
		return nil, err
	}
	l := &Listener{host: h, local: local, changed: sync.NewCond(&h.net.mu)}
	h.listeners[local] = l
	return l, nil
}

func (l *Listener) enqueue(c *StreamConn) {
	if l.closed || len(l.backlog) == backlog {
		c.host.sendReset(c.local, c.remote)
		c.fail(net.ErrClosed)
		return
	}
	l.backlog = append(l.backlog, c)
	l.changed.Signal()
}

// Accept waits for a stream.
func (l *Listener) Accept() (net.Conn, error) {
	l.host.net.mu.Lock()
	defer l.host.net.mu.Unlock()
	for {
		switch {
		case l.closed:
			return nil, &net.OpError{Op: "accept", Net: "tcp", Source: l.Addr(), Err: net.ErrClosed}
		case len(l.backlog) > 0:
			c := l.backlog[0]
			l.backlog[0] = nil
			l.backlog = l.backlog[1:]
			return c, nil
		}
		l.changed.Wait()
	}
}

// Close closes the listener and resets the streams in its backlog.
func (l *Listener) Close() error {
	l.host.net.mu.Lock()
	defer l.host.net.mu.Unlock()
	if l.closed {
		return &net.OpError{Op: "close", Net: "tcp", Source: l.Addr(), Err: net.ErrClosed}
	}
	for _, c := range l.backlog {
		c.host.sendReset(c.local, c.remote)
		c.fail(net.ErrClosed)
	}
	l.close()
	return nil
}

func (l *Listener) close() {
	l.closed, l.backlog = true, nil
	delete(l.host.listeners, l.local)
	l.changed.Broadcast()
}

// Addr returns the listener's address. For the wildcard, it has the host's first IP.
func (l *Listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.host.localAddr(l.local)) }

// Dial is DialContext without a context.
func (h *Host) Dial(network, address string) (net.Conn, error) {
	return h.DialContext(context.Background(), network, address)
}

// DialContext connects to "host:port", where host is an address or a name from [Network.Name]. It returns a stream for
// TCP networks and a packet socket for UDP.
func (h *Host) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	switch {
	case strings.HasPrefix(network, "udp"):
		return h.dialPacket(network, address)
	case !strings.HasPrefix(network, "tcp"):
		return nil, &net.OpError{Op: "dial", Net: network, Err: net.UnknownNetworkError(network)}
	}
	c, err := h.dialStream(ctx, address)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	return c, nil
}

func (h *Host) dialStream(ctx context.Context, address string) (*StreamConn, error) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	remote, err := h.net.resolve(address)
	if err != nil {
		return nil, err
	}
	if h.closed || h.net.closed {
		return nil, net.ErrClosed
	}
	if !remote.Addr().IsValid() {
		remote = netip.AddrPortFrom(h.addresses()[0], remote.Port())
	}
	local, err := h.source(netip.AddrPort{}, remote.Addr())
	if err != nil {
		return nil, err
	}
	local, err = h.ephemeral(local.Addr(), func(a netip.AddrPort) bool {
		return h.listeners[a] != nil || h.streams[connKey{a, remote}] != nil
	})
	if err != nil {
		return nil, err
	}
	c := newStream(h, local, remote)
	defer context.AfterFunc(ctx, func() {
		h.net.mu.Lock()
		defer h.net.mu.Unlock()
		c.changed.Broadcast()
	})()
	c.transmit(&segment{kind: segSYN})
	for !c.established && c.err == nil && ctx.Err() == nil {
		c.changed.Wait()
	}
	switch {
	case c.err != nil:
		return nil, c.err
	case !c.established:
		c.fail(net.ErrClosed)
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return nil, os.ErrDeadlineExceeded
		}
		return nil, ctx.Err()
	}
	return c, nil
}
