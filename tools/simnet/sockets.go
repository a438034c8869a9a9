package simnet

import "net"

// Sockets adapts a host to the interfaces of package net, for code that takes its network as an argument.
type Sockets struct{ *Host }

// ListenPacket opens a packet socket; see [Host.ListenPacket].
func (s Sockets) ListenPacket(network, address string) (net.PacketConn, error) {
	c, err := s.Host.ListenPacket(network, address)
	if err != nil {
		return nil, err // not c, which would be a non-nil interface
	}
	return c, nil
}

// Listen opens a listener; see [Host.Listen].
func (s Sockets) Listen(network, address string) (net.Listener, error) {
	l, err := s.Host.Listen(network, address)
	if err != nil {
		return nil, err
	}
	return l, nil
}
