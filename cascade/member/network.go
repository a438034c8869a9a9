package member

import (
	"context"
	"net"
	"net/netip"
)

// Network carries gossip. It is [Sockets], or a host of a simulated network.
type Network interface {
	ListenPacket(network, address string) (net.PacketConn, error)
	Listen(network, address string) (net.Listener, error)
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// Sockets is the operating system's network.
type Sockets struct{}

// ListenPacket calls [net.ListenPacket].
func (Sockets) ListenPacket(network, address string) (net.PacketConn, error) {
	return net.ListenPacket(network, address)
}

// Listen calls [net.Listen].
func (Sockets) Listen(network, address string) (net.Listener, error) {
	return net.Listen(network, address)
}

// DialContext dials with a default [net.Dialer].
func (Sockets) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	var d net.Dialer
	return d.DialContext(ctx, network, address)
}

// Resolver resolves names. [*net.Resolver] implements it.
type Resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
	LookupSRV(ctx context.Context, service, proto, name string) (string, []*net.SRV, error)
}

// Folder is a node's persistent storage.
type Folder interface {
	Read(name string) ([]byte, error)
	Write(name string, contents []byte) error
}
