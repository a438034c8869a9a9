package link

import (
	"net"
	"net/netip"
	"slices"

	"golang.org/x/net/ipv4"
)

const minQUICFirstByte = 0x40

// socket is the packet connection beneath quic-go. It diverts the datagrams that are not QUIC.
type socket interface {
	net.PacketConn
	// send sends a datagram that is not QUIC.
	send(datagram []byte, to netip.AddrPort) error
}

// datagramHandler receives a datagram that is not QUIC, valid during the call.
type datagramHandler func(from netip.AddrPort, datagram []byte)

func newSocket(conn net.PacketConn, handle datagramHandler) socket {
	if udp, ok := conn.(*net.UDPConn); ok {
		return &udpSocket{UDPConn: udp, batch: ipv4.NewPacketConn(udp), handle: handle}
	}
	return &genericSocket{PacketConn: conn, handle: handle}
}

// genericSocket wraps any packet connection.
type genericSocket struct {
	net.PacketConn
	handle datagramHandler
}

// ReadFrom returns the next QUIC packet.
func (s *genericSocket) ReadFrom(b []byte) (int, net.Addr, error) {
	return readQUIC(s.PacketConn, s.handle, b)
}

func readQUIC(conn net.PacketConn, handle datagramHandler, b []byte) (int, net.Addr, error) {
	for {
		n, from, err := conn.ReadFrom(b)
		if err != nil || n > 0 && b[0] >= minQUICFirstByte {
			return n, from, err
		}
		handle(addrPort(from), b[:n])
	}
}

func (s *genericSocket) send(datagram []byte, to netip.AddrPort) error {
	_, err := s.WriteTo(datagram, net.UDPAddrFromAddrPort(to))
	return err
}

// SetReadBuffer sets the receive buffer size if the connection has one.
func (s *genericSocket) SetReadBuffer(bytes int) error {
	if c, ok := s.PacketConn.(interface{ SetReadBuffer(bytes int) error }); ok {
		return c.SetReadBuffer(bytes)
	}
	return nil
}

// SetWriteBuffer sets the send buffer size if the connection has one.
func (s *genericSocket) SetWriteBuffer(bytes int) error {
	if c, ok := s.PacketConn.(interface{ SetWriteBuffer(bytes int) error }); ok {
		return c.SetWriteBuffer(bytes)
	}
	return nil
}

// udpSocket wraps a [net.UDPConn]. quic-go still detects all its capabilities, but uses this ReadBatch.
type udpSocket struct {
	*net.UDPConn
	batch  *ipv4.PacketConn
	handle datagramHandler
}

// ReadFrom returns the next QUIC packet, on systems where quic-go does not read batches.
func (s *udpSocket) ReadFrom(b []byte) (int, net.Addr, error) {
	return readQUIC(s.UDPConn, s.handle, b)
}

// ReadBatch returns the next QUIC packets. quic-go identifies buffers by their index, so packets after a heartbeat are copied forward
// instead of being swapped.
func (s *udpSocket) ReadBatch(messages []ipv4.Message, flags int) (int, error) {
	for {
		n, err := s.batch.ReadBatch(messages, flags)
		if err != nil || n == 0 {
			return n, err
		}
		kept := 0
		for i := range messages[:n] {
			m := &messages[i]
			if data := m.Buffers[0][:m.N]; m.N == 0 || data[0] < minQUICFirstByte {
				s.handle(addrPort(m.Addr), data)
				continue
			}
			if kept < i {
				to := &messages[kept]
				to.N = copy(to.Buffers[0], m.Buffers[0][:m.N])
				to.NN = copy(to.OOB, m.OOB[:m.NN])
				to.Addr, to.Flags = m.Addr, m.Flags
			}
			kept++
		}
		if kept > 0 {
			return kept, nil
		}
	}
}

func (s *udpSocket) send(datagram []byte, to netip.AddrPort) error {
	_, err := s.WriteToUDPAddrPort(datagram, to)
	return err
}

func addrPort(a net.Addr) netip.AddrPort {
	if udp, ok := a.(*net.UDPAddr); ok {
		return udp.AddrPort()
	}
	return netip.AddrPort{}
}

func udpAddr(a netip.AddrPort) net.Addr {
	if !a.IsValid() {
		return nil
	}
	return net.UDPAddrFromAddrPort(a)
}

// unmapped returns up to limit addresses, normalised like the source addresses of received datagrams.
func unmapped(all []netip.AddrPort, limit int) []netip.AddrPort {
	out := make([]netip.AddrPort, 0, min(len(all), limit))
	for _, a := range all {
		a = netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
		if a.Addr().IsValid() && a.Port() != 0 && len(out) < limit && !slices.Contains(out, a) {
			out = append(out, a)
		}
	}
	return out
}
