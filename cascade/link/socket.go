package link

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"syscall"

	"golang.org/x/net/ipv4"
)

const (
	minQUICFirstByte = 0x40

	readBatchSize    = 8
	maxCoalescedSize = 1 << 16
	controlSize      = 128 // as quic-go's
)

// socket is the packet connection beneath quic-go. It diverts the datagrams that are not QUIC.
type socket interface {
	net.PacketConn
	// send sends a datagram that is not QUIC.
	send(datagram []byte, to netip.AddrPort) error
	// sendSegments sends several with one system call, and reports whether it has. control is from segmentControl.
	sendSegments(segments, control []byte, to netip.AddrPort) bool
	// newAlarm returns an alarm that follows the clock of the socket's network.
	newAlarm() alarm
}

// datagramHandler receives a datagram that is not QUIC, valid during the call.
type datagramHandler func(from netip.AddrPort, datagram []byte)

func newSocket(conn net.PacketConn, handle datagramHandler) socket {
	if udp, ok := conn.(*net.UDPConn); ok {
		s := &udpSocket{UDPConn: udp, direct: newDirectIO(udp), handle: handle, read: make([]ipv4.Message, readBatchSize)}
		s.gso.Store(enableOffload(udp))
		for i := range s.read {
			s.read[i] = ipv4.Message{Buffers: [][]byte{make([]byte, maxCoalescedSize)}, OOB: make([]byte, controlSize)}
		}
		return s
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

func (*genericSocket) sendSegments(_, _ []byte, _ netip.AddrPort) bool { return false }

func (*genericSocket) newAlarm() alarm { return newRuntimeAlarm() }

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
	direct *directIO
	handle datagramHandler
	gso    atomic.Bool

	// These belong to quic-go's reader.
	read   []ipv4.Message
	unread []ipv4.Message // the end of read
	offset int            // into the first of them
}

// ReadFrom returns the next QUIC packet, on systems where quic-go does not read batches.
func (s *udpSocket) ReadFrom(b []byte) (int, net.Addr, error) {
	return readQUIC(s.UDPConn, s.handle, b)
}

// ReadBatch returns the next QUIC packets. It reads into buffers of its own, because quic-go's are too small for coalesced datagrams.
func (s *udpSocket) ReadBatch(messages []ipv4.Message, _ int) (kept int, err error) {
	for kept == 0 || len(s.unread) > 0 && kept < len(messages) {
		if len(s.unread) == 0 {
			n, err := s.direct.readBatch(s.read)
			if err != nil || n == 0 {
				return 0, err
			}
			s.unread = s.read[:n]
		}
		m, data := s.nextDatagram()
		if len(data) == 0 || data[0] < minQUICFirstByte {
			s.handle(addrPort(m.Addr), data)
			continue
		}
		to := &messages[kept]
		to.N = copy(to.Buffers[0], data)
		to.NN = copy(to.OOB, m.OOB[:m.NN])
		to.Addr = m.Addr
		to.Flags = m.Flags
		kept++
	}
	return kept, nil
}

// nextDatagram takes one datagram from the unread messages.
func (s *udpSocket) nextDatagram() (*ipv4.Message, []byte) {
	m := &s.unread[0]
	data := m.Buffers[0][s.offset:m.N]
	if size := segmentSize(m.OOB[:m.NN]); size > 0 && size < len(data) {
		s.offset += size
		return m, data[:size]
	}
	s.unread = s.unread[1:]
	s.offset = 0
	return m, data
}

func (s *udpSocket) sendSegments(segments, control []byte, to netip.AddrPort) bool {
	if !s.gso.Load() {
		return false
	}
	if s.direct.trySend(segments, control, to) {
		return true
	}
	_, _, err := s.WriteMsgUDPAddrPort(segments, control, to)
	if errors.Is(err, syscall.EIO) { // the driver has no checksum offload
		s.gso.Store(false)
	}
	return err == nil
}

func (s *udpSocket) send(datagram []byte, to netip.AddrPort) error {
	if s.direct.trySend(datagram, nil, to) {
		return nil
	}
	_, err := s.WriteToUDPAddrPort(datagram, to)
	return err
}

// WriteMsgUDP sends a packet of quic-go.
func (s *udpSocket) WriteMsgUDP(packet, control []byte, to *net.UDPAddr) (n, controlLength int, err error) {
	if s.direct.trySend(packet, control, to.AddrPort()) {
		return len(packet), len(control), nil
	}
	return s.UDPConn.WriteMsgUDP(packet, control, to)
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
