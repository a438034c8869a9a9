package acme

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/lww"
	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
	"github.com/atoll-mesh/atoll/tools/fake/pebble"
	"github.com/atoll-mesh/atoll/tools/testconn"
)

const domain = "meet.example.org"

// sharedStore is the store of all nodes of a test.
type sharedStore struct {
	mu      sync.Mutex
	entries lww.Map
	full    bool // writing a certificate fails
}

func (w *sharedStore) Read(name string, into any) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.entries.Read(name, into)
}

func (w *sharedStore) Write(name string, value any) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.full && name == certificateEntry {
		return errors.New("too large")
	}
	return w.entries.Write(time.Now(), "a", name, value)
}

func (w *sharedStore) Broadcast(context.Context) []identity.Name { return nil }
func (w *sharedStore) Synced() bool                              { return true }

func service(w *sharedStore, self identity.Name, url string) *Service {
	return New(Config{Options: Options{Directory: url}, Domain: domain, Self: self, Store: w, Log: slog.New(slog.DiscardHandler), Nodes: func() []issuance.Node {
		return []issuance.Node{{Name: "a", DirectoryHash: issuance.HashDirectory(url)}}
	}})
}

// serve answers http-01 and tls-alpn-01 for a service, as a node does, and returns the ports.
func serve(t *testing.T, s *Service, http1, alpn bool) (int, int) {
	t.Helper()
	clear, secure := httptest.NewUnstartedServer(s), httptest.NewUnstartedServer(http.NotFoundHandler())
	if !http1 {
		clear.Config.Handler = http.NotFoundHandler()
	}
	clear.Start()
	secure.TLS = &tls.Config{NextProtos: []string{"h2", ALPNProtocol}, GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if c := s.ChallengeCertificate(hello); c != nil && alpn {
			return c, nil
		}
		return nil, errors.New("none")
	}}
	secure.StartTLS()
	t.Cleanup(clear.Close)
	t.Cleanup(secure.Close)
	port := func(s *httptest.Server) int { return s.Listener.Addr().(*net.TCPAddr).Port }
	return port(clear), port(secure)
}

// order has a node order a certificate for names, and returns the result.
func order(t *testing.T, s *Service, names ...string) issuance.Order {
	t.Helper()
	s.order(t.Context(), issuance.Plan{By: "a", Names: names})
	return s.State().Last
}

// One node orders, and the CA validates against another.
func TestWithoutDNS(t *testing.T) {
	for name, c := range map[string]struct{ http, alpn bool }{"http-01": {true, false}, "tls-alpn-01": {false, true}} {
		t.Run(name, func(t *testing.T) {
			w := &sharedStore{entries: lww.Map{}}
			validated := service(w, "b", "")
			clear, secure := serve(t, validated, c.http, c.alpn)
			a := pebble.Start(t, pebble.Config{HTTP: clear, TLS: secure, Resolver: pebble.Resolver(t)})
			if last := order(t, service(w, "a", a.URL), domain); last.Failures != 0 {
				t.Fatalf("%+v", last)
			}
			current := validated.Certificate()
			if current == nil || !slices.Equal(current.Leaf.DNSNames, []string{domain}) || len(current.Certificate) < 2 {
				t.Fatalf("the other node presents %+v", current)
			}
			if again := validated.Certificate(); again != current {
				t.Error("the certificate is read each time")
			}
			if validated.TXT() != nil || len(validated.challenges()) != 0 {
				t.Error("challenges stay")
			}
		})
	}
}

// TestWildcard answers the CA's TXT queries, and orders twice with one account.
func TestWildcard(t *testing.T) {
	w := &sharedStore{entries: lww.Map{}}
	answering := service(w, "b", "")
	a := pebble.Start(t, pebble.Config{Resolver: txt(t, answering)})
	var account string
	for _, node := range []identity.Name{"a", "b"} {
		if last := order(t, service(w, node, a.URL), domain, "*."+domain); last.Failures != 0 {
			t.Fatalf("%+v", last)
		}
		if now := string(w.entries[accountEntry].Value); account != "" && now != account {
			t.Error("each node has an account of its own")
		} else {
			account = now
		}
	}
	c := answering.Certificate()
	if c.Leaf.VerifyHostname("node."+domain) != nil || c.Leaf.VerifyHostname(domain) != nil {
		t.Errorf("it is for %v", c.Leaf.DNSNames)
	}
	for name, size := range map[string]int{certificateEntry: lww.MaxValueSize / 2, challengesEntry: lww.MaxValueSize / 4} {
		if n := len(w.entries[name].Value); n > size {
			t.Errorf("%s has %d bytes", name, n)
		}
	}
	if next := service(w, "a", a.URL).State(); !next.At.After(time.Now().Add(50 * 24 * time.Hour)) {
		t.Errorf("the next one is ordered at %v", next.At)
	}
}

// The CA asks for renewal at once instead of after two months.
func TestEarlyRenewal(t *testing.T) {
	w := &sharedStore{entries: lww.Map{}}
	answering := service(w, "b", "")
	clear, secure := serve(t, answering, true, true)
	a := pebble.Start(t, pebble.Config{HTTP: clear, TLS: secure, Resolver: pebble.Resolver(t)})
	s := service(w, "a", a.URL)
	if last := order(t, s, domain); last.Failures != 0 {
		t.Fatalf("%+v", last)
	}
	usual := s.State()
	s.checkRenewalInfo(t.Context(), usual.Current)
	if now := s.State(); !now.At.Equal(usual.At) {
		t.Errorf("renewed at %v, and not at %v", now.At, usual.At)
	}
	current := answering.Certificate()
	a.RequestRenewal(t, current.Leaf, time.Now())
	s.checkRenewalInfo(t.Context(), usual.Current)
	if now := s.State(); now.At.After(time.Now().Add(time.Hour)) {
		t.Errorf("renewed at %v", now.At)
	}
	if last := order(t, s, domain); last.Failures != 0 || answering.Certificate().Leaf.Equal(current.Leaf) {
		t.Errorf("%+v", last)
	}
}

func txt(t *testing.T, s *Service) string {
	t.Helper()
	listener := testconn.Listen(t)
	server := &dns.Server{Listener: listener, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
		reply := new(dns.Msg).SetReply(query)
		q := query.Question[0]
		if q.Qtype == dns.TypeA && !dns.IsSubDomain(domain+".", q.Name) {
			reply.Answer = append(reply.Answer, &dns.A{Hdr: dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: net.IPv4(127, 0, 0, 1)})
		}
		for _, text := range s.TXT() {
			if q.Name != "_acme-challenge."+domain+"." {
				break
			}
			h := dns.RR_Header{Name: q.Name, Rrtype: dns.TypeTXT, Class: dns.ClassINET}
			reply.Answer = append(reply.Answer, &dns.TXT{Hdr: h, Txt: []string{text}})
		}
		_ = w.WriteMsg(reply)
	})}
	go func() { _ = server.ActivateAndServe() }()
	return listener.Addr().String()
}

// Each failure gets the right kind, and the previous certificate stays.
func TestFailures(t *testing.T) {
	w := &sharedStore{entries: lww.Map{}}
	answering := service(w, "b", "")
	clear, secure := serve(t, answering, true, true)
	a := pebble.Start(t, pebble.Config{HTTP: clear, TLS: secure, Resolver: pebble.Resolver(t)})
	s := service(w, "a", a.URL)
	if last := order(t, s, domain); last.Failures != 0 {
		t.Fatalf("%+v", last)
	}
	before := answering.Certificate()
	limited := http.Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodHead { // nonce requests succeed
			w.Header().Set("Replay-Nonce", "nonce")
			return
		}
		w.Header().Set("Content-Type", "application/problem+json")
		w.Header().Set("Retry-After", "7200")
		w.WriteHeader(http.StatusTooManyRequests)
		_ = json.NewEncoder(w).Encode(map[string]any{"type": "urn:ietf:params:acme:error:rateLimited", "detail": "too many certificates already issued"})
	}))
	broken := http.Handler(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	for _, c := range []struct {
		name    string
		instead *http.Handler
		names   []string
		kind    string
		message string
		until   time.Duration
	}{
		{"CA unreachable", &broken, []string{domain}, issuance.CAUnreachable, "EOF", 0},
		{"rate limited", &limited, []string{domain}, "rateLimited", "too many certificates already issued", 2 * time.Hour},
		{"does not find the TXT record", nil, []string{domain, "*." + domain}, "unauthorized", "", 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			a.Override.Store(c.instead)
			last := order(t, s, c.names...)
			if last.Failures != 1 || last.Problem != c.kind || !strings.Contains(last.Error, c.message) {
				t.Errorf("%+v, want %s", last, c.kind)
			}
			if until := time.Until(last.RetryAfter); c.until > 0 && (until > c.until || until < c.until-time.Minute) {
				t.Errorf("Retry-After is %v", last.RetryAfter)
			}
			if answering.Certificate() != before {
				t.Error("the previous certificate is gone")
			}
		})
	}
	a.Override.Store(nil)
	w.full = true
	if last := order(t, s, domain); last.Failures != 1 || last.Error != "too large" { // otherwise the next order would follow soon
		t.Errorf("a certificate that cannot be stored: %+v", last)
	}
}
