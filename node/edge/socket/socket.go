// Package socket provides UDP sockets for servers with many clients on multi-homed machines. A reply leaves from the
// address that the request was sent to (RFC 8489 6.3.1); otherwise the client would not accept it.
//
// [Socket] is for media. On Linux it receives in batches, and its [Sender] sends in batches, passing packets of equal
// size as one datagram that the kernel splits (GSO). Neither allocates. Several sockets can share a port
// (SO_REUSEPORT). A classic BPF program then picks the socket by a hash of the source address, and diverts RTCP to a
// second descriptor of that socket. On other systems and on a simulated network, a port has one socket, which handles
// one datagram at a time.
//
// [PacketConn] gives the same source address guarantee to libraries that need a net.PacketConn.
package socket

import (
	"net"
	"net/netip"
	"time"
)

const (
	// MaxDatagramSize is the size of the receive buffer for one datagram.
	MaxDatagramSize  = 2048
	socketBufferSize = 4 << 20
)

// Socket is a UDP socket for media. Only one goroutine may receive.
type Socket interface {
	// Addr returns the address that the socket is bound to.
	Addr() netip.AddrPort
	// Receive waits for datagrams for about the given time and returns how many Media holds.
	Receive(timeout time.Duration) (int, error)
	Media() RecvBatch
	// Wait returns when any datagram can be read, RTCP included, after the given time, or after Interrupt. It may return early, and does so
	// at once where a socket cannot wait without reading.
	Wait(timeout time.Duration)
	// Interrupt ends the current or next Wait, or else a Receive. Any goroutine may call it.
	Interrupt()
	// ReceiveRTCP reads without waiting and returns how many datagrams RTCP holds. It is always 0 where RTCP arrives
	// with the media.
	ReceiveRTCP() int
	RTCP() RecvBatch
	// Route returns the route to a client from the given local address. With the zero address the kernel chooses the
	// source.
	Route(client netip.AddrPort, local netip.Addr) *Route
	Sender() Sender
	// Sibling opens one more socket on the port of a socket from [Open]. It receives nothing before Steer. The error is
	// [errors.ErrUnsupported] where a port cannot be shared.
	Sibling() (Socket, error)
	// Steer sends the datagrams of the given clients to the port's sockets with the given numbers, which count from 0 in the order of
	// opening. That is exact for at least 480 clients. Any other address arrives at one of the same sockets, or at the first if there
	// are no clients.
	Steer(sockets map[netip.AddrPort]int) error
	// Drops returns how many datagrams the kernel has dropped, mostly for lack of buffer space.
	Drops() uint64
	// Stop ends receiving. Senders keep working until Close.
	Stop()
	Close() error
}

// RecvBatch holds the datagrams of the last receive.
type RecvBatch interface {
	// Datagram returns the i-th datagram and its arrival time. ok is false if it was truncated.
	Datagram(i int) (data []byte, from netip.AddrPort, to netip.Addr, at time.Time, ok bool)
}

// Sender sends datagrams for one goroutine at a time.
type Sender interface {
	// Push adds a datagram to the next Send. The data must not change until then.
	Push(to *Route, data []byte)
	// Full reports whether Send must be called before the next Push.
	Full() bool
	// Send sends the pushed datagrams and returns how many failed.
	Send() (failed int)
	// GSOEnabled reports whether packets of equal size leave as one datagram. DisableGSO turns that off.
	GSOEnabled() bool
	DisableGSO()
	Close()
}

// Route is a destination of one Socket and its siblings.
type Route struct {
	kernelRoute
	to net.Addr // for a basicSocket
}

// Open takes ownership of conn.
func Open(conn net.PacketConn) (Socket, error) {
	if udp, ok := conn.(*net.UDPConn); ok {
		return openUDP(udp)
	}
	return openBasic(conn)
}
