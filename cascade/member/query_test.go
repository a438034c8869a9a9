package member

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

// seedClient returns a client at 10.7.7.7, outside the cluster.
func (w *world) seedClient(join ...string) SeedClient {
	return SeedClient{
		Network: simnet.Sockets{Host: w.net.Host("10.7.7.7")}, Name: identity.NewKey().Name(), Keyring: identity.NewKeyring(w.secret), Join: join,
		Resolver: noNames{}, Folder: &folder{files: map[string][]byte{}}, Log: slog.New(slog.DiscardHandler),
	}
}

func TestSeedClientLearnsDomainAndAddress(t *testing.T) {
	simulate(t, 1, func(w *world) {
		n := w.prepare("10.0.1.1")
		n.start(func(c *Config) { c.Domain = "meet.example.org" })
		s := w.seedClient("10.0.9.9", n.address()) // the first address is unused
		began := time.Now()
		a, err := s.QueryWithRetry(w.t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if a.Domain != "meet.example.org" || a.ClientAddr != netip.MustParseAddr("10.7.7.7") || a.From != n.name() {
			t.Errorf("%+v", a)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("a silent seed delayed the others: %v", took)
		}
		if a.RTT < 70*time.Millisecond || a.RTT > 100*time.Millisecond {
			t.Errorf("round trip %v", a.RTT)
		}
		if off := time.UnixMilli(a.Clock).Sub(a.Received.Add(-a.RTT / 2)); off.Abs() > 30*time.Millisecond {
			t.Errorf("in virtual time the clocks differ by %v", off)
		}
		if len(n.list.Members()) != 1 {
			t.Error("the querying node became a member")
		}
	})
}

func TestSeedClientQueriesKnownMembers(t *testing.T) {
	simulate(t, 1, func(w *world) {
		nodes := w.cluster(2)
		s := w.seedClient()
		s.Folder = nodes[1].folder
		w.within(10*time.Second, "a member is remembered", func() bool { b, err := s.Folder.Read(File); return err == nil && len(b) > 0 })
		if a, err := s.Query(w.t.Context()); err != nil || a.From != nodes[0].name() {
			t.Errorf("%+v, %v", a, err)
		}
	})
}

func TestSeedClientErrors(t *testing.T) {
	simulate(t, 1, func(w *world) {
		s := w.seedClient()
		if _, err := s.QueryWithRetry(w.t.Context()); !errors.Is(err, ErrNoSeeds) {
			t.Errorf("without seeds: %v", err)
		}
		began := time.Now()
		s.Join = []string{"nowhere.example"}
		ctx, cancel := context.WithTimeout(w.t.Context(), 5*time.Second)
		defer cancel()
		_, err := s.QueryWithRetry(ctx)
		if took := time.Since(began); err == nil || !strings.Contains(err.Error(), "no such host") || took < 4*time.Second || took > 6*time.Second {
			t.Errorf("unresolvable name: %v after %v", err, took)
		}
		n := w.prepare("10.0.1.1")
		n.start(func(c *Config) { c.Keyring = identity.NewKeyring(identity.NewSecret()) })
		s.Join = []string{n.address()}
		if _, err := s.Query(w.t.Context()); err == nil || !strings.Contains(err.Error(), errOtherSecret.Error()) {
			t.Errorf("another secret: %v", err)
		}
	})
}

func TestOversizedQueryIsNotSent(t *testing.T) {
	q := Query{From: identity.Name(strings.Repeat("x", maxMessageSize))}
	if _, err := newQueryCipher(identity.NewSecret()).write(io.Discard, nil, q, queryAAD); err == nil {
		t.Error("an oversized query was sent")
	}
}

// A client opens more than the maximum number of concurrent queries and never completes them.
func TestStalledQueriesDoNotBlockGossip(t *testing.T) {
	simulate(t, 1, func(w *world) {
		n := w.add()
		e := newQueryCipher(w.secret)
		s := w.seedClient()
		for range 2 * maxConcurrentQueries {
			conn, err := s.Network.DialContext(w.t.Context(), "tcp", n.list.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			if _, err := conn.Write(e.label); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Second)
		if _, err := SendQuery(w.t.Context(), s.Network, w.secret, n.list.Addr(), Query{}); err == nil {
			t.Error("a query above the limit was answered")
		}
		w.add(n.address())
		w.within(5*time.Second, "others join meanwhile", converged(w.nodes...))
		time.Sleep(labelTimeout)
		if _, err := SendQuery(w.t.Context(), s.Network, w.secret, n.list.Addr(), Query{}); err != nil {
			t.Errorf("after the timeout: %v", err)
		}
		w.within(5*time.Second, "no stream is left", func() bool { return streams(n) == 0 })
	})
}

// The server encrypts its response for a different query's nonce.
func TestResponseIsBoundToItsQuery(t *testing.T) {
	secret := identity.NewSecret()
	e := newQueryCipher(secret)
	l := testconn.Listen(t)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer func() { _ = conn.Close() }()
		_, _ = io.ReadFull(conn, make([]byte, len(e.label)))
		var q Query
		if _, err := e.read(conn, &q, queryAAD); err == nil {
			_, _ = e.write(conn, nil, Response{Domain: "evil.example"}, append(append([]byte{}, responseAAD...), make([]byte, nonceSize)...))
		}
	}()
	if a, err := SendQuery(t.Context(), Sockets{}, secret, netip.MustParseAddrPort(l.Addr().String()), Query{}); err == nil {
		t.Errorf("accepted: %+v", a)
	}
}

func TestDomainMismatchIsLogged(t *testing.T) {
	simulate(t, 1, func(w *world) {
		a, b, c := w.prepare("10.0.1.1"), w.prepare("10.0.2.1"), w.prepare("10.0.3.1")
		a.start(func(c *Config) { c.Domain = "a.example" })
		b.start(func(c *Config) { c.Domain, c.Join = "b.example", []string{a.address()} })
		c.start(func(c *Config) { c.Domain, c.Join = "a.example", []string{a.address()} })
		w.within(10*time.Second, "they are one cluster", converged(a, b, c))
		time.Sleep(time.Minute)
		if got := a.lines.with("serves a different domain", "theirs=b.example"); len(got) == 0 {
			t.Errorf("lines %q", a.lines.String())
		}
		if got := a.lines.with("theirs=a.example"); len(got) > 0 {
			t.Errorf("lines %q", got)
		}
	})
}

// FuzzQuery reads arbitrary input, either raw or correctly encrypted.
func FuzzQuery(f *testing.F) {
	e := newQueryCipher(identity.NewSecret())
	f.Add([]byte(`{"from":"ubiig7mfa4","task":{}}`), true)
	f.Add([]byte(`{"task":"`), true)
	f.Add(append([]byte{queryVersion}, make([]byte, 40)...), false)
	f.Fuzz(func(t *testing.T, b []byte, sealed bool) {
		if sealed {
			nonce := make([]byte, nonceSize)
			size := len(b) + e.aead.Overhead()
			b = append([]byte{queryVersion}, e.aead.Seal(append(nonce, byte(size>>8), byte(size)), nonce, b, queryAAD)...)
		}
		var q Query
		_, err := e.read(strings.NewReader(string(b)), &q, queryAAD)
		if err == nil && !sealed {
			t.Fatal("accepted unauthenticated input")
		}
	})
}
