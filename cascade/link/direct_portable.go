//go:build !linux

package link

import (
	"net"
	"net/netip"

	"golang.org/x/net/ipv4"
)

type directIO struct{ batch *ipv4.PacketConn }

func newDirectIO(conn *net.UDPConn) *directIO { return &directIO{ipv4.NewPacketConn(conn)} }

func (d *directIO) readBatch(messages []ipv4.Message) (int, error) {
	return d.batch.ReadBatch(messages, 0)
}

func (*directIO) trySend(_, _ []byte, _ netip.AddrPort) bool { return false }

func (*udpSocket) newAlarm() alarm { return newRuntimeAlarm() }
