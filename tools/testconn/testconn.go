// Package testconn opens real sockets that are closed when the test ends. An error ends the test.
package testconn

import (
	"io"
	"net"
	"testing"
)

// Listen listens on a TCP port of 127.0.0.1.
func Listen(t testing.TB) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	return own(t, l, err)
}

// ListenUDP binds a UDP port of 127.0.0.1.
func ListenUDP(t testing.TB) *net.UDPConn {
	t.Helper()
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	return own(t, conn, err)
}

// Dial is [net.Dial].
func Dial(t testing.TB, network, address string) net.Conn {
	t.Helper()
	conn, err := net.Dial(network, address)
	return own(t, conn, err)
}

// DialUDP is [net.DialUDP] from any local address.
func DialUDP(t testing.TB, network string, to *net.UDPAddr) *net.UDPConn {
	t.Helper()
	conn, err := net.DialUDP(network, nil, to)
	return own(t, conn, err)
}

func own[C io.Closer](t testing.TB, socket C, err error) C {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = socket.Close() })
	return socket
}
