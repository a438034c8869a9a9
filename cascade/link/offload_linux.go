package link

import (
	"encoding/binary"
	"net"
	"unsafe"

	"golang.org/x/sys/unix"
)

// enableOffload asks for datagrams to be coalesced on receipt (UDP GRO), and reports whether the kernel segments those that are sent (GSO).
func enableOffload(conn *net.UDPConn) (gso bool) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return false
	}
	_ = raw.Control(func(fd uintptr) { // without either, datagrams pass one by one
		_ = unix.SetsockoptInt(int(fd), unix.SOL_UDP, unix.UDP_GRO, 1)
		_, err := unix.GetsockoptInt(int(fd), unix.SOL_UDP, unix.UDP_SEGMENT)
		gso = err == nil
	})
	return gso
}

// segmentControl has room for the control message of one send, suitably aligned.
type segmentControl [3]uint64

// set returns the control message that splits a datagram into segments of a size.
func (c *segmentControl) set(size int) []byte {
	b := unsafe.Slice((*byte)(unsafe.Pointer(c)), unix.CmsgSpace(2))
	h := (*unix.Cmsghdr)(unsafe.Pointer(c))
	h.Level = unix.SOL_UDP
	h.Type = unix.UDP_SEGMENT
	h.SetLen(unix.CmsgLen(2))
	binary.NativeEndian.PutUint16(b[unix.CmsgLen(0):], uint16(size))
	return b
}

// segmentSize returns the size of the datagrams that the kernel has coalesced into one, or 0 if it has not.
func segmentSize(control []byte) int {
	for len(control) >= unix.SizeofCmsghdr {
		h, data, rest, err := unix.ParseOneSocketControlMessage(control)
		if err != nil {
			break
		}
		if h.Level == unix.SOL_UDP && h.Type == unix.UDP_GRO && len(data) >= 4 {
			return int(binary.NativeEndian.Uint32(data))
		}
		control = rest
	}
	return 0
}
