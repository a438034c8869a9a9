// Package freeport reserves loopback ports for tests.
//
// A port found by listening on port 0 and closing can be taken by any other listen or dial before a node binds it,
// because the kernel picks ephemeral ports at random (Linux: 32768 to 60999). This package picks ports below that
// range, which are only ever bound explicitly. A listener on another loopback address reserves the port against other
// users of this package, in any process, until the test ends. The next port is reserved too, because --mesh takes two.
package freeport

import (
	"math/rand/v2"
	"net"
	"net/netip"
	"testing"
)

const (
	firstPort, portPairs = 20_000, 6_000
	guardIP              = "127.99.99.99" // address of the listeners that reserve ports
)

// Get returns a port of 127.0.0.1 that is free for TCP and UDP.
func Get(t testing.TB) string {
	t.Helper()
	return At(t, netip.AddrFrom4([4]byte{127, 0, 0, 1}))
}

// At is Get at another address of this machine.
func At(t testing.TB, ip netip.Addr) string {
	t.Helper()
	start := rand.IntN(portPairs)
	for i := range portPairs {
		at := uint16(firstPort + 2*((start+i)%portPairs))
		reservation, err := net.Listen("tcp4", netip.AddrPortFrom(netip.MustParseAddr(guardIP), at).String())
		if err != nil {
			continue
		}
		address := netip.AddrPortFrom(ip, at).String()
		if !isFree(address) || !isFree(netip.AddrPortFrom(ip, at+1).String()) {
			_ = reservation.Close()
			continue
		}
		t.Cleanup(func() { _ = reservation.Close() })
		return address
	}
	t.Fatal("no port is free")
	return ""
}

func isFree(address string) bool {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return false
	}
	_ = l.Close()
	p, err := net.ListenPacket("udp", address)
	if err != nil {
		return false
	}
	_ = p.Close()
	return true
}
