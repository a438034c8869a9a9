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
	BatchSize   = 64 // messages per system call
	controlSize = 96
	// timerSlack lets one setting of the timer serve all waits for about the same deadline.
	timerSlack = 100 * time.Microsecond
)

// batchSocket is a UDP socket that reads batches with recvmmsg without allocating. Only one goroutine may read.
//
// It is not registered with the runtime's network poller, where every datagram received or sent would wake an idle
// thread, whether or not a goroutine waits for the socket. Instead it is the only socket in its own epoll set, which
// the runtime polls. It is armed when the reader goes to sleep, and disarmed while datagrams keep arriving before the
// reader is back. A timerfd is in the same set, because a runtime timer would wake a second thread on every tick.
type batchSocket struct {
	fd        int
	addr      netip.AddrPort
	v6        bool     // an IPv6 socket, which carries IPv4 as mapped addresses
	file      *os.File // the epoll set
	raw       syscall.RawConn
	epollFD   int
	armed     bool // the socket is armed for input; the timer always is
	timerFD   int
	timerSpec unix.ItimerSpec
	timerAt   time.Time
	deadline  time.Time // of the current Receive
	waited    bool      // in the current Receive
	backlog   bool      // the last Receive found datagrams without waiting
	// stopped tells a failed wait from one that Stop ended.
	stopped atomic.Bool

	// rtcp is nil where RTCP arrives with the media.
	media, rtcp *recvBuffers

	call func(fd uintptr) bool
	err  syscall.Errno
}

// kernelRoute is a destination and source address in the form that sendmmsg takes.
type kernelRoute struct {
	name       [unix.SizeofSockaddrInet6]byte
	nameLen    uint32
	control    [controlSize]byte
	controlLen int
	noGSO      atomic.Bool // GSO failed on this route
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
	s, err := newBatchSocket(fd, conn.LocalAddr().(*net.UDPAddr).AddrPort())
	if err != nil {
		return nil, err
	}
	s.rtcp = s.openRTCPSocket()
	return s, nil
}

// newBatchSocket takes ownership of fd.
func newBatchSocket(fd int, addr netip.AddrPort) (*batchSocket, error) {
	s := &batchSocket{fd: fd, epollFD: -1, timerFD: -1, addr: addr, media: newRecvBuffers(fd)}
	if err := s.open(); err != nil {
		s.Stop()
		_ = s.Close()
		return nil, err
	}
	return s, nil
}

// detach closes conn and returns a duplicate of its descriptor, which the runtime does not poll.
func detach(conn *net.UDPConn) (fd int, err error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return -1, fmt.Errorf("duplicate the socket descriptor: %w", err)
	}
	var failure error
	err = raw.Control(func(old uintptr) {
		fd, failure = unix.FcntlInt(old, unix.F_DUPFD_CLOEXEC, 0)
	})
	if err = errors.Join(err, failure, conn.Close()); err != nil {
		return -1, fmt.Errorf("duplicate the socket descriptor: %w", err)
	}
	return fd, nil
}

func (s *batchSocket) open() error {
	domain, err := unix.GetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_DOMAIN)
	if err != nil {
		return fmt.Errorf("get socket options: %w", err)
	}
	s.v6 = domain == unix.AF_INET6
	if err := s.setReceiveOptions(s.fd); err != nil {
		return err
	}
	// Best effort: the system's limit is enough, and more is better. The second call needs privileges.
	_ = unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_SNDBUF, socketBufferSize)
	_ = unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, socketBufferSize)
	if s.epollFD, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return fmt.Errorf("create an epoll set: %w", err)
	}
	if err := unix.EpollCtl(s.epollFD, unix.EPOLL_CTL_ADD, s.fd, &unix.EpollEvent{}); err != nil {
		return fmt.Errorf("add to the epoll set: %w", err)
	}
	if s.timerFD, err = unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_CLOEXEC|unix.TFD_NONBLOCK); err != nil {
		return fmt.Errorf("create a timerfd: %w", err)
	}
	if err := unix.EpollCtl(s.epollFD, unix.EPOLL_CTL_ADD, s.timerFD, &unix.EpollEvent{Events: unix.EPOLLIN}); err != nil {
		return fmt.Errorf("add to the epoll set: %w", err)
	}
	if err := unix.SetNonblock(s.epollFD, true); err != nil {
		return fmt.Errorf("create an epoll set: %w", err)
	}
	s.file = os.NewFile(uintptr(s.epollFD), "media")
	if s.raw, err = s.file.SyscallConn(); err != nil {
		return fmt.Errorf("create an epoll set: %w", err)
	}
	s.call = s.receiveCall
	return nil
}

// setReceiveOptions requests the destination address and arrival time of each datagram, and a large receive buffer.
func (s *batchSocket) setReceiveOptions(fd int) error {
	if err := enablePktinfo(fd, s.v6); err != nil {
		return fmt.Errorf("set socket options: %w", err)
	}
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1) // emulators lack it; see recvBuffers.Datagram
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, socketBufferSize)
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, socketBufferSize)
	return nil
}

// enablePktinfo requests the destination address of each datagram.
func enablePktinfo(fd int, v6 bool) error {
	if v6 {
		return unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO, 1)
	}
	return unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_PKTINFO, 1)
}

// Stop ends receiving. Senders keep working until Close.
func (s *batchSocket) Stop() {
	s.stopped.Store(true)
	if s.file != nil {
		_ = s.file.Close()
	} else if s.epollFD >= 0 {
		_ = unix.Close(s.epollFD)
	}
}

// Close frees the port. No goroutine may read or send afterwards.
func (s *batchSocket) Close() error {
	var errs []error
	if s.rtcp != nil {
		errs = append(errs, unix.Close(s.rtcp.fd))
	}
	if s.timerFD >= 0 {
		errs = append(errs, unix.Close(s.timerFD))
	}
	return errors.Join(append(errs, unix.Close(s.fd))...)
}

// Receive waits for datagrams for about the given time and returns how many arrived.
func (s *batchSocket) Receive(timeout time.Duration) (int, error) {
	s.deadline, s.waited = time.Now().Add(timeout), false
	if err := s.await(s.call); err != nil {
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

// await runs call whenever the epoll set has an event, until it returns true or is interrupted.
func (s *batchSocket) await(call func(uintptr) bool) error {
	err := s.raw.Read(call)
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	s.err = unix.EAGAIN
	return s.file.SetReadDeadline(time.Time{})
}

func (s *batchSocket) receiveCall(uintptr) bool {
	left := time.Until(s.deadline)
	s.err = unix.EAGAIN
	if s.armed || s.backlog || s.media.n == BatchSize || left <= 0 {
		s.err = s.media.receive()
	}
	if s.err == unix.EAGAIN && left > 0 {
		s.err = s.prepareWait(left)
		if s.err == unix.EAGAIN {
			s.waited = true
			return false
		}
	}
	backlog := s.err == 0 && !s.waited
	if s.armed && (backlog || s.backlog) {
		_ = s.arm(0) // a failure costs only wake-ups
	}
	s.backlog = backlog
	return true
}

// prepareWait makes the next datagram and the deadline cause an event. It returns EAGAIN, or 0 if it has read datagrams instead.
func (s *batchSocket) prepareWait(left time.Duration) syscall.Errno {
	if late := s.timerAt.Sub(s.deadline); late < 0 || late > 2*timerSlack {
		if err := s.setTimer(left + timerSlack); err != 0 {
			return err
		}
	}
	if s.armed {
		return unix.EAGAIN
	}
	if err := s.arm(unix.EPOLLIN); err != 0 {
		return err
	}
	return s.media.receive() // a datagram that arrived before the arming causes no event
}

// setTimer makes the timerfd expire after d.
func (s *batchSocket) setTimer(d time.Duration) syscall.Errno {
	s.timerAt = time.Now().Add(d)
	s.timerSpec.Value = unix.NsecToTimespec(int64(d))
	_, _, err := unix.RawSyscall6(unix.SYS_TIMERFD_SETTIME, uintptr(s.timerFD), 0, uintptr(unsafe.Pointer(&s.timerSpec)), 0, 0, 0)
	return err
}

// arm sets the socket events that the epoll set waits for; 0 disarms it.
func (s *batchSocket) arm(events uint32) syscall.Errno {
	err := s.control(unix.EPOLL_CTL_MOD, s.fd, events)
	s.armed = err == 0 && events != 0
	return err
}

// control is epoll_ctl(2).
func (s *batchSocket) control(op, fd int, events uint32) syscall.Errno {
	ev := unix.EpollEvent{Events: events}
	_, _, err := unix.RawSyscall6(unix.SYS_EPOLL_CTL, uintptr(s.epollFD), uintptr(op), uintptr(fd), uintptr(unsafe.Pointer(&ev)), 0, 0)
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

// putControl writes a control message header at the given offset and returns the space for its data.
func putControl(b []byte, at int, level, kind int32, size int) []byte {
	h := (*unix.Cmsghdr)(unsafe.Pointer(&b[at]))
	h.Level, h.Type = level, kind
	h.SetLen(unix.CmsgLen(size))
	return b[at+unix.CmsgLen(0) : at+unix.CmsgLen(size)]
}

// Route returns the route to a client from the given local address. With the zero address the kernel chooses the
// source.
func (s *batchSocket) Route(client netip.AddrPort, local netip.Addr) *Route {
	r := &Route{}
	if local.IsValid() && !local.IsUnspecified() {
		r.controlLen = putSourceAddr(r.control[:], local, s.v6)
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

// putSourceAddr writes the control message that sets a datagram's source address, and returns its length. An IPv6
// socket takes IPv4 as mapped addresses.
func putSourceAddr(b []byte, from netip.Addr, v6 bool) int {
	if v6 {
		ip := from.As16()
		copy(putControl(b, 0, unix.IPPROTO_IPV6, unix.IPV6_PKTINFO, unix.SizeofInet6Pktinfo), ip[:])
		return unix.CmsgSpace(unix.SizeofInet6Pktinfo)
	}
	ip := from.As4()
	copy(putControl(b, 0, unix.IPPROTO_IP, unix.IP_PKTINFO, unix.SizeofInet4Pktinfo)[4:], ip[:])
	return unix.CmsgSpace(unix.SizeofInet4Pktinfo)
}
