// Package acme gets the certificate that all nodes of a cluster show, from a public authority or one of the organisation's own, by ACME (RFC 8555). It
// is the driver of github.com/mholt/acmez; who orders when is decided by node/cert/acme/plan.
//
// Nothing is asked of an authority unless [Config.Directory] names one. By ordering, the operator agrees to its terms of service.
//
// # What all nodes know
//
// These are notes (node/internal/store):
//
//	acme account      the key of the account, so that all nodes order by one
//	acme order        the last order (plan.Order)
//	acme challenges   what the authority is to find while an order is under way
//	acme certificate  the certificate with its key (plan.Certificate)
//
// A node that orders nothing has them too: it shows the certificate and answers challenges, whichever node the authority asks.
//
// # An order
//
// The node whose turn it is writes down that it begins, makes an account if there is none, and orders. It tells all other nodes of each challenge before it
// tells the authority that it may look. Challenges are answered as
//
//	dns-01       TXT records of _acme-challenge.<domain> ([Service.TXT])
//	http-01      GET /.well-known/acme-challenge/<token> ([Service.ServeHTTP])
//	tls-alpn-01  a certificate for who asks by the protocol acme-tls/1 ([Service.ChallengeCertificate], RFC 8737)
//
// The domain with its wildcard takes the first, any other name one of the last two; when one fails the other is tried. Whatever goes wrong, the
// certificate before stays. Kinds of failures are those of RFC 8555 6.7 without their namespace, and the constants of package plan.
//
// # The account
//
// The cluster has one account. A new one is registered for another authority, for another [Binding], and when the authority has lost it.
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
	"github.com/atoll-mesh/atoll/node/cert/acme/plan"
)

// Names of notes.
const (
	accountNote     = "acme account"
	orderNote       = "acme order"
	challengesNote  = "acme challenges"
	certificateNote = "acme certificate"
)

const beat = time.Second

// Store are what all nodes know ([board.Keeper]).
type Store interface {
	Read(name string, into any) bool
	Write(name string, value any) error
	Broadcast(ctx context.Context) (missed []identity.Name)
	Synced() bool
}

// Config says for whom certificates are ordered, and where.
type Config struct {
	Directory   string // URL of the directory, "" to order nothing
	Domain      string
	Self        identity.Name
	Nodes       func() []plan.Node // that are alive, this one too
	ExpectPeers bool               // there should be others
	Store       Store
	Log         *slog.Logger

	Email   string         // contact of the account; "": none
	Profile string         // "": the authority's default
	Binding Binding        // zero: none
	Roots   *x509.CertPool // that vouch for the directory; nil: those of the system
}

// Service orders certificates and shows what was ordered. Its methods may be called at once from several goroutines.
type Service struct {
	cfg   Config
	since time.Time

	mu      sync.Mutex // guards
	shown   *tls.Certificate
	of      []byte                      // the leaf that shown was made of
	offered map[string]*tls.Certificate // for tls-alpn-01, by key authorization
}

// New returns a service that orders nothing before Run.
func New(cfg Config) *Service {
	return &Service{cfg: cfg, since: time.Now(), offered: map[string]*tls.Certificate{}}
}

// State is how certificates are ordered.
type State struct {
	plan.Plan
	Last plan.Order
	// Current is the certificate that all nodes have, without names when there is none.
	Current plan.Certificate
}

// State returns the last order and the next.
func (s *Service) State() State {
	var state State
	s.cfg.Store.Read(orderNote, &state.Last)
	s.cfg.Store.Read(certificateNote, &state.Current)
	state.Plan = plan.Next(plan.View{
		Now: time.Now(), Self: s.cfg.Self, Domain: s.cfg.Domain, Nodes: s.cfg.Nodes(), Started: s.since, ExpectPeers: s.cfg.ExpectPeers, Synced: s.cfg.Store.Synced(),
	}, state.Current, state.Last)
	return state
}

// Run orders what is due when it is this node's turn, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	if s.cfg.Directory == "" {
		return
	}
	ticker := time.NewTicker(beat)
	defer ticker.Stop()
	var consulted time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticker.C:
			switch state := s.State(); {
			case state.By != s.cfg.Self:
			case !now.Before(state.At):
				s.order(ctx, state.Plan)
			case now.Sub(consulted) > consultEvery:
				consulted = now
				s.consult(ctx, state.Current)
			}
		}
	}
}

// Certificate returns the certificate that all nodes have, or nil when there is none for the domain.
func (s *Service) Certificate() *tls.Certificate {
	var c plan.Certificate
	if !s.cfg.Store.Read(certificateNote, &c) || len(c.Chain) == 0 {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !bytes.Equal(s.of, c.Chain[0]) {
		made, err := assemble(c, s.cfg.Domain)
		if err != nil {
			s.cfg.Log.Error("the certificate that all nodes have cannot be used", "error", err)
		}
		s.shown, s.of = made, c.Chain[0]
	}
	return s.shown
}

func assemble(c plan.Certificate, domain string) (*tls.Certificate, error) {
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

// challenges are those that the authority may look for now.
func (s *Service) challenges() []acme.Challenge {
	var all []acme.Challenge
	s.cfg.Store.Read(challengesNote, &all)
	return all
}
