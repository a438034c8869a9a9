// Package cert holds the TLS certificate that the node presents to clients.
//
// There are three sources. An operator's certificate comes from two PEM files, which [Store.Reload] reads again.
// Without one the node presents the certificate that a CA issued to the cluster (node/cert/acme). While there is
// neither, the node creates a self-signed one: ECDSA P-256, for the domain, localhost and the configured addresses,
// valid for 397 days. It is stored with its key in the data folder, and replaced 30 days before it expires or when it
// no longer covers all names.
//
// Nothing runs in the background. A [Store] checks its source when a client connects, at most once every ten seconds,
// or once a second for the cluster's certificate. An unusable change is logged, and the previous certificate stays in
// use.
package cert

import (
	"crypto/tls"
	"log/slog"
	"math"
	"sync"
	"time"
)

// The minimum times between two checks of a source. memoryCheckInterval is for a source that only reads memory.
const (
	checkInterval       = 10 * time.Second
	memoryCheckInterval = time.Second
	never               = time.Duration(math.MaxInt64)
)

// source provides certificates.
type source interface {
	// next returns the certificate to use from now on, or nil to keep the current one.
	next(now time.Time) (*tls.Certificate, error)
}

// Store holds the current certificate and renews it from its source. Its methods are safe for concurrent use.
type Store struct {
	source   source
	now      func() time.Time
	interval time.Duration
	log      *slog.Logger

	mu        sync.Mutex
	current   *tls.Certificate
	lastCheck time.Time
}

func open(s source, now func() time.Time, log *slog.Logger) (*Store, error) {
	current, err := s.next(now())
	if err != nil {
		return nil, err
	}
	return &Store{source: s, now: now, interval: checkInterval, log: log, current: current, lastCheck: now()}, nil
}

// TLS returns a server configuration with the certificate, for HTTP/1.1 and HTTP/2.
func (s *Store) TLS() *tls.Config {
	return &tls.Config{
		MinVersion:     tls.VersionTLS12,
		NextProtos:     []string{"h2", "http/1.1"},
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.Current(), nil },
	}
}

// Current returns the certificate to present now.
func (s *Store) Current() *tls.Certificate {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.now().Sub(s.lastCheck) >= s.interval {
		s.renew()
	}
	return s.current
}

// Reload checks the source for a new certificate at once.
func (s *Store) Reload() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.renew()
}

func (s *Store) renew() {
	s.lastCheck = s.now()
	next, err := s.source.next(s.lastCheck)
	if err != nil {
		s.log.Error("cannot renew the certificate; the previous one stays in use", "error", err, "ends", s.current.Leaf.NotAfter)
		return
	}
	if next != nil {
		s.current = next
		s.log.Info("certificate renewed", "ends", next.Leaf.NotAfter)
	}
}
