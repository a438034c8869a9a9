package member

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	hasLabel          = 244             // first byte of memberlist's label header
	dialTimeout       = 3 * time.Second // the longest RTT plus one lost SYN
	maxPendingStreams = 128             // incoming and not yet answered
	maxStreamBytes    = 1 << 20         // the state of 1024 members is 700 KB
	maxPortAttempts   = 16
	readBuffer        = 2 << 20
	minBackoff        = 5 * time.Millisecond
	maxBackoff        = time.Second
)

// transport carries memberlist's packets and streams, and filters out all other traffic.
type transport struct {
	network  Network
	conn     net.PacketConn
	listener net.Listener
	keyring  *identity.Keyring
	ciphers  func() []*gossipCipher
	unwatch  func()
	problems *problemLog
	server   atomic.Pointer[rpcServer] // nil until the node can answer queries
	packets  chan *memberlist.Packet
	accepted chan net.Conn

	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup

	mu      sync.Mutex
	closed  bool
	streams map[*stream]struct{}
	pending []*stream // accepted and not answered, oldest first
}

// openTransport listens on the same port for packets and streams.
func openTransport(network Network, bind string, keyring *identity.Keyring, problems *problemLog) (*transport, error) {
	host, port, err := net.SplitHostPort(bind)
	if err != nil {
		return nil, fmt.Errorf("listen on %q: %w", bind, err)
	}
	t := &transport{
		network: network, problems: problems, keyring: keyring, ciphers: identity.Derived(keyring, newGossipCipher),
		packets: make(chan *memberlist.Packet), accepted: make(chan net.Conn), streams: make(map[*stream]struct{}),
	}
	for range maxPortAttempts {
		if t.listener, err = network.Listen("tcp", bind); err != nil {
			return nil, fmt.Errorf("listen for gossip (TCP): %w", err)
		}
		_, found, _ := net.SplitHostPort(t.listener.Addr().String())
		if t.conn, err = network.ListenPacket("udp", net.JoinHostPort(host, found)); err == nil {
			break
		}
		_ = t.listener.Close()
		if port != "0" { // otherwise the UDP port is taken, and another port is tried
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("listen for gossip (UDP): %w", err)
	}
	if c, ok := t.conn.(interface{ SetReadBuffer(bytes int) error }); ok {
		_ = c.SetReadBuffer(readBuffer) // best effort
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.unwatch = keyring.Watch(t.closeRemoved)
	t.done.Go(t.readPackets)
	t.done.Go(t.accept)
	return t, nil
}

func (t *transport) addr() netip.AddrPort {
	a, _ := netip.ParseAddrPort(t.listener.Addr().String())
	return netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
}

func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packets }

func (t *transport) StreamCh() <-chan net.Conn { return t.accepted }

func (t *transport) readPackets() {
	b := make([]byte, 1<<16)
	for backoff := minBackoff; ; {
		n, from, err := t.conn.ReadFrom(b)
		if err != nil {
			if !t.retry(err, &backoff) {
				return
			}
			continue
		}
		backoff = minBackoff
		now := time.Now()
		c, isQuery := t.cipherOf(b[:n])
		if c == nil || isQuery {
			t.reject(b[:n], from)
			continue
		}
		plain, err := c.open(nil, b[labelSize:n])
		if err != nil {
			t.problems.report(notGossip, "addr", from.String())
			continue
		}
		select {
		case t.packets <- &memberlist.Packet{Buf: plain, From: from, Timestamp: now}:
		case <-t.ctx.Done():
			return
		}
	}
}

// cipherOf returns the cipher whose label b begins with, or nil.
func (t *transport) cipherOf(b []byte) (c *gossipCipher, isQuery bool) {
	for _, c := range t.ciphers() {
		if isQuery := bytes.HasPrefix(b, c.query.label); isQuery || bytes.HasPrefix(b, c.label) {
			return c, isQuery
		}
	}
	return nil, false
}

// reject logs a packet without a known label.
func (t *transport) reject(b []byte, from net.Addr) {
	kind := notGossip
	if len(b) > 2 && b[0] == hasLabel && len(b) > 2+int(b[1]) && b[1] == labelSize-labelHeader {
		kind = secretMismatch
	}
	t.problems.report(kind, "addr", from.String())
}

// retry backs off exponentially after an error. It returns false if the transport is closed.
func (t *transport) retry(err error, backoff *time.Duration) bool {
	if errors.Is(err, net.ErrClosed) {
		return false
	}
	timer := time.NewTimer(*backoff)
	defer timer.Stop()
	*backoff = min(2**backoff, maxBackoff)
	select {
	case <-timer.C:
		return true
	case <-t.ctx.Done():
		return false
	}
}

func (t *transport) WriteTo(b []byte, addr string) (time.Time, error) {
	to, err := netip.ParseAddrPort(addr)
	if err != nil {
		return time.Time{}, fmt.Errorf("send gossip: %w", err)
	}
	now := time.Now()
	c := t.ciphers()[0]
	_, err = t.conn.WriteTo(c.seal(c.label, nil, b), net.UDPAddrFromAddrPort(to))
	return now, err // unwrapped: memberlist looks for *net.OpError
}

func (t *transport) WriteToAddress(b []byte, addr memberlist.Address) (time.Time, error) {
	return t.WriteTo(b, addr.Addr)
}

func (t *transport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(t.ctx, min(timeout, dialTimeout))
	defer cancel()
	conn, err := t.network.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	c := t.ciphers()[0]
	s := &stream{Conn: conn, transport: t, remaining: maxStreamBytes, dialled: true, secret: c.secret}
	if !t.track(s) {
		return nil, net.ErrClosed
	}
	_ = s.SetDeadline(time.Now().Add(streamTimeout))
	if _, err := s.Write(c.label); err != nil {
		_ = s.Close()
		return nil, err
	}
	return &encryptedStream{stream: s, cipher: c}, nil
}

func (t *transport) DialAddressTimeout(addr memberlist.Address, timeout time.Duration) (net.Conn, error) {
	return t.DialTimeout(addr.Addr, timeout)
}

// Shutdown closes the sockets and all streams.
func (t *transport) Shutdown() error {
	t.unwatch()
	t.mu.Lock()
	t.closed = true
	open := t.streams
	t.streams = make(map[*stream]struct{})
	t.pending = nil
	t.mu.Unlock()
	t.cancel()
	err := errors.Join(t.listener.Close(), t.conn.Close())
	for s := range open {
		_ = s.Conn.Close()
	}
	t.done.Wait()
	return err
}
