package socket

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	BatchSize   = 64 // messages in one system call
	controlSize = 96
)

// batchSocket is a UDP socket that reads batches (recvmmsg) without allocating. Reading belongs to one goroutine.
//
// It is not among what the runtime polls. There, every datagram that comes and every one that leaves would wake a thread
// that waits for something to do, whether or not anybody waits for the socket. So it stands alone in a poll set of its own,
// which the runtime polls, and is armed for one event when the reader goes to sleep. A timer is in the same set: one of the
// runtime's would wake a second thread with every tick.
type batchSocket struct {
	fd    int
	addr  netip.AddrPort
	v6    bool     // the socket speaks IPv6, and IPv4 as mapped addresses
	file  *os.File // the poll set
	raw   syscall.RawConn
	polls int
	armed bool // for what comes; the timer always is
	timer int
	alarm unix.ItimerSpec
	until time.Time // when receive ends
	// stopped says why waiting failed.
	stopped atomic.Bool

	// rtcp is nil where RTCP comes with the media.
	media, rtcp *batchInlet

	call func(fd uintptr) bool
	err  syscall.Errno
}

// kernelRoute is a destination and the source address, as sendmmsg takes them.
type kernelRoute struct {
	name       [unix.SizeofSockaddrInet6]byte
	nameLen    uint32
	control    [controlSize]byte
	controlLen int
	whole      atomic.Bool // datagrams for it are not to be cut up on the way
}

func openUDP(conn *net.UDPConn) (Socket, error) {
	s, err := openBatch(conn)
	if err != nil {
		return nil, err
	}
	return s, nil
}

func openBatch(conn *net.UDPConn) (*batchSocket, error) {
	fd, err := detach(conn)
	if err != nil {
		return nil, err
	}
	s := &batchSocket{fd: fd, polls: -1, timer: -1, addr: conn.LocalAddr().(*net.UDPAddr).AddrPort(), media: newInlet(fd)}
	if err := s.open(); err != nil {
		s.Stop()
		_ = s.Close()
		return nil, err
	}
	return s, nil
}

// detach returns the descriptor of conn, which is closed: the runtime polls it no more.
func detach(conn *net.UDPConn) (fd int, err error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return -1, fmt.Errorf("get at the socket: %w", err)
	}
	var failure error
	err = raw.Control(func(old uintptr) {
		fd, failure = unix.FcntlInt(old, unix.F_DUPFD_CLOEXEC, 0)
	})
	if err = errors.Join(err, failure, conn.Close()); err != nil {
		return -1, fmt.Errorf("get at the socket: %w", err)
	}
	return fd, nil
}

func (s *batchSocket) open() error {
	domain, err := unix.GetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_DOMAIN)
	if err != nil {
		return fmt.Errorf("get socket options: %w", err)
	}
	s.v6 = domain == unix.AF_INET6
	if err := s.prepare(s.fd); err != nil {
		return err
	}
	// What the system allows is enough; more is better. The second needs privilege.
	_ = unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_SNDBUF, socketBuffer)
	_ = unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, socketBuffer)
	if s.polls, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return fmt.Errorf("make a poll set: %w", err)
	}
	if err := unix.EpollCtl(s.polls, unix.EPOLL_CTL_ADD, s.fd, &unix.EpollEvent{}); err != nil {
		return fmt.Errorf("fill the poll set: %w", err)
	}
	if s.timer, err = unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK); err != nil {
		return fmt.Errorf("make a timer: %w", err)
	}
	if err := unix.EpollCtl(s.polls, unix.EPOLL_CTL_ADD, s.timer, &unix.EpollEvent{Events: unix.EPOLLIN}); err != nil {
		return fmt.Errorf("fill the poll set: %w", err)
	}
	if err := unix.SetNonblock(s.polls, true); err != nil {
		return fmt.Errorf("make a poll set: %w", err)
	}
	s.file = os.NewFile(uintptr(s.polls), "media")
	if s.raw, err = s.file.SyscallConn(); err != nil {
		return fmt.Errorf("make a poll set: %w", err)
	}
	s.call = s.receiveCall
	s.rtcp = s.besides()
	return nil
}

// prepare has the system say of each datagram of a socket where it was sent to, and when it came.
func (s *batchSocket) prepare(fd int) error {
	if err := reveal(fd, s.v6); err != nil {
		return fmt.Errorf("set socket options: %w", err)
	}
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1) // emulated systems can't; see batchInlet.Datagram
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, socketBuffer)
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, socketBuffer)
	return nil
}

// reveal has the system say of each datagram of a socket where it was sent to.
func reveal(fd int, v6 bool) error {
	if v6 {
		return unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO, 1)
	}
	return unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_PKTINFO, 1)
}

// Stop ends reading. Senders go on until close.
func (s *batchSocket) Stop() {
	s.stopped.Store(true)
	if s.file != nil {
		_ = s.file.Close()
	} else if s.polls >= 0 {
		_ = unix.Close(s.polls)
	}
}

// Close frees the port. Nobody may read or send any more.
func (s *batchSocket) Close() error {
	var errs []error
	if s.rtcp != nil {
		errs = append(errs, unix.Close(s.rtcp.fd))
	}
	if s.timer >= 0 {
		errs = append(errs, unix.Close(s.timer))
	}
	return errors.Join(append(errs, unix.Close(s.fd))...)
}

// Receive waits for datagrams, for about as long as is given, and returns how many came.
func (s *batchSocket) Receive(within time.Duration) (int, error) {
	s.until = time.Now().Add(within)
	if err := s.raw.Read(s.call); err != nil {
		if s.stopped.Load() {
			return 0, net.ErrClosed
		}
		return 0, fmt.Errorf("wait for media: %w", err)
	}
	switch s.err {
	case 0:
		return s.media.n, nil
	case unix.EAGAIN:
		return 0, nil
	}
	return 0, fmt.Errorf("receive media: %w", s.err)
}

func (s *batchSocket) receiveCall(uintptr) bool {
	s.err = unix.EAGAIN
	if s.armed || s.media.n == BatchSize {
		s.err = s.media.receive()
	}
	if s.err == unix.EAGAIN {
		left := time.Until(s.until)
		switch {
		case s.armed && left > 0:
			return false // woken for nothing
		case !s.armed && left > 0:
			// Whoever is armed must look again: what came before wakes nobody.
			if s.err = s.set(left); s.err == 0 {
				s.err = s.arm(unix.EPOLLIN)
			}
			if s.err == 0 {
				s.err = s.media.receive()
			}
			if s.err == unix.EAGAIN {
				return false
			}
		case !s.armed:
			s.err = s.media.receive()
		}
	}
	if s.armed {
		_ = s.arm(0) // else it wakes the reader once in vain
	}
	return true
}

// set sets the timer.
func (s *batchSocket) set(d time.Duration) syscall.Errno {
	s.alarm.Value = unix.NsecToTimespec(int64(d))
	_, _, err := unix.RawSyscall6(unix.SYS_TIMERFD_SETTIME, uintptr(s.timer), 0, uintptr(unsafe.Pointer(&s.alarm)), 0, 0, 0)
	return err
}

// arm has the poll set wait for events, or for nothing.
func (s *batchSocket) arm(events uint32) syscall.Errno {
	ev := unix.EpollEvent{Events: events}
	_, _, err := unix.RawSyscall6(unix.SYS_EPOLL_CTL, uintptr(s.polls), unix.EPOLL_CTL_MOD, uintptr(s.fd), uintptr(unsafe.Pointer(&ev)), 0, 0)
	s.armed = err == 0 && events != 0
	return err
}

func (s *batchSocket) Addr() netip.AddrPort { return s.addr }

func (s *batchSocket) Media() RecvBatch { return s.media }

func (s *batchSocket) RTCP() RecvBatch { return s.rtcp }

func (s *batchSocket) ReceiveRTCP() int {
	if s.rtcp == nil || s.rtcp.receive() != 0 {
		return 0
	}
	return s.rtcp.n
}

// control appends one control message header and returns where its data goes.
func control(b []byte, at int, level, kind int32, size int) []byte {
	h := (*unix.Cmsghdr)(unsafe.Pointer(&b[at]))
	h.Level, h.Type = level, kind
	h.SetLen(unix.CmsgLen(size))
	return b[at+unix.CmsgLen(0) : at+unix.CmsgLen(size)]
}

// Route returns the route to a client, from the address that it asked; the zero value: from the one that the system prefers.
func (s *batchSocket) Route(client netip.AddrPort, asked netip.Addr) *Route {
	r := &Route{}
	if asked.IsValid() && !asked.IsUnspecified() {
		r.controlLen = leave(r.control[:], asked, s.v6)
	}
	binary.BigEndian.PutUint16(r.name[2:], client.Port())
	if s.v6 {
		binary.NativeEndian.PutUint16(r.name[:], unix.AF_INET6)
		ip := client.Addr().As16()
		copy(r.name[8:], ip[:])
		r.nameLen = unix.SizeofSockaddrInet6
		return r
	}
	binary.NativeEndian.PutUint16(r.name[:], unix.AF_INET)
	ip := client.Addr().As4()
	copy(r.name[4:], ip[:])
	r.nameLen = unix.SizeofSockaddrInet4
	return r
}

// leave writes the control message that has a datagram leave from an address, and returns its length. A socket of IPv6 takes IPv4 as mapped
// addresses.
func leave(b []byte, from netip.Addr, v6 bool) int {
	if v6 {
		ip := from.As16()
		copy(control(b, 0, unix.IPPROTO_IPV6, unix.IPV6_PKTINFO, unix.SizeofInet6Pktinfo), ip[:])
		return unix.CmsgSpace(unix.SizeofInet6Pktinfo)
	}
	ip := from.As4()
	copy(control(b, 0, unix.IPPROTO_IP, unix.IP_PKTINFO, unix.SizeofInet4Pktinfo)[4:], ip[:])
	return unix.CmsgSpace(unix.SizeofInet4Pktinfo)
}
