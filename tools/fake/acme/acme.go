// Package acme is a real ACME authority for tests: Let's Encrypt's pebble, in the test's process. Its certificates are worth nothing elsewhere.
package acme

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/letsencrypt/pebble/v2/ca"
	"github.com/letsencrypt/pebble/v2/db"
	"github.com/letsencrypt/pebble/v2/va"
	"github.com/letsencrypt/pebble/v2/wfe"
	"github.com/miekg/dns"
)

// Config says where the authority looks for what it asks for.
type Config struct {
	HTTP, TLS int           // ports of http-01 and tls-alpn-01
	Resolver  string        // that it looks names up with, by TCP: host:port
	Lifetime  time.Duration // of certificates; 0: 90 days
	// Bindings are the HMAC keys of external accounts, by their identifier. With any, every account needs one.
	Bindings map[string][]byte
	// Profile is offered in place of "default".
	Profile string
}

// CAAIdentity is what CAA records call the authority.
const CAAIdentity = "pebble.example"

// Authority is one that runs.
type Authority struct {
	URL string // of its directory
	// Root is a file with the certificate that vouches for the URL: SSL_CERT_FILE of other processes. This one trusts it already.
	Root   string
	Issuer []byte       // PEM of the root of its certificates, which nothing trusts by itself
	Orders atomic.Int32 // that were asked for
	// Override answers in its place, when it is set.
	Override atomic.Pointer[http.Handler]
	manage   http.Handler

	mu       sync.Mutex
	payloads []string
}

// Payloads returns the JSON of the signed requests so far.
func (a *Authority) Payloads() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.payloads)
}

func (a *Authority) record(r *http.Request) {
	body, _ := io.ReadAll(r.Body) // pebble refuses what is cut short
	r.Body = io.NopCloser(bytes.NewReader(body))
	var signed struct{ Payload string }
	if json.Unmarshal(body, &signed) != nil {
		return
	}
	if payload, err := base64.RawURLEncoding.DecodeString(signed.Payload); err == nil {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.payloads = append(a.payloads, string(payload))
	}
}

// RequestRenewal has the authority want a certificate renewed at some time, as it does when it is to be revoked.
func (a *Authority) RequestRenewal(t *testing.T, c *x509.Certificate, at time.Time) {
	t.Helper()
	window := map[string]any{"suggestedWindow": map[string]time.Time{"start": at, "end": at.Add(time.Minute)}}
	says, err := json.Marshal(window)
	if err != nil {
		t.Fatal(err)
	}
	body, err := json.Marshal(map[string]string{
		"Certificate": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})), "ARIResponse": string(says),
	})
	if err != nil {
		t.Fatal(err)
	}
	answer, request := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/set-renewal-info/", bytes.NewReader(body))
	request.Header.Set("User-Agent", "test")
	a.manage.ServeHTTP(answer, request)
	if answer.Code != http.StatusOK {
		t.Fatal(answer.Body)
	}
}

// Start runs an authority until the test ends. It asks without the pauses and refuses without the dice that pebble has for its users.
func Start(t *testing.T, cfg Config) *Authority {
	t.Helper()
	for name, value := range map[string]string{"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_AUTHZREUSE": "0"} {
		t.Setenv(name, value)
	}
	quiet := log.New(io.Discard, "", 0)
	store := db.NewMemoryStore()
	for id, key := range cfg.Bindings {
		if err := store.AddExternalAccountKeyByID(id, base64.RawURLEncoding.EncodeToString(key)); err != nil {
			t.Fatal(err)
		}
	}
	issuer := ca.New(quiet, store, "", "ecdsa", 0, 1, map[string]ca.Profile{cmp.Or(cfg.Profile, "default"): {ValidityPeriod: uint64(cfg.Lifetime.Seconds())}})
	front := wfe.New(quiet, store, va.New(quiet, cfg.HTTP, cfg.TLS, true, cfg.Resolver, store), issuer, []string{CAAIdentity}, true, len(cfg.Bindings) > 0, 0, 0)
	pebble := front.Handler()
	a := &Authority{manage: front.ManagementHandler(), Issuer: issuer.GetRootCert(0).PEM()}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/order-plz" {
			a.Orders.Add(1)
		}
		if instead := a.Override.Load(); instead != nil {
			(*instead).ServeHTTP(w, r)
			return
		}
		a.record(r)
		pebble.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	usual := http.DefaultTransport
	trusting := usual.(*http.Transport).Clone()
	trusting.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
	trusting.TLSClientConfig.RootCAs.AddCert(server.Certificate())
	http.DefaultTransport = trusting
	t.Cleanup(func() { http.DefaultTransport = usual })
	a.Root = filepath.Join(t.TempDir(), "root.pem")
	if err := os.WriteFile(a.Root, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	a.URL = server.URL + wfe.DirectoryPath
	return a
}

// Resolver answers every question for an IPv4 address with 127.0.0.1, until the test ends, and returns where it does.
func Resolver(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &dns.Server{Listener: listener, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
		reply := new(dns.Msg).SetReply(query)
		if q := query.Question[0]; q.Qtype == dns.TypeA {
			reply.Answer = append(reply.Answer, &dns.A{Hdr: dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: net.IPv4(127, 0, 0, 1)})
		}
		_ = w.WriteMsg(reply) // who does not get it asks again
	})}
	go func() { _ = server.ActivateAndServe() }() // ends with its listener
	t.Cleanup(func() { _ = listener.Close() })
	return listener.Addr().String()
}
