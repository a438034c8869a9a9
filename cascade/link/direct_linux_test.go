package link

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"testing"
	"time"

	"golang.org/x/net/ipv4"
)

func TestDirectIO(t *testing.T) {
	for _, c := range []struct{ network, listen, to string }{
		{"udp4", "127.0.0.1:0", "127.0.0.1"}, {"udp4", "127.0.0.1:0", "::ffff:127.0.0.1"}, {"udp", ":0", "127.0.0.1"}, {"udp6", "[::1]:0", "::1"},
	} {
		t.Run(c.network+" to "+c.to, func(t *testing.T) {
			conn, err := net.ListenPacket(c.network, c.listen)
			if err != nil {
				t.Skip("the machine lacks this address family:", err)
			}
			s := newSocket(conn, nil).(*udpSocket)
			to := netip.AddrPortFrom(netip.MustParseAddr(c.to), addrPort(conn.LocalAddr()).Port())
			messages, packet := []ipv4.Message{{Buffers: [][]byte{make([]byte, 8)}}}, []byte("QUIC")
			_ = s.SetReadDeadline(time.Now().Add(20 * time.Second))
			if !s.direct.trySend(packet, nil, to) {
				t.Fatal("nothing was sent")
			}
			n, err := s.ReadBatch(messages, 0)
			m := messages[0]
			if from := addrPort(m.Addr); n != 1 || string(m.Buffers[0][:m.N]) != "QUIC" || from.Port() != to.Port() || from.Addr().Unmap() != to.Addr().Unmap() {
				t.Errorf("%d messages, %v: %q from %v", n, err, m.Buffers[0][:m.N], m.Addr)
			}
			if err := s.send(make([]byte, 1<<16), to); err == nil {
				t.Error("an oversized datagram was sent")
			}
			_ = s.SetReadDeadline(time.Now())
			if _, err := s.ReadBatch(messages, 0); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("after the deadline: %v", err)
			}
			_ = s.Close()
			if err := s.send(packet, to); !errors.Is(err, net.ErrClosed) {
				t.Errorf("after Close: %v", err)
			}
		})
	}
}
