package link

import (
	"net"
	"net/netip"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/ipv4"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

// eventually waits on the real clock.
func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	deadline := time.Now().Add(20 * time.Second)
	for !holds() {
		if time.Now().After(deadline) {
			t.Fatalf("not in time: %s", what)
		}
		time.Sleep(time.Millisecond) // the real network has no other clock
	}
}

// TestSockets links two nodes over real IPv4 and IPv6 sockets, and checks that no goroutine leaks.
func TestSockets(t *testing.T) {
	for name, c := range map[string]struct{ listen, reach string }{
		"IPv4":       {"127.0.0.1:0", "127.0.0.1"},
		"IPv6":       {"[::1]:0", "::1"},
		"both kinds": {":0", "127.0.0.1"},
	} {
		t.Run(name, func(t *testing.T) {
			goroutines := runtime.NumGoroutine()
			r := &rig{t: t, net: simnet.New(1), secret: identity.NewSecret()}
			for range 2 {
				conn, err := net.ListenPacket("udp", c.listen)
				if err != nil {
					t.Skip(err)
				}
				at := netip.MustParseAddrPort(conn.LocalAddr().String())
				n := &node{rig: r, key: identity.NewKey(), secret: r.secret, addr: netip.AddrPortFrom(netip.MustParseAddr(c.reach), at.Port())}
				n.startOn(conn)
				r.nodes = append(r.nodes, n)
			}
			a, b := r.nodes[0], r.nodes[1]
			r.mesh(true)
			eventually(t, "links and media", func() bool {
				return a.linked(b) && b.linked(a) && a.report(b).Media && b.report(a).Media && a.report(b).Alive && b.report(a).Alive
			})
			big := strings.Repeat("x", 1258)
			const rounds = 50
			for i := range rounds {
				a.e.Send(b.name(), 1, wire.Claim{Room: "r"})
				eventually(t, "a packet there and one back", func() bool {
					a.e.SendMedia(b.name(), Video, []byte(big))
					b.e.SendMedia(a.name(), Audio, []byte("y"))
					return b.frameCount() > i && b.mediaCount() > i && a.mediaCount() > i
				})
			}
			b.mu.Lock()
			if b.media[0] != big {
				t.Error("media was corrupted")
			}
			b.mu.Unlock()
			if s := a.e.PortStats(); s.Datagrams != 0 || s.Heartbeats != 0 {
				t.Errorf("%+v", s)
			}
			got := a.report(b)
			if gso := a.e.peer(b.name()).up.Load().conn.ConnectionState().GSO; !gso && runtime.GOOS == "linux" {
				t.Error("no segmentation offload: quic-go does not detect the socket's capabilities")
			}
			t.Logf("RTT %v, minimum %v; %+v", got.RTT, got.MinRTT, got.Sent)
			if got.RTT <= 0 || got.Addr != b.addr {
				t.Errorf("%+v", got)
			}
			a.stop()
			b.stop()
			eventually(t, "the end of all goroutines", func() bool { return runtime.NumGoroutine() <= goroutines })
		})
	}
}

// Heartbeats and QUIC packets arrive together, and are read in one batch.
func TestMixedBatch(t *testing.T) {
	conn := testconn.ListenUDP(t)
	from := testconn.DialUDP(t, "udp", conn.LocalAddr().(*net.UDPAddr))
	second := testconn.DialUDP(t, "udp", conn.LocalAddr().(*net.UDPAddr))
	var others []string
	s := newSocket(conn, func(_ netip.AddrPort, datagram []byte) { others = append(others, string(datagram)) }).(*udpSocket)
	for _, datagram := range []string{"\x01a", "Q1", "\x02bb", "", "Q22", "\x3fc", "Q333", "\x01d"} {
		by := from
		if len(datagram) > 2 {
			by = second
		}
		if _, err := by.Write([]byte(datagram)); err != nil {
			t.Fatal(err)
		}
	}
	messages := make([]ipv4.Message, 8)
	for i := range messages {
		messages[i].Buffers = [][]byte{make([]byte, 1500)}
		messages[i].OOB = make([]byte, 128)
	}
	var quic []string
	for len(quic) < 3 {
		n, err := s.ReadBatch(messages, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range messages[:n] {
			quic = append(quic, string(m.Buffers[0][:m.N]))
			want := from
			if m.N > 2 {
				want = second
			}
			if m.Addr.String() != want.LocalAddr().String() {
				t.Errorf("from %v", m.Addr)
			}
		}
	}
	if strings.Join(quic, ",") != "Q1,Q22,Q333" || !strings.HasPrefix("\x01a,\x02bb,,\x3fc,\x01d", strings.Join(others, ",")) || len(others) < 4 {
		t.Errorf("QUIC %q, others %q", quic, others)
	}
}
