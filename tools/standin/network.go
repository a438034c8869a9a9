package standin

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
)

// Stand-ins have an IP address of their own, which tells their traffic from the node's.
const (
	host    = "127.0.1.1"
	anyPort = host + ":0"
)

const udpOverhead = 28 // with IPv4

// Traffic counts one direction.
type Traffic struct {
	Bytes     atomic.Int64 // of datagrams with their IP and UDP headers, and of TCP's payload
	Datagrams atomic.Int64
}

func (t *Traffic) addDatagram(size int) {
	t.Bytes.Add(int64(size + udpOverhead))
	t.Datagrams.Add(1)
}

func isNode(addr net.Addr) bool { return !strings.HasPrefix(addr.String(), host+":") }

// network is the [member.Network] of one stand-in. It delays its datagrams to the node by a whole RTT.
type network struct {
	cluster  *Cluster
	region   int
	vanished atomic.Bool
}

func (n *network) ListenPacket(kind, address string) (net.PacketConn, error) {
	conn, err := member.Sockets{}.ListenPacket(kind, address)
	return packetConn{conn, n}, err
}

func (n *network) Listen(kind, address string) (net.Listener, error) {
	l, err := member.Sockets{}.Listen(kind, address)
	return listener{l, n}, err
}

func (n *network) DialContext(ctx context.Context, kind, address string) (net.Conn, error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(host)}}
	conn, err := dialer.DialContext(ctx, kind, address)
	return streamConn{conn, n}, err
}

type packetConn struct {
	net.PacketConn
	network *network
}

func (c packetConn) ReadFrom(b []byte) (int, net.Addr, error) {
	size, from, err := c.PacketConn.ReadFrom(b)
	if err == nil && isNode(from) {
		c.network.cluster.Out.addDatagram(size)
	}
	return size, from, err
}

func (c packetConn) WriteTo(b []byte, to net.Addr) (int, error) {
	n := c.network
	if n.vanished.Load() {
		return len(b), nil
	}
	if !isNode(to) {
		return c.PacketConn.WriteTo(b, to)
	}
	n.cluster.In.addDatagram(len(b))
	datagram := slices.Clone(b)
	time.AfterFunc(n.cluster.rtt(0, n.region), func() {
		_, _ = c.PacketConn.WriteTo(datagram, to) // the socket may have closed
	})
	return len(b), nil
}

type listener struct {
	net.Listener
	network *network
}

func (l listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return streamConn{conn, l.network}, err
}

type streamConn struct {
	net.Conn
	network *network
}

func (c streamConn) Read(b []byte) (int, error) {
	size, err := c.Conn.Read(b)
	if isNode(c.RemoteAddr()) {
		c.network.cluster.Out.Bytes.Add(int64(size))
	}
	return size, err
}

func (c streamConn) Write(b []byte) (int, error) {
	if c.network.vanished.Load() {
		return len(b), nil
	}
	if isNode(c.RemoteAddr()) {
		c.network.cluster.In.Bytes.Add(int64(len(b)))
	}
	return c.Conn.Write(b)
}
