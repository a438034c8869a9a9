package dns

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"runtime"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/tools/testconn"
)

// serve runs a server on loopback until the test ends, and then checks for leaked goroutines.
func serve(t *testing.T) *Server {
	t.Helper()
	before := runtime.NumGoroutine()
	s, err := Listen(Config{Listen: []string{"127.0.0.1:0"}, Domain: domain, Name: "eu", Locate: locate, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	s.Set(threeNodes())
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		for deadline := time.Now().Add(5 * time.Second); runtime.NumGoroutine() > before; time.Sleep(10 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Errorf("%d goroutines, %d before", runtime.NumGoroutine(), before)
				return
			}
		}
	})
	return s
}

// queryOver fails the test if there is no response.
func queryOver(t *testing.T, network string, s *Server, m *dns.Msg) *dns.Msg {
	t.Helper()
	client := dns.Client{Net: network, Timeout: 5 * time.Second}
	reply, _, err := client.Exchange(m, s.Addrs()[0].String())
	if err != nil {
		t.Fatalf("%s: %v", network, err)
	}
	return reply
}

func TestServesUDPAndTCP(t *testing.T) {
	s := serve(t)
	for _, network := range []string{"udp", "tcp"} {
		if got := addresses(queryOver(t, network, s, subnet(question(domain+".", dns.TypeA), "198.51.100.0/24"))); got != "192.0.2.3" {
			t.Errorf("%s: %s", network, got)
		}
	}
	s.Set(threeNodes()[1:])
	if got := addresses(queryOver(t, "udp", s, subnet(question(domain+".", dns.TypeA), "203.0.113.0/24"))); got != "192.0.2.2" {
		t.Errorf("after a node is gone: %s", got)
	}
}

func TestSerialIncreasesOnlyOnChange(t *testing.T) {
	s := socketlessServer(threeNodes())
	serial := func() uint32 {
		soa, ok := exchange(t, s, question(domain+".", dns.TypeSOA), false).Answer[0].(*dns.SOA)
		if !ok {
			t.Fatal("no SOA")
		}
		return soa.Serial
	}
	first := serial()
	s.Set(threeNodes())
	if got := serial(); got != first {
		t.Errorf("%d after %d without a change", got, first)
	}
	s.Set(threeNodes()[:2])
	s.Set(threeNodes())
	if got := serial(); got < first+2 {
		t.Errorf("%d after %d and two changes", got, first)
	}
}

func TestQueriesPerTCPConnection(t *testing.T) {
	s := serve(t)
	conn, err := dns.DialTimeout("tcp", s.Addrs()[0].String(), 5*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	for i := range maxQueriesPerConn + 1 {
		m := question(domain+".", dns.TypeSOA)
		err := conn.WriteMsg(m)
		var reply *dns.Msg
		if err == nil {
			reply, err = conn.ReadMsg()
		}
		if i == maxQueriesPerConn {
			if err == nil {
				t.Error("a query beyond the limit was answered")
			}
			return
		}
		if err != nil || reply.Id != m.Id {
			t.Fatalf("question %d: %v", i, err)
		}
	}
}

func TestIdleConnectionsAreEvicted(t *testing.T) {
	s := serve(t)
	var idle []net.Conn
	for range maxTCPConnsPerNetwork + 4 {
		conn := testconn.Dial(t, "tcp", s.Addrs()[0].String())
		idle = append(idle, conn)
		queryOver(t, "tcp", s, question(domain+".", dns.TypeSOA)) // by then the server has accepted conn
	}
	for i, conn := range idle {
		wait := 50 * time.Millisecond
		if i < 4 { // these are evicted
			wait = 5 * time.Second
		}
		_ = conn.SetReadDeadline(time.Now().Add(wait))
		_, err := conn.Read(make([]byte, 1))
		var timeout net.Error
		// The connections of queryOver count too, until the server sees them close.
		if open := errors.As(err, &timeout) && timeout.Timeout(); i < 4 && open || i >= len(idle)-8 && !open {
			t.Errorf("connection %d: %v", i, err)
		}
	}
	if got := s.Stats().Evicted; got < 4 {
		t.Errorf("%d evicted", got)
	}
}

func TestSurvivesRandomInput(t *testing.T) {
	s := serve(t)
	random := rand.NewChaCha8([32]byte{1})
	udp := testconn.Dial(t, "udp", s.Addrs()[0].String())
	b := make([]byte, 1200)
	for i := range 5000 {
		_, _ = random.Read(b)
		_, _ = udp.Write(b[:1+i%len(b)])
	}
	for i := range 50 {
		conn, err := net.Dial("tcp", s.Addrs()[0].String())
		if err != nil {
			t.Fatal(err)
		}
		_, _ = random.Read(b)
		if i%2 == 0 { // with a correct length prefix
			binary.BigEndian.PutUint16(b, uint16(len(b)-2))
		}
		_, _ = conn.Write(b)
		if i%3 == 0 {
			_ = conn.SetReadDeadline(time.Now().Add(time.Millisecond))
			_, _ = io.Copy(io.Discard, conn)
		}
		_ = conn.Close()
	}
	if got := addresses(queryOver(t, "tcp", s, question(domain+".", dns.TypeA))); got == "" {
		t.Error("no answer after garbage")
	}
	if s.Stats().Malformed == 0 {
		t.Error("no garbage is counted")
	}
}

func TestServesAtSeveralAddresses(t *testing.T) {
	s, err := Listen(Config{Listen: []string{"127.0.0.1:0", "127.0.0.3:0"}, Domain: domain, Locate: locate})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	for i, at := range s.Addrs() {
		for _, network := range []string{"udp", "tcp"} {
			if reply, err := Query(t.Context(), network, at, domain, dns.TypeSOA); err != nil || !reply.Authoritative || at.Addr().As4()[3] != byte(1+2*i) {
				t.Errorf("%v by %s: %+v, %v", at, network, reply, err)
			}
		}
	}
	if other, err := Listen(Config{Listen: []string{"127.0.0.1:0", s.Addrs()[1].String()}, Domain: domain, Locate: locate}); err == nil {
		_ = other.Close()
		t.Error("the second port is shared")
	}
}

func TestListenReportsPortInUse(t *testing.T) {
	s := serve(t)
	if other, err := Listen(Config{Listen: []string{s.Addrs()[0].String()}, Domain: domain, Locate: locate}); err == nil {
		_ = other.Close()
		t.Error("the port is shared")
	}
}

func BenchmarkAnswer(b *testing.B) {
	s := socketlessServer(threeNodes())
	raw, _ := subnet(question(domain+".", dns.TypeA), "198.51.100.0/24").Pack()
	b.ReportAllocs()
	for b.Loop() {
		if s.answer(noon, raw, resolver, false) == nil {
			b.Fatal("no answer")
		}
	}
}

// TestJoiningByName uses Go's resolver, as a node does that joins by the domain alone.
func TestJoiningByName(t *testing.T) {
	s := serve(t)
	resolver := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		var d net.Dialer
		return d.DialContext(ctx, network, s.Addrs()[0].String())
	}}
	_, services, err := resolver.LookupSRV(t.Context(), "atoll", "udp", domain)
	if err != nil || len(services) != 3 || services[0].Target != "eu.meet.example.org." || services[0].Port != 7946 {
		t.Fatalf("%+v, %v", services, err)
	}
	found, err := resolver.LookupNetIP(t.Context(), "ip", services[0].Target)
	if err != nil || len(found) != 2 {
		t.Errorf("%v, %v", found, err)
	}
	if _, err := resolver.LookupNetIP(t.Context(), "ip", "nobody."+domain+"."); err == nil {
		t.Error("an unknown name resolved")
	}
}
