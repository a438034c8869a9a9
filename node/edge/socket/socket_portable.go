//go:build !linux

package socket

import "net"

// Batch is how many datagrams one receive returns at most.
const Batch = 1

type kernelRoute struct{}

func openUDP(conn *net.UDPConn) (Socket, error) {
	// What the system allows is enough.
	_ = conn.SetReadBuffer(socketBuffer)
	_ = conn.SetWriteBuffer(socketBuffer)
	return openBasic(conn)
}

// ListenPacket is net.ListenPacket: answers leave from the address that the system chooses.
func ListenPacket(network, address string) (net.PacketConn, error) {
	return net.ListenPacket(network, address)
}
