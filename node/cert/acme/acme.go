// Package acme obtains the certificate that all nodes of a cluster present, from a public or private certificate
// authority (CA), using ACME (RFC 8555). It is the driver of github.com/mholt/acmez; node/cert/acme/issuance decides which
// node orders, and when.
//
// No CA is contacted unless [Options.Directory] names one. By ordering, the operator agrees to the CA's terms of
// service.
//
// # Shared state
//
// These entries are in the replicated store (node/mesh/store):
//
//	acme account      the account key, so that all nodes use one account
//	acme order        the last order (issuance.Order)
//	acme challenges   the pending challenges while an order is in progress
//	acme certificate  the certificate with its key (issuance.Certificate)
//
// A node that does not order has them too: it presents the certificate and answers challenges, because the CA may
// contact any node.
//
// # Orders
//
// The node whose turn it is records the start of the order, registers an account if there is none, and orders. It
// replicates each challenge to all peers before it asks the CA to validate it. Challenges are answered as follows:
//
//	dns-01       TXT records of _acme-challenge.<domain> ([Service.TXT])
//	http-01      GET /.well-known/acme-challenge/<token> ([Service.ServeHTTP])
//	tls-alpn-01  a certificate for the ALPN protocol acme-tls/1 ([Service.ChallengeCertificate], RFC 8737)
//
// The domain with its wildcard uses the first. Any other name uses one of the last two, and the other if that fails.
// After any failure the previous certificate stays in use. Failure kinds are the problem types of RFC 8555 6.7 without
// their namespace, and the constants of package issuance.
//
// # Account
//
// The cluster has one account. A new one is registered for another CA, for another [Binding], and when the CA no longer
// knows the account.
//
// # Removed secrets
//
// Both keys carry a issuance.Label. Once a secret on it is removed, one order changes the account's key and gets a new
// certificate, and then revokes the old one.
package acme

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/mholt/acmez/v3/acme"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
)

// Names of the entries in the replicated store.
const (
	accountEntry     = "acme account"
	orderEntry       = "acme order"
	challengesEntry  = "acme challenges"
	certificateEntry = "acme certificate"
)

const tickInterval = time.Second

// Store is the replicated store (node/mesh/store).
type Store interface {
	Read(name string, into any) bool
	Write(name string, value any) error
	Broadcast(ctx context.Context) (missed []identity.Name)
	Synced() bool
}

// Config names the CA and the domain.
type Config struct {
	Options // after New, only Run uses them

	Domain      string
	Self        identity.Name
	Nodes       func() []issuance.Node  // the live nodes, including this one
	ExpectPeers bool                    // the node is configured to be in a cluster
	Custody     func() issuance.Custody // nil: keys are never replaced
	Store       Store
	Log         *slog.Logger
}

// Options are the settings that [Service.SetOptions] can change.
type Options struct {
	Directory string         // URL of the CA's directory; "" to order nothing
	Email     string         // contact of the account; optional
	Profile   string         // "" for the CA's default
	Binding   Binding        // optional
	Roots     *x509.CertPool // trusted for the directory; nil for the system's roots
}

func (o Options) equal(p Options) bool {
	return o.Directory == p.Directory && o.Email == p.Email && o.Profile == p.Profile &&
		o.Binding.KeyID == p.Binding.KeyID && bytes.Equal(o.Binding.Key, p.Binding.Key) && o.Roots.Equal(p.Roots)
}

// Service orders certificates and provides the current one. Its methods are safe for concurrent use.
type Service struct {
	cfg     Config
	started time.Time

	mu             sync.Mutex // guards the fields below
	options        Options
	reconfigured   time.Time // when options last changed
	current        *tls.Certificate
	currentLeaf    []byte                      // the DER leaf from which current was built
	challengeCerts map[string]*tls.Certificate // for tls-alpn-01, by key authorization
}

// New returns a service that orders nothing until Run is called.
func New(cfg Config) *Service {
	return &Service{cfg: cfg, options: cfg.Options, started: time.Now(), challengeCerts: map[string]*tls.Certificate{}}
}

// SetOptions applies to the orders that have not begun. The current certificate stays in use until one of them succeeds.
func (s *Service) SetOptions(options Options) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !options.equal(s.options) {
		s.options = options
		s.reconfigured = time.Now()
	}
}

// Directory returns the URL of the current CA, or "".
func (s *Service) Directory() string {
	options, _ := s.latestOptions()
	return options.Directory
}

func (s *Service) latestOptions() (options Options, since time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.options, s.reconfigured
}

// State is the status of certificate ordering.
type State struct {
	issuance.Plan
	Last issuance.Order
	// Current is the cluster's certificate. It has no names if there is none.
	Current issuance.Certificate
	// Exposed says that holders of a removed secret may know the key of the certificate or of the account.
	Exposed bool
}

// State returns the last order and the next.
func (s *Service) State() State {
	var state State
	s.cfg.Store.Read(orderEntry, &state.Last)
	c, a := s.storedKeys()
	custody := s.custody()
	state.Current = c
	state.Exposed = custody.Exposed(c.Key, c.Label) || custody.Exposed(a.Key, a.Label)
	_, reconfigured := s.latestOptions()
	state.Plan = issuance.Next(issuance.View{
		Now: time.Now(), Self: s.cfg.Self, Domain: s.cfg.Domain, Nodes: s.cfg.Nodes(), Started: s.started, ExpectPeers: s.cfg.ExpectPeers, Synced: s.cfg.Store.Synced(),
		Reconfigured: reconfigured,
		Custody:      custody, Exposed: state.Exposed,
	}, state.Current, state.Last)
	return state
}

// Run places the orders that are due when it is this node's turn, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	var lastRenewalCheck time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticker.C:
			s.cfg.Options, _ = s.latestOptions()
			if s.cfg.Directory == "" {
				continue
			}
			switch state := s.State(); {
			case state.By != s.cfg.Self:
			case !now.Before(state.At):
				s.order(ctx, state.Plan)
			case now.Sub(lastRenewalCheck) > renewalInfoInterval:
				lastRenewalCheck = now
				s.checkRenewalInfo(ctx, state.Current)
			default:
				s.widenLabels(now)
			}
		}
	}
}

// Certificate returns the cluster's certificate, or nil if there is none for the domain.
func (s *Service) Certificate() *tls.Certificate {
	var c issuance.Certificate
	if !s.cfg.Store.Read(certificateEntry, &c) || len(c.Chain) == 0 {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !bytes.Equal(s.currentLeaf, c.Chain[0]) {
		certificate, err := assemble(c, s.cfg.Domain)
		if err != nil {
			s.cfg.Log.Error("the cluster's certificate cannot be used", "error", err)
		}
		s.current = certificate
		s.currentLeaf = c.Chain[0]
	}
	return s.current
}

func assemble(c issuance.Certificate, domain string) (*tls.Certificate, error) {
	leaf, err := x509.ParseCertificate(c.Chain[0])
	if err != nil {
		return nil, fmt.Errorf("read the certificate: %w", err)
	}
	if err := leaf.VerifyHostname(domain); err != nil {
		return nil, err
	}
	key, err := x509.ParsePKCS8PrivateKey(c.Key)
	if err != nil {
		return nil, fmt.Errorf("read the key: %w", err)
	}
	return &tls.Certificate{Certificate: c.Chain, PrivateKey: key, Leaf: leaf}, nil
}

// challenges returns the challenges that the CA may validate now.
func (s *Service) challenges() []acme.Challenge {
	var all []acme.Challenge
	s.cfg.Store.Read(challengesEntry, &all)
	return all
}
