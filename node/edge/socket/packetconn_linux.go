package socket

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// PacketConn is a standard library socket that replies from the address the client sent to. That address travels with
// the client's: ReadFrom puts it in the Zone of the *net.UDPAddr, and WriteTo reads it from there. It is safe for
// concurrent use.
type PacketConn struct {
	*net.UDPConn

	v6        bool
	lastLocal atomic.Pointer[localAddr] // cached, because most clients send to the same address
}

// localAddr is an address of this machine and its text form.
type localAddr struct {
	ip   netip.Addr
	text string
}

// controlPool holds buffers for control messages.
var controlPool = sync.Pool{New: func() any { return new([controlSize]byte) }}

// ListenPacket is net.ListenPacket for UDP.
func ListenPacket(network, address string) (net.PacketConn, error) {
	conn, err := net.ListenPacket(network, address)
	if err != nil {
		return nil, err
	}
	udp, ok := conn.(*net.UDPConn)
	if !ok {
		return nil, errors.Join(fmt.Errorf("listen on %s: %s is not UDP", address, network), conn.Close())
	}
	if at, _ := netip.ParseAddrPort(udp.LocalAddr().String()); !at.Addr().IsUnspecified() {
		return udp, nil // bound to one address, which is the source of every reply
	}
	c := &PacketConn{UDPConn: udp}
	raw, err := udp.SyscallConn()
	if err == nil {
		var failed error
		err = raw.Control(func(fd uintptr) {
			domain, err := unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_DOMAIN)
			c.v6 = domain == unix.AF_INET6
			failed = errors.Join(err, enablePktinfo(int(fd), c.v6))
		})
		err = errors.Join(err, failed)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("listen on %s: %w", address, err), udp.Close())
	}
	return c, nil
}

// ReadFrom returns the next datagram and its sender, with the destination address as Zone.
func (c *PacketConn) ReadFrom(p []byte) (int, net.Addr, error) {
	control := controlPool.Get().(*[controlSize]byte)
	defer controlPool.Put(control)
	n, size, _, from, err := c.ReadMsgUDPAddrPort(p, control[:])
	if err != nil {
		return n, nil, err
	}
	ip := from.Addr().Unmap()
	client := &net.UDPAddr{IP: ip.AsSlice(), Port: int(from.Port()), Zone: ip.Zone()}
	if to, _ := parseControl(control[:size]); to.IsValid() && client.Zone == "" {
		last := c.lastLocal.Load()
		if last == nil || last.ip != to {
			last = &localAddr{to, to.String()}
			c.lastLocal.Store(last)
		}
		client.Zone = last.text
	}
	return n, client, nil
}

// WriteTo replies to an address from ReadFrom, or sends to any other UDP address.
func (c *PacketConn) WriteTo(p []byte, to net.Addr) (int, error) {
	client, ok := to.(*net.UDPAddr)
	if !ok {
		return 0, fmt.Errorf("send to %v: not a UDP address", to)
	}
	from, err := netip.ParseAddr(client.Zone)
	if last := c.lastLocal.Load(); last != nil && last.text == client.Zone {
		from, err = last.ip, nil
	}
	if err != nil { // a real IPv6 zone, or none
		return c.UDPConn.WriteTo(p, to)
	}
	ip, _ := netip.AddrFromSlice(client.IP)
	control := controlPool.Get().(*[controlSize]byte)
	defer controlPool.Put(control)
	clear(control[:])
	n, _, err := c.WriteMsgUDPAddrPort(p, control[:putSourceAddr(control[:], from, c.v6)], netip.AddrPortFrom(ip.Unmap(), uint16(client.Port)))
	return n, err
}
