package socket

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// netOffset is SKF_NET_OFF, at which a BPF program finds the IP header. At 0 it finds the UDP payload.
const netOffset = 1<<32 - 0x100000

// maxRanges keeps the program within net.core.optmem_max, which is 20 KB before Linux 6.9.
const maxRanges = 480

// hashMultiplier scatters neighbouring addresses (Fibonacci hashing).
const hashMultiplier = 0x9e3779b1

// hashRange gives a socket the hashes from its own up to that of the next range.
type hashRange struct {
	from   uint32
	socket int
}

// addrHash is what the program computes from a datagram's source.
func addrHash(a netip.AddrPort) uint32 {
	ip := a.Addr().As16()
	return (binary.BigEndian.Uint32(ip[12:]) + uint32(a.Port())) * hashMultiplier
}

// hashRanges returns the ranges that lead clients to their sockets. Beyond maxRanges it keeps an even sample, and the other clients
// spread as those do.
func hashRanges(sockets map[netip.AddrPort]int) []hashRange {
	all := make([]hashRange, 0, len(sockets))
	for addr, socket := range sockets {
		all = append(all, hashRange{addrHash(addr), socket})
	}
	slices.SortFunc(all, func(a, b hashRange) int { return cmp.Compare(a.from, b.from) })
	all = slices.CompactFunc(all, func(a, b hashRange) bool { return a.socket == b.socket })
	if n := len(all); n > maxRanges {
		for i := range maxRanges {
			all[i] = all[i*n/maxRanges]
		}
		return all[:maxRanges]
	}
	return all
}

// steeringProgram returns the BPF program that picks one of the port's sockets for a datagram. The kernel numbers them in the order in
// which they were bound, so the i-th [Socket] has its media at 2i and its RTCP (RFC 5761 4) at 2i+1. A datagram too short for the program
// goes to the first.
func steeringProgram(ranges []hashRange) []unix.SockFilter {
	const ld, ldx, alu, jmp, tax = unix.BPF_LD, unix.BPF_LDX, unix.BPF_ALU, unix.BPF_JMP, unix.BPF_MISC | unix.BPF_TAX
	var program []unix.SockFilter
	if len(ranges) > 1 {
		program = []unix.SockFilter{ // M[0] becomes addrHash
			{Code: ld | unix.BPF_B | unix.BPF_ABS, K: netOffset},
			{Code: jmp | unix.BPF_JGE, K: 6 << 4, Jt: 5},
			{Code: ldx | unix.BPF_B | unix.BPF_MSH, K: netOffset}, // IPv4: the length of the header
			{Code: ld | unix.BPF_H | unix.BPF_IND, K: netOffset},
			{Code: tax},
			{Code: ld | unix.BPF_W | unix.BPF_ABS, K: netOffset + 12},
			{Code: jmp | unix.BPF_JA, K: 3},
			{Code: ld | unix.BPF_H | unix.BPF_ABS, K: netOffset + 40}, // IPv6
			{Code: tax},
			{Code: ld | unix.BPF_W | unix.BPF_ABS, K: netOffset + 20},
			{Code: alu | unix.BPF_ADD | unix.BPF_X},
			{Code: alu | unix.BPF_MUL, K: hashMultiplier},
			{Code: unix.BPF_ST},
		}
	}
	program = append(program, []unix.SockFilter{ // X becomes 1 for RTCP
		{Code: ldx | unix.BPF_IMM, K: 0},
		{Code: ld | unix.BPF_H | unix.BPF_ABS, K: 0},
		{Code: alu | unix.BPF_AND, K: 0xc0e0},
		{Code: jmp | unix.BPF_JEQ, K: 0x80c0, Jf: 1}, // version 2, and a type from 192 to 223
		{Code: ldx | unix.BPF_IMM, K: 1},
	}...)
	if len(ranges) > 1 {
		program = append(program, unix.SockFilter{Code: ld | unix.BPF_MEM})
	} else if len(ranges) == 0 {
		ranges = []hashRange{{}}
	}
	return append(program, binarySearch(ranges)...)
}

// binarySearch returns the instructions that find the hash in A among the ranges, and return its socket.
func binarySearch(ranges []hashRange) []unix.SockFilter {
	if len(ranges) == 1 {
		return []unix.SockFilter{
			{Code: unix.BPF_LD | unix.BPF_IMM, K: uint32(2 * ranges[0].socket)},
			{Code: unix.BPF_ALU | unix.BPF_ADD | unix.BPF_X},
			{Code: unix.BPF_RET | unix.BPF_A},
		}
	}
	middle := len(ranges) / 2
	below := binarySearch(ranges[:middle])
	branch := []unix.SockFilter{{Code: unix.BPF_JMP | unix.BPF_JGE, K: ranges[middle].from, Jt: uint8(len(below))}}
	if len(below) > math.MaxUint8 { // too far for a conditional jump
		branch[0].Jt, branch[0].Jf = 0, 1
		branch = append(branch, unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JA, K: uint32(len(below))})
	}
	return slices.Concat(branch, below, binarySearch(ranges[middle:]))
}

// Steer implements [Socket].
func (s *batchSocket) Steer(sockets map[netip.AddrPort]int) error {
	program := steeringProgram(hashRanges(sockets))
	err := unix.SetsockoptSockFprog(s.fd, unix.SOL_SOCKET, unix.SO_ATTACH_REUSEPORT_CBPF, &unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]})
	if err != nil {
		return fmt.Errorf("attach a program of %d instructions: %w", len(program), err)
	}
	return nil
}

// openRTCPSocket opens a second socket on the port and steers RTCP to it. That socket wakes no goroutine: each
// subscriber sends feedback ten or more times a second, one packet at a time, and a wake-up costs many times more than
// handling it. It returns nil if the kernel does not support this.
//
// The port was bound without SO_REUSEPORT, so no other process has it; all sockets that share it from now on belong to this one.
func (s *batchSocket) openRTCPSocket() *recvBuffers {
	if unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) != nil {
		return nil
	}
	fd, err := s.bindAnother()
	if err != nil {
		return nil
	}
	if s.Steer(nil) != nil {
		_ = unix.Close(fd)
		return nil
	}
	return newRecvBuffers(fd)
}

// Sibling implements [Socket].
func (s *batchSocket) Sibling() (Socket, error) {
	if s.rtcp == nil {
		return nil, errors.ErrUnsupported
	}
	fd, err := s.bindAnother()
	if err != nil {
		return nil, err
	}
	sibling, err := newBatchSocket(fd, s.addr)
	if err != nil {
		return nil, err
	}
	if fd, err = s.bindAnother(); err != nil {
		sibling.Stop()
		return nil, errors.Join(err, sibling.Close())
	}
	sibling.rtcp = newRecvBuffers(fd)
	return sibling, nil
}

// bindAnother returns a new socket on the port.
func (s *batchSocket) bindAnother() (int, error) {
	domain := unix.AF_INET
	if s.v6 {
		domain = unix.AF_INET6
	}
	fd, err := unix.Socket(domain, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return -1, fmt.Errorf("open another socket: %w", err)
	}
	name, err := unix.Getsockname(s.fd)
	err = errors.Join(err, unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, 1), s.setReceiveOptions(fd))
	if s.v6 {
		only, getErr := unix.GetsockoptInt(s.fd, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY)
		err = errors.Join(err, getErr, unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, only))
	}
	if err == nil {
		err = unix.Bind(fd, name)
	}
	if err != nil {
		return -1, fmt.Errorf("bind another socket to %v: %w", s.addr, errors.Join(err, unix.Close(fd)))
	}
	return fd, nil
}

// Drops implements [Socket].
func (s *batchSocket) Drops() uint64 {
	if s.rtcp == nil {
		return drops(s.fd)
	}
	return drops(s.fd) + drops(s.rtcp.fd)
}

// drops returns 0 on a kernel without SO_MEMINFO.
func drops(fd int) uint64 {
	var info [unix.SK_MEMINFO_VARS]uint32
	size := uint32(unsafe.Sizeof(info))
	_, _, _ = unix.Syscall6(unix.SYS_GETSOCKOPT, uintptr(fd), unix.SOL_SOCKET, unix.SO_MEMINFO, uintptr(unsafe.Pointer(&info)), uintptr(unsafe.Pointer(&size)), 0)
	return uint64(info[unix.SK_MEMINFO_DROPS])
}
