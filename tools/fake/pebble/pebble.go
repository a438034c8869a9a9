// Package pebble runs Let's Encrypt's pebble in the test's process as an ACME certificate authority. Nothing else trusts
// its certificates.
package pebble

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

	"github.com/atoll-mesh/atoll/tools/testconn"
)

// Config configures an [Authority].
type Config struct {
	HTTP, TLS int           // ports for the http-01 and tls-alpn-01 challenges
	Resolver  string        // host:port of its DNS server, queried over TCP
	Lifetime  time.Duration // of certificates; default 90 days
	// Bindings maps external account IDs to HMAC keys. If it is not empty, every account needs a binding.
	Bindings map[string][]byte
	// Profile is offered in place of "default".
	Profile string
}

// CAAIdentity is the authority's name in CAA records.
const CAAIdentity = "pebble.example"

// Authority is a running certificate authority.
type Authority struct {
	URL string // directory URL
	// Root is the path of the certificate that URL is served with, for SSL_CERT_FILE of other processes. This process
	// already trusts it.
	Root   string
	Issuer []byte       // PEM root of the issued certificates; not trusted by default
	Orders atomic.Int32 // orders requested so far
	// Override, if set, handles requests instead of pebble.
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
	body, _ := io.ReadAll(r.Body) // pebble rejects a truncated body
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

// RequestRenewal sets a certificate's suggested renewal time (ARI), as a CA does before a revocation.
func (a *Authority) RequestRenewal(t *testing.T, c *x509.Certificate, at time.Time) {
	t.Helper()
	window := map[string]any{"suggestedWindow": map[string]time.Time{"start": at, "end": at.Add(time.Minute)}}
	renewalInfo, err := json.Marshal(window)
	if err != nil {
		t.Fatal(err)
	}
	body, err := json.Marshal(map[string]string{
		"Certificate": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})), "ARIResponse": string(renewalInfo),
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

// Start runs an authority until the test ends. It disables pebble's validation delays and random rejections.
func Start(t *testing.T, cfg Config) *Authority {
	t.Helper()
	for name, value := range map[string]string{"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_AUTHZREUSE": "0"} {
		t.Setenv(name, value)
	}
	logger := log.New(io.Discard, "", 0)
	store := db.NewMemoryStore()
	for id, key := range cfg.Bindings {
		if err := store.AddExternalAccountKeyByID(id, base64.RawURLEncoding.EncodeToString(key)); err != nil {
			t.Fatal(err)
		}
	}
	issuer := ca.New(logger, store, "", "ecdsa", 0, 1, map[string]ca.Profile{cmp.Or(cfg.Profile, "default"): {ValidityPeriod: uint64(cfg.Lifetime.Seconds())}})
	front := wfe.New(logger, store, va.New(logger, cfg.HTTP, cfg.TLS, true, cfg.Resolver, store), issuer, []string{CAAIdentity}, true, len(cfg.Bindings) > 0, 0, 0)
	pebble := front.Handler()
	a := &Authority{manage: front.ManagementHandler(), Issuer: issuer.GetRootCert(0).PEM()}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/order-plz" {
			a.Orders.Add(1)
		}
		if override := a.Override.Load(); override != nil {
			(*override).ServeHTTP(w, r)
			return
		}
		a.record(r)
		pebble.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	original := http.DefaultTransport
	trusting := original.(*http.Transport).Clone()
	trusting.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
	trusting.TLSClientConfig.RootCAs.AddCert(server.Certificate())
	http.DefaultTransport = trusting
	t.Cleanup(func() { http.DefaultTransport = original })
	a.Root = filepath.Join(t.TempDir(), "root.pem")
	if err := os.WriteFile(a.Root, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	a.URL = server.URL + wfe.DirectoryPath
	return a
}

// Resolver runs a DNS server that answers every A query with 127.0.0.1 until the test ends, and returns its address.
func Resolver(t *testing.T) string {
	t.Helper()
	listener := testconn.Listen(t)
	server := &dns.Server{Listener: listener, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
		reply := new(dns.Msg).SetReply(query)
		if q := query.Question[0]; q.Qtype == dns.TypeA {
			reply.Answer = append(reply.Answer, &dns.A{Hdr: dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: net.IPv4(127, 0, 0, 1)})
		}
		_ = w.WriteMsg(reply) // the client retries
	})}
	go func() { _ = server.ActivateAndServe() }() // ends with its listener
	return listener.Addr().String()
}
