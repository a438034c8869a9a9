package acme

import (
	"cmp"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/mholt/acmez/v3"
	"github.com/mholt/acmez/v3/acme"

	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
)

const (
	requestTimeout   = 30 * time.Second
	broadcastTimeout = 6 * time.Second
	maxErrorLength   = 500 // bytes of an error that are replicated

	maxCAAIdentities = 3 // that are replicated; any one of them is enough
)

// order places the planned order and records the result.
func (s *Service) order(ctx context.Context, p issuance.Plan) {
	last := issuance.Order{By: s.cfg.Self, Directory: s.cfg.Directory, Names: p.Names, Began: time.Now(), Failures: p.Failures}
	s.recordOrder(last, p)
	s.broadcast(ctx) // so that no other node starts an order
	s.cfg.Log.Info("ordering a certificate", "authority", s.cfg.Directory, "names", p.Names)
	limited, cancel := context.WithTimeout(ctx, issuance.OrderTimeout)
	defer cancel()
	o := &activeOrder{Service: s, next: s.transport(), replace: p.Replace}
	c, err := o.obtain(limited, p)
	if ctx.Err() != nil { // the node is stopping; another node or the next start continues
		return
	}
	last.Ended = time.Now()
	if err == nil && !c.RenewAt().After(last.Ended) {
		err = fmt.Errorf("the new certificate is valid from %v to %v: is the clock of this machine right?", c.NotBefore, c.NotAfter)
	}
	previous, _ := s.storedKeys()
	if err == nil {
		c.Label = s.custody().Label(c.Key, previous.Label)
		err = s.cfg.Store.Write(certificateEntry, c) // fails for a very long chain
	}
	s.write(challengesEntry, []acme.Challenge{})
	if err != nil {
		last.Failures++
		last.Problem = failureKind(err)
		last.Error = truncate(err.Error())
		last.RetryAfter = o.retryAfter()
		last.CAA = o.caa
		s.recordOrder(last, p)
		s.cfg.Log.Warn("the certificate order failed; the previous certificate stays in use", "authority", s.cfg.Directory, "names", p.Names, "kind", last.Problem,
			"error", last.Error, "do", last.Remedy(), "again", s.State().At)
	} else {
		last.Failures = 0
		s.recordOrder(last, p)
		s.cfg.Log.Info("all nodes have a new certificate", "authority", s.cfg.Directory, "names", p.Names, "ends", c.NotAfter)
	}
	s.broadcast(ctx)
	if err == nil && p.Replace {
		s.revokeExposed(ctx, previous)
	}
}

func (s *Service) write(name string, value any) {
	if err := s.cfg.Store.Write(name, value); err != nil {
		s.cfg.Log.Error("cannot replicate the state of a certificate order", "error", err)
	}
}

func (s *Service) broadcast(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, broadcastTimeout)
	defer cancel()
	if missed := s.cfg.Store.Broadcast(ctx); len(missed) > 0 {
		s.cfg.Log.Warn("the certificate order was not replicated to some nodes, and fails if the CA validates against one of them; do they run this release?", "nodes", missed)
	}
}

// activeOrder is an order in progress. It solves the challenges and records the CA's Retry-After.
type activeOrder struct {
	*Service
	next    http.RoundTripper
	caa     []string // the CA's identities in CAA records
	replace bool     // exposed keys

	mu         sync.Mutex // guards the fields below
	pending    []acme.Challenge
	replicated bool
	retryAt    time.Time
}

var (
	_ acmez.Waiter      = (*activeOrder)(nil)
	_ http.RoundTripper = (*activeOrder)(nil)
)

// obtain orders the certificate of a plan.
func (o *activeOrder) obtain(ctx context.Context, p issuance.Plan) (issuance.Certificate, error) {
	client := o.solver(p.Names)
	if err := o.readDirectory(ctx, client.Client); err != nil {
		return issuance.Certificate{}, err
	}
	account, fresh, err := o.account(ctx, client.Client)
	if err != nil {
		return issuance.Certificate{}, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return issuance.Certificate{}, err
	}
	csr, err := acmez.NewCSR(key, p.Names)
	if err != nil {
		return issuance.Certificate{}, err
	}
	order, err := acmez.OrderParametersFromCSR(account, csr)
	if err != nil {
		return issuance.Certificate{}, err
	}
	order.Profile = o.cfg.Profile
	if p.Failures == 0 && !fresh { // after a failure, this field may be what the CA rejects
		order.Replaces = o.replaces(ctx, client.Client)
	}
	chains, err := client.ObtainCertificate(ctx, order)
	if err != nil {
		return issuance.Certificate{}, err
	}
	if len(chains) == 0 {
		return issuance.Certificate{}, errors.New("the CA returned no certificate")
	}
	return pack(o.cfg.Directory, chains[0].ChainPEM, key)
}

// solver returns a client that solves the challenges that suit the names.
func (o *activeOrder) solver(names []string) acmez.Client {
	solvers := map[string]acmez.Solver{acme.ChallengeTypeHTTP01: o, acme.ChallengeTypeTLSALPN01: o}
	var transport http.RoundTripper = o
	if issuance.HasWildcard(names) {
		solvers[acme.ChallengeTypeDNS01] = o
		transport = challengeFilter{next: o, domain: o.cfg.Domain}
	}
	return acmez.Client{Client: o.client(transport), ChallengeSolvers: solvers}
}

// readDirectory records the CA's metadata, and fails if the CA does not offer the profile.
func (o *activeOrder) readDirectory(ctx context.Context, client *acme.Client) error {
	directory, err := client.GetDirectory(ctx)
	if err != nil {
		return fmt.Errorf("read the directory: %w", err)
	}
	meta := cmp.Or(directory.Meta, &acme.DirectoryMeta{})
	for _, identity := range meta.CAAIdentities[:min(len(meta.CAAIdentities), maxCAAIdentities)] {
		o.caa = append(o.caa, truncate(identity))
	}
	if _, offered := meta.Profiles[o.cfg.Profile]; !offered && o.cfg.Profile != "" {
		return failure{issuance.InvalidProfile, fmt.Errorf("the CA has no profile %q; it offers %q", o.cfg.Profile, slices.Sorted(maps.Keys(meta.Profiles)))}
	}
	return nil
}

// replaces returns the previous certificate. CAs that support this exempt the order from rate limits (RFC 9773 5).
func (o *activeOrder) replaces(ctx context.Context, client *acme.Client) *x509.Certificate {
	var previous issuance.Certificate
	directory, err := client.GetDirectory(ctx)
	if err != nil || directory.RenewalInfo == "" || !o.cfg.Store.Read(certificateEntry, &previous) || previous.Directory != o.cfg.Directory || len(previous.Chain) == 0 {
		return nil
	}
	leaf, err := x509.ParseCertificate(previous.Chain[0])
	if err != nil {
		return nil
	}
	return leaf
}

func pack(directory string, chain []byte, key crypto.Signer) (issuance.Certificate, error) {
	c := issuance.Certificate{Directory: directory}
	for {
		var block *pem.Block
		block, chain = pem.Decode(chain)
		if block == nil {
			break
		}
		c.Chain = append(c.Chain, block.Bytes)
	}
	if len(c.Chain) == 0 {
		return c, errors.New("the CA returned no certificate")
	}
	leaf, err := x509.ParseCertificate(c.Chain[0])
	if err != nil {
		return c, fmt.Errorf("read the certificate: %w", err)
	}
	c.Names = leaf.DNSNames
	c.NotBefore = leaf.NotBefore
	c.NotAfter = leaf.NotAfter
	c.Key, err = x509.MarshalPKCS8PrivateKey(key)
	return c, err
}

// Present records a challenge.
func (o *activeOrder) Present(_ context.Context, c acme.Challenge) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	// not needed to answer it
	c.Error = nil
	c.URL = ""
	c.Status = ""
	o.pending = append(o.pending, c)
	o.replicated = false
	return nil
}

// Wait returns when the challenges are replicated to all nodes.
func (o *activeOrder) Wait(ctx context.Context, _ acme.Challenge) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.replicated {
		return nil
	}
	if err := o.cfg.Store.Write(challengesEntry, o.pending); err != nil {
		return err
	}
	o.broadcast(ctx)
	o.replicated = true
	return nil
}

// CleanUp removes a challenge. The peers learn of that at the end of the order.
func (o *activeOrder) CleanUp(_ context.Context, c acme.Challenge) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.pending = slices.DeleteFunc(o.pending, func(one acme.Challenge) bool { return one.Type == c.Type && one.Token == c.Token })
	return nil
}

// RoundTrip records the Retry-After header of a response that refuses a request.
func (o *activeOrder) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := o.next.RoundTrip(r)
	if err != nil || response.StatusCode != http.StatusTooManyRequests && response.StatusCode != http.StatusServiceUnavailable {
		return response, err
	}
	text := response.Header.Get("Retry-After")
	until, failed := http.ParseTime(text)
	if seconds, err := strconv.ParseUint(text, 10, 31); err == nil {
		until, failed = time.Now().Add(time.Duration(seconds)*time.Second), nil
	}
	if failed == nil {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.retryAt = until
	}
	return response, nil
}

func (o *activeOrder) retryAfter() time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.retryAt
}

// failure is an error with a kind that does not come from the CA.
type failure struct {
	kind string
	error
}

// failureKind classifies the error of an order.
func failureKind(err error) string {
	if f, ok := errors.AsType[failure](err); ok {
		return f.kind
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return issuance.CAUntrusted
	}
	var problem acme.Problem
	if !errors.As(err, &problem) {
		return issuance.CAUnreachable
	}
	if problem.Type == acme.ProblemTypeCompound && len(problem.Subproblems) > 0 {
		problem = problem.Subproblems[0].Problem
	}
	return strings.TrimPrefix(problem.Type, acme.ProblemTypeNamespace)
}

func truncate(text string) string {
	if len(text) > maxErrorLength {
		return strings.ToValidUTF8(text[:maxErrorLength], "") + " ..."
	}
	return text
}
