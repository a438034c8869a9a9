package socket

import (
	"encoding/binary"
	"net/netip"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// recvBuffers holds the datagrams of one recvmmsg call. It is owned by the reading goroutine.
type recvBuffers struct {
	fd       int
	n        int // datagrams received
	messages [BatchSize]message
	names    [BatchSize][unix.SizeofSockaddrInet6]byte
	controls [BatchSize][controlSize]byte
	vectors  [BatchSize]unix.Iovec
	buffers  [BatchSize][MaxDatagramSize]byte
}

// message is struct mmsghdr of recvmmsg(2).
type message struct {
	header unix.Msghdr
	len    uint32
}

// resetLengths undoes what the kernel changes in a message that it fills.
func (m *message) resetLengths() {
	m.header.Namelen = unix.SizeofSockaddrInet6
	m.header.SetControllen(controlSize)
}

func newRecvBuffers(fd int) *recvBuffers {
	in := &recvBuffers{fd: fd}
	for i := range in.messages {
		v := &in.vectors[i]
		v.Base = &in.buffers[i][0]
		v.SetLen(MaxDatagramSize)
		h := &in.messages[i].header
		h.Name = &in.names[i][0]
		h.Iov = v
		h.SetIovlen(1)
		h.Control = &in.controls[i][0]
		in.messages[i].resetLengths()
	}
	return in
}

// receive reads the waiting datagrams. It returns EAGAIN if there are none.
func (in *recvBuffers) receive() syscall.Errno {
	for i := range in.n {
		in.messages[i].resetLengths()
	}
	in.n = 0
	for {
		// The call does not block, so it bypasses the scheduler, which would wake sysmon every time.
		n, _, err := unix.RawSyscall6(unix.SYS_RECVMMSG, uintptr(in.fd), uintptr(unsafe.Pointer(&in.messages[0])), BatchSize,
			unix.MSG_DONTWAIT, 0, 0)
		if err == unix.EINTR {
			continue
		}
		if err == 0 {
			in.n = int(n)
		}
		return err
	}
}

// Datagram returns the i-th datagram, valid until the next receive, and its kernel timestamp. ok is false if it was
// truncated.
func (in *recvBuffers) Datagram(i int) (data []byte, from netip.AddrPort, to netip.Addr, at time.Time, ok bool) {
	m := &in.messages[i]
	name := in.names[i][:m.header.Namelen]
	if len(name) < unix.SizeofSockaddrInet4 || m.header.Flags&unix.MSG_TRUNC != 0 {
		return nil, from, to, at, false
	}
	port := binary.BigEndian.Uint16(name[2:])
	if binary.NativeEndian.Uint16(name) == unix.AF_INET6 && len(name) == unix.SizeofSockaddrInet6 {
		from = netip.AddrPortFrom(netip.AddrFrom16([16]byte(name[8:24])).Unmap(), port)
	} else {
		from = netip.AddrPortFrom(netip.AddrFrom4([4]byte(name[4:8])), port)
	}
	to, at = parseControl(in.controls[i][:m.header.Controllen])
	if at.IsZero() {
		at = time.Now()
	}
	return in.buffers[i][:m.len:m.len], from, to, at, true
}

// parseControl extracts a datagram's destination address and arrival time from its control messages.
func parseControl(b []byte) (to netip.Addr, at time.Time) {
	for len(b) >= unix.SizeofCmsghdr {
		h := (*unix.Cmsghdr)(unsafe.Pointer(&b[0]))
		size := int(h.Len)
		if size < unix.SizeofCmsghdr || size > len(b) {
			break
		}
		data := b[unix.CmsgLen(0):size]
		switch {
		case h.Level == unix.IPPROTO_IPV6 && h.Type == unix.IPV6_PKTINFO && len(data) >= unix.SizeofInet6Pktinfo:
			to = netip.AddrFrom16([16]byte(data[:16])).Unmap()
		case h.Level == unix.IPPROTO_IP && h.Type == unix.IP_PKTINFO && len(data) >= unix.SizeofInet4Pktinfo:
			to = netip.AddrFrom4([4]byte(data[4:8]))
		case h.Level == unix.SOL_SOCKET && h.Type == unix.SO_TIMESTAMPNS && len(data) >= int(unsafe.Sizeof(unix.Timespec{})):
			at = time.Unix((*unix.Timespec)(unsafe.Pointer(&data[0])).Unix())
		}
		b = b[min(len(b), unix.CmsgSpace(size-unix.CmsgLen(0))):]
	}
	return to, at
}
