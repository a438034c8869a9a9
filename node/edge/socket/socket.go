// Package socket is UDP for servers that many clients talk to, at machines with several addresses: an answer leaves from the address that
// was asked (RFC 8489 6.3.1), else the client does not take it for one.
//
// [Socket] is for media. On Linux it receives batches, and its [Sender] sends them, several packets of one size as one datagram that the
// system cuts up. Neither allocates. On other systems and on a simulated network, both take one datagram at a time.
//
// [PacketConn] is the same promise for libraries that want a net.PacketConn.
package socket

import (
	"net"
	"net/netip"
	"time"
)

const (
	// MaxDatagramSize is the size of the receive buffer for one datagram.
	MaxDatagramSize = 2048
	socketBuffer    = 4 << 20
)

// Socket is a UDP socket for media. One goroutine receives.
type Socket interface {
	// Addr returns the address that the socket is bound to.
	Addr() netip.AddrPort
	// Receive waits for datagrams, for about as long as is given, and returns how many Media holds.
	Receive(within time.Duration) (int, error)
	Media() RecvBatch
	// ReceiveRTCP returns how many datagrams RTCP holds, without waiting. It is always 0 where RTCP comes with the media.
	ReceiveRTCP() int
	RTCP() RecvBatch
	// Route returns the route to a client, from the address that it asked; the zero value: from the one that the system prefers.
	Route(client netip.AddrPort, asked netip.Addr) *Route
	Sender() Sender
	// Stop ends receiving. Senders go on until Close.
	Stop()
	Close() error
}

// RecvBatch holds the datagrams of the last receive.
type RecvBatch interface {
	// Datagram returns the i-th datagram and its time of arrival. It is not ok when it was truncated.
	Datagram(i int) (data []byte, from netip.AddrPort, to netip.Addr, at time.Time, ok bool)
}

// Sender sends datagrams for one goroutine at a time.
type Sender interface {
	// Push adds a datagram to the next Send. The data must not change until then.
	Push(to *Route, data []byte)
	// Full reports whether Send has to come before the next Push.
	Full() bool
	// Send returns how many datagrams could not be sent.
	Send() (failed int)
	// GSOEnabled reports whether packets of equal size leave as one datagram (GSO). Apart turns that off.
	GSOEnabled() bool
	DisableGSO()
	Close()
}

// Route is a destination of one Socket.
type Route struct {
	kernelRoute
	to net.Addr // for a basicSocket
}

// Open takes conn over.
func Open(conn net.PacketConn) (Socket, error) {
	if udp, ok := conn.(*net.UDPConn); ok {
		return openUDP(udp)
	}
	return openBasic(conn)
}
