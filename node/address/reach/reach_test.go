package reach

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/geo/dns"
	"github.com/atoll-mesh/atoll/geo/place"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/testconn"
	"github.com/atoll-mesh/atoll/tools/tier"
)

var loopback = netip.MustParseAddr("127.0.0.1")

// fakeCluster is a cluster with one peer.
type fakeCluster struct {
	addrs          []netip.Addr
	gossips, hears bool
	who            identity.Name
}

func (a fakeCluster) Addresses(identity.Name) []netip.Addr { return a.addrs }
func (a fakeCluster) PingGossip(identity.Name) bool        { return a.gossips }
func (a fakeCluster) LinkUp(identity.Name) bool            { return a.hears }

func (a fakeCluster) Identify(context.Context, netip.AddrPort) (identity.Name, error) {
	if a.who == "" {
		return "", errors.New("busy")
	}
	return a.who, nil
}

func do(t *testing.T, c Cluster, from netip.Addr, probes ...Probe) []string {
	t.Helper()
	response, err := Run(t.Context(), c, "ubiig7mfa4", from, Request{Probes: probes})
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, r := range response.Results {
		all = append(all, r.Error)
	}
	if len(all) != len(probes) {
		t.Fatalf("%d results", len(all))
	}
	return all
}

// silentPort returns a UDP port that never answers, and its socket.
func silentPort(t *testing.T) (netip.AddrPort, net.PacketConn) {
	t.Helper()
	conn := testconn.ListenUDP(t)
	return netip.MustParseAddrPort(conn.LocalAddr().String()), conn
}

func TestICEProbe(t *testing.T) {
	t.Parallel()
	e, err := edge.Listen(edge.Config{Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = e.Close() }()
	session, err := e.NewICESession(edge.Credentials{}, true)
	if err != nil {
		t.Fatal(err)
	}
	probe := Probe{Kind: ICE, Addr: e.Addr(), Ufrag: session.LocalCredentials().Ufrag, Pwd: session.LocalCredentials().Pwd}
	forged := probe
	forged.Pwd = "another password of 22 letters"
	if got := do(t, fakeCluster{}, loopback, probe, forged); got[0] != "" || got[1] != "no answer" {
		t.Errorf("%q", got)
	}
	session.Close()
	if got := do(t, fakeCluster{}, loopback, probe); got[0] != "no answer" {
		t.Errorf("after the ICE session closed: %q", got)
	}
}

func TestSTUNAndDNSProbes(t *testing.T) {
	t.Parallel()
	addr, conn := silentPort(t)
	go func() {
		b := make([]byte, 1500)
		for i := 0; ; i++ {
			n, from, err := conn.ReadFrom(b)
			if err != nil {
				return
			}
			m := &stun.Message{Raw: append([]byte{}, b[:n]...)}
			if i == 0 || m.Decode() != nil { // the first is lost
				continue
			}
			reply, _ := stun.Build(stun.NewTransactionIDSetter(m.TransactionID), stun.BindingSuccess, stun.Fingerprint)
			_, _ = conn.WriteTo([]byte("noise"), from)
			_, _ = conn.WriteTo(reply.Raw, from)
		}
	}()
	server, err := dns.Listen(dns.Config{
		Listen: []string{"127.0.0.1:0"}, Domain: "meet.example.org", Log: slog.New(slog.DiscardHandler),
		Locate: func(netip.Prefix) (place.Client, int) { return place.Client{}, 0 },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = server.Close() }()
	got := do(t, fakeCluster{}, loopback, Probe{Kind: STUN, Addr: addr}, Probe{Kind: DNS, Addr: server.Addrs()[0], Name: "meet.example.org"},
		Probe{Kind: DNS, Addr: server.Addrs()[0], Name: "example.com"})
	if got[0] != "" || got[1] != "" || !strings.Contains(got[2], "another server") {
		t.Errorf("%q", got)
	}
}

func TestUnreachablePorts(t *testing.T) {
	t.Parallel()
	l := testconn.Listen(t)
	open := netip.MustParseAddrPort(l.Addr().String())
	closed := netip.MustParseAddrPort(freeport.Get(t))
	quiet, _ := silentPort(t)
	began := time.Now()
	got := do(t, fakeCluster{hears: true}, loopback,
		Probe{Kind: TCP, Addr: open}, Probe{Kind: TCP, Addr: closed}, Probe{Kind: STUN, Addr: closed}, Probe{Kind: STUN, Addr: quiet},
		Probe{Kind: DNS, Addr: quiet, Name: "x.example"}, Probe{Kind: Gossip, Addr: open}, Probe{Kind: Link, Addr: open}, Probe{Kind: "telnet", Addr: open})
	want := []string{"", "connect: connection refused", "read: connection refused", "no answer", "no answer", "no answer", "", `unknown probe kind "telnet"`}
	for i := range want {
		if !strings.HasPrefix(got[i], want[i]) || want[i] == "" && got[i] != "" {
			t.Errorf("probe %d: %q, want %q", i, got[i], want[i])
		}
	}
	if took := time.Since(began); took > 2*probeTimeout && tier.Long() {
		t.Errorf("it took %v", took)
	}
}

// A router may forward a port to another machine that accepts connections.
func TestPortOfAnotherHostFails(t *testing.T) {
	t.Parallel()
	answer, status := "", http.StatusOK
	pages := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, answer)
	})
	for kind, server := range map[Owner]*httptest.Server{OwnerHTTP: httptest.NewServer(pages), OwnerHTTPS: httptest.NewTLSServer(pages)} {
		defer server.Close()
		probe := Probe{Kind: TCP, Addr: netip.MustParseAddrPort(server.Listener.Addr().String()), Owner: kind}
		for _, c := range []struct {
			answer string
			status int
			want   string
		}{
			{`{"node":"ubiig7mfa4"}`, http.StatusOK, ""},
			{"<title>Router</title>", http.StatusOK, "another machine answers"},
			{"not found", http.StatusNotFound, "another machine answers"},
			{"busy", http.StatusTooManyRequests, ""},
			{"broken", http.StatusBadGateway, ""},
		} {
			answer, status = c.answer, c.status
			if got := do(t, fakeCluster{}, loopback, probe); got[0] != c.want {
				t.Errorf("%s, %q: %q, want %q", kind, c.answer, got[0], c.want)
			}
		}
		probe.Owner = OwnerGossip
		for who, want := range map[identity.Name]string{"": "", "ubiig7mfa4": "", "abcdefghij": "another machine answers"} {
			if got := do(t, fakeCluster{who: who}, loopback, probe); got[0] != want {
				t.Errorf("gossip of %q: %q, want %q", who, got[0], want)
			}
		}
	}
}

// The cluster secret must not turn a node into a port scanner for its network.
func TestOnlyRequesterAddressesAreProbed(t *testing.T) {
	addr, conn := silentPort(t)
	other := netip.MustParseAddr("192.0.2.77")
	for _, ip := range []string{"127.0.0.1", "::ffff:127.0.0.1"} {
		if got := do(t, fakeCluster{}, other, Probe{Kind: STUN, Addr: netip.AddrPortFrom(netip.MustParseAddr(ip), addr.Port())}); got[0] != "not an address of the requesting node" {
			t.Errorf("%s: %q", ip, got)
		}
	}
	_ = conn.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
	if n, _, err := conn.ReadFrom(make([]byte, 100)); err == nil {
		t.Errorf("%d bytes arrived", n)
	}
	if got := do(t, fakeCluster{addrs: []netip.Addr{loopback}}, other, Probe{Kind: TCP, Addr: addr}); strings.Contains(got[0], "not an address") {
		t.Errorf("an address that it announces: %q", got)
	}
}

// FuzzHandle sends arbitrary requests from a requester without any address, so that nothing is probed.
func FuzzHandle(f *testing.F) {
	f.Add([]byte(`{"from":"ubiig7mfa4","probes":[{"kind":"tcp","addr":"192.0.2.1:80"},{"kind":"ice","addr":"[2001:db8::1]:10000","ufrag":"a","pwd":"b"}]}`))
	f.Add([]byte(`{"probes":[{}]}`))
	f.Fuzz(func(t *testing.T, request []byte) {
		var decoded Request
		if json.Unmarshal(request, &decoded) != nil {
			return
		}
		response, _ := Run(t.Context(), fakeCluster{}, "ubiig7mfa4", netip.Addr{}, decoded)
		if len(response.Results) > maxProbes {
			t.Fatalf("%d results", len(response.Results))
		}
	})
}
