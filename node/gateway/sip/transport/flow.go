package transport

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"github.com/emiago/sipgo/sip"
)

var errNoUDP = errors.New("--sip is off")

// Flow is the way to one peer.
type Flow struct {
	Transport string
	Remote    netip.AddrPort // where the peer listens
	// ServerName and Roots verify the peer when a new TLS connection is needed. Nil stands for the system's roots.
	ServerName string
	Roots      *x509.CertPool

	endpoint *Endpoint
	stream   *stream
}

// Flow returns the way to an address, which is not connected yet.
func (e *Endpoint) Flow(transport string, remote netip.AddrPort) Flow {
	return Flow{Transport: transport, Remote: remote, endpoint: e}
}

// back returns the way to the sender of a request. The address is always the request's source. So is the port of UDP,
// unless the sender is not behind a NAT and has not asked for that (RFC 3581).
func (f Flow) back(via *sip.ViaHeader) Flow {
	f.ServerName = strings.Trim(via.Host, "[]")
	claimed, _ := netip.ParseAddr(f.ServerName)
	if f.Transport != UDP || claimed == f.Remote.Addr() && !via.Params.Has("rport") {
		port := via.Port
		if port <= 0 || port > 0xffff {
			port = sip.DefaultPort(f.Transport)
		}
		f.Remote = netip.AddrPortFrom(f.Remote.Addr(), uint16(port))
	}
	return f
}

// Connect returns the flow with an open connection, if its transport needs one.
func (f Flow) Connect(ctx context.Context) (Flow, error) {
	switch {
	case f.Transport == UDP && f.endpoint.udp == nil:
		return f, errNoUDP
	case f.IsOpen():
		return f, nil
	}
	ctx, cancel := context.WithTimeout(ctx, ioTimeout)
	defer cancel()
	conn, err := f.endpoint.cfg.Network.DialContext(ctx, "tcp", f.Remote.String())
	if err != nil {
		return f, err
	}
	s := newStream(conn)
	if f.Transport == TLS {
		client := tls.Client(conn, &tls.Config{ServerName: f.ServerName, RootCAs: f.Roots, MinVersion: tls.VersionTLS12})
		if err := client.HandshakeContext(ctx); err != nil {
			s.close()
			return f, fmt.Errorf("TLS handshake: %w", err)
		}
		s.conn = client
	}
	if !f.endpoint.start(f.Transport, s) {
		return f, errors.New("too many connections")
	}
	f.stream = s
	return f, nil
}

// IsOpen reports whether the flow has a connection or needs none.
func (f Flow) IsOpen() bool {
	return f.Transport == UDP || f.stream != nil && f.stream.life.Err() == nil
}

// Broken is closed when the flow's connection is. It is nil for UDP.
func (f Flow) Broken() <-chan struct{} {
	if f.stream == nil {
		return nil
	}
	return f.stream.life.Done()
}

// SharesConnection reports whether two flows have the same connection, or none.
func (f Flow) SharesConnection(other Flow) bool { return f.stream == other.stream }

// Close closes the flow's connection, if it has one.
func (f Flow) Close() {
	if f.stream != nil {
		f.stream.close()
	}
}

// Local returns this machine's address on the flow.
func (f Flow) Local() netip.AddrPort {
	if f.stream != nil {
		return addrPort(f.stream.conn.LocalAddr())
	}
	local := addrPort(f.endpoint.udp.LocalAddr())
	if !local.Addr().IsUnspecified() {
		return local
	}
	// Connecting a UDP socket sends nothing, and shows the address that the routes choose.
	probe, err := f.endpoint.cfg.Network.DialContext(context.Background(), "udp", f.Remote.String())
	if err != nil {
		return local
	}
	defer func() { _ = probe.Close() }()
	return netip.AddrPortFrom(addrPort(probe.LocalAddr()).Addr(), local.Port())
}

// KeepAlive keeps the mapping of a NAT open (RFC 5626, 3.5.1).
func (f Flow) KeepAlive() { _ = f.write([]byte("\r\n\r\n")) }

// Send sends a message outside a transaction. It does not block.
func (f Flow) Send(m sip.Message) error {
	var text bytes.Buffer
	m.StringWrite(&text)
	return f.write(text.Bytes())
}

func (f Flow) write(data []byte) error {
	switch {
	case f.stream != nil:
		return f.stream.write(data)
	case f.Transport != UDP || f.endpoint.udp == nil:
		return net.ErrClosed
	}
	_, err := f.endpoint.udp.WriteTo(data, net.UDPAddrFromAddrPort(f.Remote))
	return err
}

// connection is a flow as sipgo's transactions use it. They only write, also from their timers.
type connection struct{ Flow }

func (c connection) WriteMsg(m sip.Message) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("write a SIP message: %v", cause)
		}
	}()
	return c.Send(m)
}

func (c connection) LocalAddr() net.Addr  { return net.UDPAddrFromAddrPort(c.Local()) }
func (connection) Ref(int) int            { return 1 }
func (connection) TryClose() (int, error) { return 1, nil }
func (connection) Close() error           { return nil }
