package socket

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"time"
)

// basicConn is what a *net.UDPConn and a simulated socket have in common.
type basicConn interface {
	net.PacketConn
	ReadFromUDPAddrPort(b []byte) (int, netip.AddrPort, error)
}

// basicSocket reads and writes one datagram at a time. The kernel chooses the source address of replies.
type basicSocket struct {
	conn    basicConn
	addr    netip.AddrPort
	stopped atomic.Bool

	buffer [MaxDatagramSize]byte
	n      int
	from   netip.AddrPort
}

func openBasic(conn net.PacketConn) (Socket, error) {
	basic, ok := conn.(basicConn)
	local, udp := conn.LocalAddr().(*net.UDPAddr)
	if !ok || !udp {
		return nil, errors.Join(fmt.Errorf("%T is not a UDP socket", conn), conn.Close())
	}
	return &basicSocket{conn: basic, addr: local.AddrPort()}, nil
}

func (s *basicSocket) Addr() netip.AddrPort { return s.addr }

func (s *basicSocket) Stop() {
	s.stopped.Store(true)
	_ = s.conn.SetReadDeadline(time.Unix(1, 0))
}

func (s *basicSocket) Close() error { return s.conn.Close() }

func (s *basicSocket) Receive(timeout time.Duration) (n int, err error) {
	_ = s.conn.SetReadDeadline(time.Now().Add(max(timeout, time.Microsecond))) // if the socket is closed, the read reports it
	if s.stopped.Load() {
		return 0, net.ErrClosed
	}
	s.n, s.from, err = s.conn.ReadFromUDPAddrPort(s.buffer[:])
	switch {
	case err == nil:
		return 1, nil
	case errors.Is(err, os.ErrDeadlineExceeded):
		return 0, nil
	}
	return 0, fmt.Errorf("receive media: %w", err)
}

func (s *basicSocket) Media() RecvBatch { return s }

func (s *basicSocket) Wait(time.Duration) {}

func (s *basicSocket) Interrupt() {}

func (s *basicSocket) ReceiveRTCP() int { return 0 }

func (s *basicSocket) RTCP() RecvBatch { return nil }

func (s *basicSocket) Datagram(int) ([]byte, netip.AddrPort, netip.Addr, time.Time, bool) {
	from := netip.AddrPortFrom(s.from.Addr().Unmap(), s.from.Port())
	return s.buffer[:s.n:s.n], from, netip.Addr{}, time.Now(), s.n < MaxDatagramSize
}

func (s *basicSocket) Route(client netip.AddrPort, _ netip.Addr) *Route {
	return &Route{to: net.UDPAddrFromAddrPort(client)}
}

func (s *basicSocket) Sender() Sender { return &basicSender{conn: s.conn} }

func (s *basicSocket) Sibling() (Socket, error) { return nil, errors.ErrUnsupported }

func (s *basicSocket) Steer(map[netip.AddrPort]int) error { return errors.ErrUnsupported }

func (s *basicSocket) Drops() uint64 { return 0 }

type basicSender struct {
	conn   net.PacketConn
	failed int
}

func (t *basicSender) Push(to *Route, data []byte) {
	if _, err := t.conn.WriteTo(data, to.to); err != nil {
		t.failed++
	}
}

func (t *basicSender) Send() int {
	failed := t.failed
	t.failed = 0
	return failed
}

func (t *basicSender) Full() bool       { return false }
func (t *basicSender) GSOEnabled() bool { return false }
func (t *basicSender) DisableGSO()      {}
func (t *basicSender) Close()           {}
