package link

import (
	"encoding/binary"
	"net"
	"net/netip"
	"os"
	"strconv"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"
)

// directIO makes system calls that never block without telling the scheduler. Each call through package net wakes the runtime's monitor
// thread, which then polls for a millisecond: a quarter of the CPU time of a node whose links are not busy.
type directIO struct {
	raw   syscall.RawConn
	isV6  bool
	sends sync.Pool

	// These belong to the reader.
	headers  [readBatchSize]mmsghdr
	vectors  [readBatchSize]unix.Iovec
	names    [readBatchSize]sockaddr
	addrs    map[sockaddr]*net.UDPAddr
	received int
	errno    syscall.Errno
	receive  func(fd uintptr) bool
}

type mmsghdr struct {
	unix.Msghdr
	length uint32
}

type sockaddr [unix.SizeofSockaddrInet6]byte

// sendCall holds the arguments of one sendmsg.
type sendCall struct {
	header unix.Msghdr
	vector unix.Iovec
	name   sockaddr
	errno  syscall.Errno
	run    func(fd uintptr)
}

func newDirectIO(conn *net.UDPConn) *directIO {
	raw, _ := conn.SyscallConn() // it fails only for the zero value
	d := &directIO{raw: raw, addrs: make(map[sockaddr]*net.UDPAddr)}
	_ = raw.Control(func(fd uintptr) { // a closed socket fails its first read
		domain, _ := unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_DOMAIN)
		d.isV6 = domain == unix.AF_INET6
	})
	d.receive = func(fd uintptr) bool {
		n, _, errno := unix.RawSyscall6(unix.SYS_RECVMMSG, fd, uintptr(unsafe.Pointer(&d.headers)), readBatchSize, unix.MSG_DONTWAIT, 0, 0)
		d.received = int(n)
		d.errno = errno
		return errno != unix.EAGAIN
	}
	d.sends.New = func() any {
		c := new(sendCall)
		c.run = func(fd uintptr) {
			_, _, c.errno = unix.RawSyscall(unix.SYS_SENDMSG, fd, uintptr(unsafe.Pointer(&c.header)), unix.MSG_DONTWAIT)
		}
		return c
	}
	return d
}

// readBatch waits for datagrams and reads them into readBatchSize messages.
func (d *directIO) readBatch(messages []ipv4.Message) (int, error) {
	for i := range d.headers {
		h, m := &d.headers[i], &messages[i]
		d.vectors[i].Base = &m.Buffers[0][0]
		d.vectors[i].SetLen(len(m.Buffers[0]))
		d.names[i] = sockaddr{}
		h.Msghdr = unix.Msghdr{Name: &d.names[i][0], Namelen: unix.SizeofSockaddrInet6, Iov: &d.vectors[i], Iovlen: 1, Control: &m.OOB[0]}
		h.SetControllen(len(m.OOB))
	}
	if err := d.raw.Read(d.receive); err != nil {
		return 0, err
	}
	if d.errno != 0 {
		return 0, &net.OpError{Op: "read", Net: "udp", Err: os.NewSyscallError("recvmmsg", d.errno)}
	}
	for i := range d.received {
		h, m := &d.headers[i], &messages[i]
		m.N = int(h.length)
		m.NN = int(h.Controllen)
		m.Flags = int(h.Flags)
		m.Addr = d.addr(&d.names[i])
	}
	return d.received, nil
}

// addr allocates only for a new source.
func (d *directIO) addr(name *sockaddr) *net.UDPAddr {
	addr := d.addrs[*name]
	if addr == nil {
		if len(d.addrs) == 2*maxPeers {
			clear(d.addrs)
		}
		addr = name.udpAddr()
		d.addrs[*name] = addr
	}
	return addr
}

func (a *sockaddr) udpAddr() *net.UDPAddr {
	addr := &net.UDPAddr{Port: int(binary.BigEndian.Uint16(a[2:]))}
	if binary.NativeEndian.Uint16(a[:]) == unix.AF_INET {
		addr.IP = append(addr.IP, a[4:8]...)
		return addr
	}
	addr.IP = append(addr.IP, a[8:24]...)
	if scope := binary.NativeEndian.Uint32(a[24:]); scope != 0 {
		addr.Zone = strconv.Itoa(int(scope))
	}
	return addr
}

// trySend reports whether it has sent a datagram. Otherwise package net does, which can wait and which words the errors.
func (d *directIO) trySend(datagram, control []byte, to netip.AddrPort) bool {
	ip := to.Addr().Unmap()
	if len(datagram) == 0 || !ip.IsValid() || ip.Zone() != "" || !d.isV6 && !ip.Is4() {
		return false
	}
	c := d.sends.Get().(*sendCall)
	defer d.sends.Put(c)
	c.name = sockaddr{}
	c.vector = unix.Iovec{Base: &datagram[0]}
	c.vector.SetLen(len(datagram))
	c.header = unix.Msghdr{Name: &c.name[0], Namelen: unix.SizeofSockaddrInet6, Iov: &c.vector, Iovlen: 1, Control: unsafe.SliceData(control)}
	c.header.SetControllen(len(control))
	binary.BigEndian.PutUint16(c.name[2:], to.Port())
	if bytes := ip.As16(); d.isV6 {
		binary.NativeEndian.PutUint16(c.name[:], unix.AF_INET6)
		copy(c.name[8:], bytes[:])
	} else {
		binary.NativeEndian.PutUint16(c.name[:], unix.AF_INET)
		copy(c.name[4:], bytes[12:])
	}
	return d.raw.Control(c.run) == nil && c.errno == 0
}
