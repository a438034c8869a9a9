package transport

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testcert"
)

var certificate = testcert.Issue(&x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{"example.org"}, NotAfter: time.Now()}, nil)

func TestWayBackLeadsToTheSourceAddress(t *testing.T) {
	run(t, func(r *rig) {
		for _, c := range [][3]string{
			{UDP, "192.0.2.1:65535", "192.0.2.1:65535 192.0.2.1"},
			{UDP, "192.0.2.1:65536", "192.0.2.1:5060 192.0.2.1"},
			{UDP, "192.0.2.1:5070;rport", "192.0.2.1:7000 192.0.2.1"},
			{UDP, "192.0.2.2:5070", "192.0.2.1:7000 192.0.2.2"},
			{TCP, "[2001:db8::1]:5070;rport", "192.0.2.1:5070 2001:db8::1"},
			{TLS, "example.org", "192.0.2.1:5061 example.org"},
		} {
			r.endpoint.receive([]byte(request("OPTIONS", "192.0.2.1:5060", c[1])), r.endpoint.Flow(c[0], netip.MustParseAddrPort("192.0.2.1:7000")))
			got := <-r.requests
			want(r, c[1], fmt.Sprint(got.Flow.Remote, " ", got.Flow.ServerName), c[2])
			want(r, "source", strings.ToLower(got.Transport())+" "+got.Source(), c[0]+" 192.0.2.1:7000")
		}
	})
}

func TestFlowKeepsItsConnectionUntilItCloses(t *testing.T) {
	run(t, func(r *rig) {
		listener, flow := must(r.trunk.Listen("tcp", ":5060")), r.endpoint.Flow(TCP, peerAddress)
		want(r, "error before Connect", flow.Send(parsed(request("BYE"))), net.ErrClosed)
		flow = must(flow.Connect(r.Context()))
		conn := must(listener.Accept())
		want(r, "local address", flow.Local().String(), conn.RemoteAddr().String())
		want(r, "reused", must(flow.Connect(r.Context())).SharesConnection(flow), true)
		flow.KeepAlive()
		want(r, "error", errorOf(flow.Do(r.Context(), parsed(request("BYE")))), ErrTimeout)
		flow.Close()
		want(r, "sent", string(must(io.ReadAll(conn))), "\r\n\r\n"+request("BYE"))
		want(r, "reused after Close", must(flow.Connect(r.Context())).SharesConnection(flow), false)
		r.endpoint.Close()
		want(r, "a closed endpoint connects", errorOf(flow.Connect(r.Context())) == nil, false)
	})
}

// wildcard is a socket that is bound to all addresses.
type wildcard struct{ net.PacketConn }

func (wildcard) LocalAddr() net.Addr { return &net.UDPAddr{IP: net.IPv6unspecified, Port: 5060} }

func TestUDPNeedsOnlyItsPort(t *testing.T) {
	run(t, func(r *rig) {
		flow := r.endpoint.Flow(UDP, peerAddress)
		flow.Close()
		want(r, "local address", flow.Local(), nodeAddress)
		want(r, "local address by the routes", (&Endpoint{cfg: r.cfg, udp: wildcard{}}).Flow(UDP, peerAddress).Local(), nodeAddress)
		want(r, "a nil message is written", connection{flow}.WriteMsg(nil) == nil, false)
		r.endpoint.Close()
		r.cfg.Listen = ""
		r.endpoint = must(Open(r.cfg))
		flow = r.endpoint.Flow(UDP, peerAddress)
		want(r, "port", r.endpoint.Port(UDP), 0)
		want(r, "Connect", errorOf(flow.Connect(r.Context())), errNoUDP)
		want(r, "Send", flow.Send(parsed(request("BYE"))), net.ErrClosed)
	})
}

func TestTLSVerifiesThePeer(t *testing.T) {
	run(t, func(r *rig) {
		cfg := r.cfg
		cfg.Network, cfg.Listen, cfg.ListenTLS = simnet.Sockets{Host: r.trunk}, "", ""
		client := must(Open(cfg))
		defer client.Close()
		flow := client.Flow(TLS, netip.MustParseAddrPort("198.51.100.1:5061"))
		flow.ServerName, flow.Roots = "example.org", x509.NewCertPool()
		want(r, "connects to an unknown authority", errorOf(flow.Connect(r.Context())) == nil, false)
		flow.Roots.AddCert(certificate.Certificate)
		want(r, "error", must(flow.Connect(r.Context())).Send(parsed(request("OPTIONS"))), nil)
		want(r, "transport", (<-r.requests).Flow.Transport, TLS)
		flow.ServerName = "example.net"
		want(r, "connects to another name", errorOf(flow.Connect(r.Context())) == nil, false)
		for version, accepted := range map[uint16]bool{tls.VersionTLS11: false, tls.VersionTLS12: true} {
			config := &tls.Config{ServerName: "example.org", RootCAs: flow.Roots, MinVersion: version, MaxVersion: version}
			want(r, tls.VersionName(version), tls.Client(must(r.trunk.Dial("tcp", flow.Remote.String())), config).Handshake() == nil, accepted)
		}
	})
}

func TestFailedHandshakeClosesTheConnection(t *testing.T) {
	for answer, took := range map[string]time.Duration{"": 10 * time.Second, "no TLS": 0} {
		run(t, func(r *rig) {
			listener, flow := must(r.trunk.Listen("tcp", ":5060")), r.endpoint.Flow(TLS, peerAddress)
			flow.ServerName = "example.org"
			failure := make(chan error)
			go func() { failure <- errorOf(flow.Connect(r.Context())) }()
			conn := must(listener.Accept())
			must(io.WriteString(conn, answer))
			want(r, "lifetime", lifetime(conn), took)
			want(r, "connects", <-failure == nil, false)
		})
	}
}
