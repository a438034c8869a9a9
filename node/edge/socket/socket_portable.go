//go:build !linux

package socket

import "net"

// BatchSize is the maximum number of datagrams per receive.
const BatchSize = 1

type kernelRoute struct{}

func openUDP(conn *net.UDPConn) (Socket, error) {
	// Best effort: the system's limit is enough.
	_ = conn.SetReadBuffer(socketBufferSize)
	_ = conn.SetWriteBuffer(socketBufferSize)
	return openBasic(conn)
}

// ListenPacket is net.ListenPacket: the kernel chooses the source address of replies.
func ListenPacket(network, address string) (net.PacketConn, error) {
	return net.ListenPacket(network, address)
}
