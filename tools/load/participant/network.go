package participant

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
)

// Network opens a participant's sockets somewhere other than on the host's network, such as in a lab namespace.
type Network interface {
	Addr() netip.Addr // of the host, for its only ICE candidate
	Dial(ctx context.Context, network, address string) (net.Conn, error)
	ListenPacket(address string) (net.PacketConn, error)
}

// dialer returns the HTTP client for WebSockets on a network, and a function to call after the dial.
func dialer(n Network) (*http.Client, func()) {
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	if n != nil {
		transport.DialContext = n.Dial
	}
	return &http.Client{Transport: transport}, transport.CloseIdleConnections // left by a rejected dial
}
