package node

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/pion/stun/v4"
	"github.com/pion/turn/v5"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/signaling/domain"
	"github.com/atoll-mesh/atoll/tools/testconn"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// startTURNNode runs a node with TURN and HTTPS, and a TURN peer that is not a member.
func startTURNNode(t *testing.T) (*Node, net.PacketConn) {
	t.Helper()
	n, _ := startNode(t, "--turn", "127.0.0.1:0", "--https", "127.0.0.1:0", "--turn-peers", "127.0.0.0/8")
	return n, echoPeer(t, "127.0.0.1:0")
}

// echoPeer echoes every datagram.
func echoPeer(t *testing.T, address string) net.PacketConn {
	t.Helper()
	peer, err := net.ListenPacket("udp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = peer.Close() })
	go func() {
		b := make([]byte, 2048)
		for {
			n, from, err := peer.ReadFrom(b)
			if err != nil {
				return
			}
			_, _ = peer.WriteTo(b[:n], from)
		}
	}()
	return peer
}

func TestEveryOfferedTURNTransportRelays(t *testing.T) {
	n, peer := startTURNNode(t)
	services := n.offers.Services("somebody@localhost/x")
	var forms []string
	for _, s := range services {
		forms = append(forms, fmt.Sprintf("%s %s %s", s.Type, s.Host, s.Transport))
		if s.Type == "stun" {
			continue
		}
		for _, protocols := range [][]string{nil, {"stun.turn"}} {
			if s.Type == "turn" && protocols != nil {
				continue
			}
			back, err := echoViaRelay(s, protocols, peer.LocalAddr())
			if err != nil || back != "hello" {
				t.Errorf("%s over %s, ALPN %q: %q, %v", s.Type, s.Transport, protocols, back, err)
			}
		}
	}
	want := []string{"turn 127.0.0.1 udp", "turn 127.0.0.1 tcp", "turns 127.0.0.1 tcp", "stun 127.0.0.1 udp"}
	if d := cmp.Diff(want, forms); d != "" {
		t.Error(d)
	}
	if a, b := n.offers.Services("somebody@localhost/x"), n.offers.Services("else@localhost/x"); a[0].Username == b[0].Username || a[0].Username[10:] != services[0].Username[10:] {
		t.Errorf("users %q and %q, before %q", a[0].Username, b[0].Username, services[0].Username)
	}
}

// echoViaRelay sends a message to a peer through a TURN server and returns the reply.
func echoViaRelay(s domain.Service, protocols []string, peer net.Addr) (string, error) {
	at := net.JoinHostPort(s.Host, strconv.Itoa(s.Port))
	var conn net.PacketConn
	switch {
	case s.Type == "turns":
		c, err := tls.Dial("tcp", at, &tls.Config{InsecureSkipVerify: true, NextProtos: protocols})
		if err != nil {
			return "", err
		}
		conn = turn.NewSTUNConn(c)
	case s.Transport == "tcp":
		c, err := net.Dial("tcp", at)
		if err != nil {
			return "", err
		}
		conn = turn.NewSTUNConn(c)
	default:
		c, err := net.ListenPacket("udp", "127.0.0.1:0")
		if err != nil {
			return "", err
		}
		conn = c
	}
	defer conn.Close()
	c, err := turn.NewClient(&turn.ClientConfig{STUNServerAddr: at, TURNServerAddr: at, Conn: conn, Username: s.Username, Password: s.Password})
	if err != nil {
		return "", err
	}
	defer c.Close()
	if err := c.Listen(); err != nil {
		return "", err
	}
	relay, err := c.Allocate()
	if err != nil {
		return "", err
	}
	defer relay.Close()
	if _, err := relay.WriteTo([]byte("hello"), peer); err != nil {
		return "", err
	}
	if err := relay.SetReadDeadline(time.Now().Add(testTimeout)); err != nil {
		return "", err
	}
	b := make([]byte, 100)
	k, _, err := relay.ReadFrom(b)
	return string(b[:k]), err
}

// Requests work over HTTP/2, HTTP/1.1 and without ALPN, and config.js shows that they arrived over TLS.
func TestHTTPSSharesItsPortWithTURN(t *testing.T) {
	n, _ := startTURNNode(t)
	at := fmt.Sprintf("https://127.0.0.1:%d/config.js", n.relay.Ports().TLS)
	for want, transport := range map[string]*http.Transport{
		"HTTP/2.0": {ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}},
		"HTTP/1.1": {TLSClientConfig: &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"http/1.1"}}},
		"HTTP/1.1 without ALPN": {
			DialTLS: func(network, address string) (net.Conn, error) {
				return tls.Dial(network, address, &tls.Config{InsecureSkipVerify: true})
			},
		},
	} {
		response, err := (&http.Client{Transport: transport}).Get(at)
		if err != nil {
			t.Errorf("%s: %v", want, err)
			continue
		}
		body, err := io.ReadAll(response.Body)
		if err != nil {
			t.Errorf("%s: %v", want, err)
		}
		_ = response.Body.Close()
		transport.CloseIdleConnections()
		if !strings.HasPrefix(want, response.Proto) || !strings.Contains(string(body), `"wss://127.0.0.1`) || !strings.Contains(string(body), `"useTurnUdp": true`) {
			t.Errorf("%s: %s\n%s", want, response.Proto, body)
		}
	}
}

// Clients connect over TCP and TLS through a load balancer that sends a PROXY header. Each gets its own mapped address, and one that exceeds its
// connection limit does not affect another.
func TestTURNBehindABalancer(t *testing.T) {
	n, _ := startTURNNode(t)
	for _, c := range []struct {
		transport, network string
		port               uint16
	}{{"TCP", "203.0.113", n.relay.Ports().Plain}, {"TLS", "198.51.100", n.relay.Ports().TLS}} {
		mappedAt := func(port uint16, client string) string {
			raw := testconn.Dial(t, "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(int(port))))
			_ = raw.SetDeadline(time.Now().Add(testTimeout))
			from := netip.MustParseAddrPort(client)
			if _, err := fmt.Fprintf(raw, "PROXY TCP4 %s 192.0.2.1 %d %d\r\n", from.Addr(), from.Port(), port); err != nil {
				t.Fatal(err)
			}
			conn := raw
			if port == n.relay.Ports().TLS {
				conn = tls.Client(raw, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"stun.turn"}})
			}
			if _, err := conn.Write(stun.MustBuild(stun.TransactionID, stun.BindingRequest).Raw); err != nil {
				return err.Error()
			}
			b := make([]byte, 1500)
			k, err := conn.Read(b)
			if err != nil {
				return "closed"
			}
			var at stun.XORMappedAddress
			if m := (&stun.Message{Raw: b[:k]}); m.Decode() != nil || at.GetFrom(m) != nil {
				return "no answer"
			}
			return at.String()
		}
		mapped := func(client string) string { return mappedAt(c.port, client) }
		const maxStreams = 800 // connections of one address without an allocation
		for i := range maxStreams {
			client := fmt.Sprintf("%s.5:%d", c.network, 4000+i)
			port := c.port
			if i >= 64 { // both transports count against one limit, and handshakes take time
				port = n.relay.Ports().Plain
			}
			if got := mappedAt(port, client); got != client {
				t.Fatalf("over %s %s is mapped to %s", c.transport, client, got)
			}
		}
		if got := mapped(c.network + ".5:5000"); got != "closed" {
			t.Errorf("over %s a connection over the limit gets %s", c.transport, got)
		}
		if other := c.network + ".6:5000"; mapped(other) != other {
			t.Errorf("over %s %s is not served", c.transport, other)
		}
	}
}

// Without --turn-peers, the node's own media port is a permitted peer and another address is not.
func TestTURNRelaysOnlyToMediaPorts(t *testing.T) {
	n, _ := startNode(t, "--turn", "127.0.0.1:0")
	s := n.offers.Services("x")[0]
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	if err := sendViaRelay(t, s, net.UDPAddrFromAddrPort(n.edge.Candidates()[0].Addr)); err != nil {
		t.Fatal(err)
	}
	eventually(ctx, t, "a packet relayed to the node's own media port", func() bool { return n.relay.Stats().UpPackets > 0 })
	if _, err := echoViaRelay(s, nil, net.UDPAddrFromAddrPort(netip.MustParseAddrPort("127.0.0.2:9"))); err == nil || !strings.Contains(err.Error(), "403") {
		t.Errorf("another address: %v, want 403", err)
	}
}

// Each of two nodes offers both TURN servers, its peer's first. The second accepts a credential from the first and relays to the first's media
// port, until the first has left.
func TestTURNCredentialIsValidAtEveryNode(t *testing.T) {
	secret := testfile.Temp(t, "secret", identity.NewSecret().Reveal())
	a, _ := startNode(t, "--secret-file", secret, "--turn", "127.0.0.1:0")
	b, _ := startNode(t, "--secret-file", secret, "--turn", "127.0.0.1:0", "--join", a.mesh.Addr().String())
	eventually := func(what string, yes func() bool) {
		t.Helper()
		for end := time.Now().Add(testTimeout); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
			if yes() {
				return
			}
		}
		t.Fatalf("%s: not within %v", what, testTimeout)
	}
	ports := func(n *Node) (all []int) {
		for _, s := range n.offers.Services("x") {
			if s.Type == "turn" && s.Transport == "tcp" {
				all = append(all, s.Port)
			}
		}
		return all
	}
	at := func(n *Node) int { return int(n.relay.Ports().Plain) }
	eventually("a offers b first", func() bool { return slices.Equal(ports(a), []int{at(b), at(a)}) })
	eventually("b offers a first", func() bool { return slices.Equal(ports(b), []int{at(a), at(b)}) })
	s := a.offers.Services("x")[0]
	media := net.UDPAddrFromAddrPort(a.edge.Candidates()[0].Addr)
	eventually("b relays to a's media", func() bool {
		// The media port does not answer anything but a connectivity check, so the test counts relayed packets.
		sent := b.relay.Stats().UpPackets
		_ = sendViaRelay(t, s, media)
		return b.relay.Stats().UpPackets > sent
	})
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	if err := a.Stop(ctx); err != nil {
		t.Error(err)
	}
	eventually("b offers only itself", func() bool { return slices.Equal(ports(b), []int{at(b)}) })
	eventually("b no longer relays to a", func() bool {
		before := b.relay.Stats()
		_ = sendViaRelay(t, s, media)
		after := b.relay.Stats()
		return after.UpPackets == before.UpPackets && after.Forbidden > before.Forbidden
	})
}

// sendViaRelay sends a message to a peer through a TURN server.
func sendViaRelay(t *testing.T, s domain.Service, peer net.Addr) error {
	t.Helper()
	at := net.JoinHostPort(s.Host, strconv.Itoa(s.Port))
	conn := testconn.ListenUDP(t)
	c, err := turn.NewClient(&turn.ClientConfig{STUNServerAddr: at, TURNServerAddr: at, Conn: conn, Username: s.Username, Password: s.Password})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.Listen(); err != nil {
		t.Fatal(err)
	}
	relay, err := c.Allocate()
	if err != nil {
		t.Fatal(err)
	}
	defer relay.Close()
	if _, err := relay.WriteTo([]byte("hello"), peer); err != nil {
		return err
	}
	time.Sleep(100 * time.Millisecond) // until it has been relayed
	return nil
}
