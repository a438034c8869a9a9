package socket

import (
	"golang.org/x/sys/unix"
)

// rtcpFilter is a BPF program that steers RTCP (RFC 5761 4) to the second socket of a port and everything else to the
// first. A datagram too short for the filter goes to the first.
var rtcpFilter = []unix.SockFilter{
	{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: 0},
	{Code: unix.BPF_JMP | unix.BPF_JGE | unix.BPF_K, K: 128, Jf: 5},
	{Code: unix.BPF_JMP | unix.BPF_JGE | unix.BPF_K, K: 192, Jt: 4},
	{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: 1},
	{Code: unix.BPF_JMP | unix.BPF_JGE | unix.BPF_K, K: 192, Jf: 2},
	{Code: unix.BPF_JMP | unix.BPF_JGE | unix.BPF_K, K: 224, Jt: 1},
	{Code: unix.BPF_RET | unix.BPF_K, K: 1},
	{Code: unix.BPF_RET | unix.BPF_K, K: 0},
}

// openRTCPSocket opens a second socket on the port and steers RTCP to it. That socket wakes no goroutine: each
// subscriber sends feedback ten or more times a second, one packet at a time, and a wake-up costs many times more than
// handling it. It returns nil if the kernel does not support this.
//
// The port was bound without SO_REUSEPORT, so no other process has it; both sockets that now share it belong to this
// one.
func (s *batchSocket) openRTCPSocket() *recvBuffers {
	name, err := unix.Getsockname(s.fd)
	if err != nil || unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) != nil {
		return nil
	}
	domain := unix.AF_INET
	if s.v6 {
		domain = unix.AF_INET6
	}
	fd, err := unix.Socket(domain, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil
	}
	ok := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) == nil && s.setReceiveOptions(fd) == nil
	if ok && s.v6 {
		only, err := unix.GetsockoptInt(s.fd, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY)
		ok = err == nil && unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, only) == nil
	}
	ok = ok && unix.Bind(fd, name) == nil
	ok = ok && unix.SetsockoptSockFprog(s.fd, unix.SOL_SOCKET, unix.SO_ATTACH_REUSEPORT_CBPF,
		&unix.SockFprog{Len: uint16(len(rtcpFilter)), Filter: &rtcpFilter[0]}) == nil
	if !ok {
		_ = unix.Close(fd)
		return nil
	}
	return newRecvBuffers(fd)
}
