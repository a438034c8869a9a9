package edge

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/node/edge/ice"
)

const (
	// maxSharedQueue bounds the datagrams that wait for the reader of a [SharedConn].
	maxSharedQueue = 4096
	// maxClaimedAddresses bounds the remote addresses of one claim.
	maxClaimedAddresses = 32

	// pion/ice queues without bound what an agent has yet to handle, at 8 KiB per datagram, and it is slow with STUN.
	claimSTUNRate, claimSTUNBurst   = 200, 100     // ICE paces its checks at 5 ms or more (RFC 8445 14.2)
	claimMediaRate, claimMediaBurst = 10_000, 2000 // about 100 Mbit/s
)

// SharedConn is the media port as a [net.PacketConn], for an ICE-lite stack other than the edge's. It exchanges
// datagrams only with addresses from which a check with claimed credentials has arrived. It has no deadlines.
type SharedConn struct {
	edge   *Edge
	queue  chan sharedDatagram
	closed chan struct{}

	mu     sync.RWMutex // guards the fields below; held for reading while a datagram is queued for sending
	claims map[string]*claim
	peers  map[netip.AddrPort]*sharedPeer
	next   int // picks the shard that sends for the next peer
}

type sharedDatagram struct {
	data []byte
	from netip.AddrPort
}

type claim struct {
	pwd         string
	peers       []netip.AddrPort
	stun, media *rate.Limiter
}

func (cl *claim) allow(data []byte, now time.Time) bool {
	if data[0] < 4 { // RFC 7983
		return cl.stun.AllowN(now, 1)
	}
	return cl.media.AllowN(now, 1)
}

// sharedPeer is a remote address. A PacketConn cannot name the local address to reply from, so a peer is bound to the
// first one that it reached, and its checks of other pairs fail.
type sharedPeer struct {
	claim  *claim
	local  netip.Addr
	egress ICESession // only its route and its queue are used
}

// Share returns the edge's [SharedConn], which the first call creates. It must be closed before the edge.
func (e *Edge) Share() *SharedConn {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.shared.Load() == nil {
		e.shared.Store(&SharedConn{
			edge: e, queue: make(chan sharedDatagram, maxSharedQueue), closed: make(chan struct{}),
			claims: make(map[string]*claim), peers: make(map[netip.AddrPort]*sharedPeer),
		})
	}
	return e.shared.Load()
}

// Claim admits the clients that know the credentials, until release is called.
func (c *SharedConn) Claim(local Credentials) (release func()) {
	cl := &claim{pwd: local.Pwd, stun: rate.NewLimiter(claimSTUNRate, claimSTUNBurst), media: rate.NewLimiter(claimMediaRate, claimMediaBurst)}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.claims[local.Ufrag] = cl
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.claims, local.Ufrag)
		for _, addr := range cl.peers {
			if p := c.peers[addr]; p != nil && p.claim == cl {
				delete(c.peers, addr)
			}
		}
	}
}

// deliver queues a datagram that no ICE session of the edge owns, and reports whether it did. c may be nil.
func (c *SharedConn) deliver(data []byte, at ice.CandidatePair, now time.Time, stats *counters) bool {
	if c == nil || isBindingRequest(data) && !c.admit(data, at) {
		return false
	}
	c.mu.RLock()
	p := c.peers[at.Remote]
	c.mu.RUnlock()
	if p == nil || !p.claim.allow(data, now) {
		return false
	}
	d := sharedDatagram{append(newBuffer(), data...), at.Remote}
	select {
	case c.queue <- d:
		stats.received.Add(1)
		stats.receivedBytes.Add(uint64(len(data)))
		return true
	default:
		recycle(d.data)
		return false
	}
}

// admit reports whether a check is authentic and on its sender's pair. It makes the sender a peer.
func (c *SharedConn) admit(check []byte, at ice.CandidatePair) bool {
	c.mu.RLock()
	cl := c.claims[string(ice.LocalUfrag(check))]
	p := c.peers[at.Remote]
	c.mu.RUnlock()
	if cl == nil || !ice.Authentic(check, cl.pwd) {
		return false
	}
	if p != nil && p.claim == cl {
		return p.local == at.Local
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.claims[string(ice.LocalUfrag(check))] != cl || len(cl.peers) == maxClaimedAddresses {
		return false
	}
	c.next = (c.next + 1) % len(c.edge.shards)
	p = &sharedPeer{claim: cl, local: at.Local, egress: ICESession{shard: c.edge.shards[c.next]}}
	p.egress.route.Store(c.edge.sock.Route(at.Remote, at.Local))
	cl.peers = append(cl.peers, at.Remote)
	c.peers[at.Remote] = p
	return true
}

func isBindingRequest(data []byte) bool { return len(data) >= 20 && binary.BigEndian.Uint16(data) == 1 }

// ReadFromAddrPort is ReadFrom without an allocation.
func (c *SharedConn) ReadFromAddrPort(b []byte) (int, netip.AddrPort, error) {
	select {
	case d := <-c.queue:
		n := copy(b, d.data)
		recycle(d.data)
		return n, d.from, nil
	case <-c.closed:
		return 0, netip.AddrPort{}, net.ErrClosed
	}
}

// WriteToAddrPort is WriteTo without an allocation.
func (c *SharedConn) WriteToAddrPort(b []byte, to netip.AddrPort) (int, error) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	p := c.peers[netip.AddrPortFrom(to.Addr().Unmap(), to.Port())]
	if p == nil {
		return 0, ErrNoRoute
	}
	return len(b), p.egress.Send(b)
}

// ReadFrom implements [net.PacketConn].
func (c *SharedConn) ReadFrom(b []byte) (int, net.Addr, error) {
	n, from, err := c.ReadFromAddrPort(b)
	if err != nil {
		return 0, nil, err
	}
	return n, net.UDPAddrFromAddrPort(from), nil
}

// WriteTo implements [net.PacketConn].
func (c *SharedConn) WriteTo(b []byte, to net.Addr) (int, error) {
	udp, ok := to.(*net.UDPAddr)
	if !ok {
		return 0, fmt.Errorf("send to %T: not a UDP address", to)
	}
	return c.WriteToAddrPort(b, udp.AddrPort())
}

// Close ends reading and all claims. The port stays open.
func (c *SharedConn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	select {
	case <-c.closed:
	default:
		close(c.closed)
	}
	clear(c.claims)
	clear(c.peers)
	return nil
}

// LocalAddr returns the port with the unspecified address.
func (c *SharedConn) LocalAddr() net.Addr {
	return &net.UDPAddr{IP: net.IPv6unspecified, Port: int(c.edge.Addr().Port())}
}

// SetDeadline does nothing.
func (*SharedConn) SetDeadline(time.Time) error { return nil }

// SetReadDeadline does nothing.
func (*SharedConn) SetReadDeadline(time.Time) error { return nil }

// SetWriteDeadline does nothing.
func (*SharedConn) SetWriteDeadline(time.Time) error { return nil }
