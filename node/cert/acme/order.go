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

	"github.com/atoll-mesh/atoll/node/cert/acme/plan"
)

const (
	requestTime = 30 * time.Second
	tellTime    = 6 * time.Second
	longestText = 500 // bytes of an error that all nodes keep

	maxCAAIdentities = 3 // that all nodes keep; any one of them is enough
)

// order makes the order of a plan and writes down how it went.
func (s *Service) order(ctx context.Context, p plan.Plan) {
	last := plan.Order{By: s.cfg.Self, Directory: s.cfg.Directory, Names: p.Names, Began: time.Now(), Failures: p.Failures}
	s.write(orderNote, last)
	s.tell(ctx) // so that nobody else begins
	s.cfg.Log.Info("ordering a certificate", "authority", s.cfg.Directory, "names", p.Names)
	limited, cancel := context.WithTimeout(ctx, plan.OrderTimeout)
	defer cancel()
	o := &ordering{Service: s, next: s.transport()}
	c, err := o.obtain(limited, p)
	if ctx.Err() != nil { // the node stops: another one, or its next start, goes on
		return
	}
	last.Ended = time.Now()
	if err == nil && !c.RenewAt().After(last.Ended) {
		err = fmt.Errorf("the new certificate holds from %v to %v: is the clock of this machine right?", c.NotBefore, c.NotAfter)
	}
	if err == nil {
		err = s.cfg.Store.Write(certificateNote, c) // one with a very long chain does not fit
	}
	s.write(challengesNote, []acme.Challenge{})
	if err != nil {
		last.Failures++
		last.Problem, last.Error, last.RetryAfter = kind(err), cut(err.Error()), o.until()
		last.CAA = o.caa
		s.write(orderNote, last)
		s.cfg.Log.Warn("no certificate from the authority; the one before stays", "authority", s.cfg.Directory, "names", p.Names, "kind", last.Problem,
			"error", last.Error, "do", last.Remedy(), "again", s.State().At)
	} else {
		last.Failures = 0
		s.write(orderNote, last)
		s.cfg.Log.Info("all nodes have a new certificate", "authority", s.cfg.Directory, "names", p.Names, "ends", c.NotAfter)
	}
	s.tell(ctx)
}

func (s *Service) write(name string, value any) {
	if err := s.cfg.Store.Write(name, value); err != nil {
		s.cfg.Log.Error("the other nodes cannot be told of an order", "error", err)
	}
}

func (s *Service) tell(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, tellTime)
	defer cancel()
	if missed := s.cfg.Store.Broadcast(ctx); len(missed) > 0 {
		s.cfg.Log.Warn("some nodes know nothing of an order of a certificate, which fails when the authority asks one of them; do they run this release?", "nodes", missed)
	}
}

// ordering is one order under way: the solver of its challenges, and what the authority says of pauses.
type ordering struct {
	*Service
	next http.RoundTripper
	caa  []string // what CAA records call the authority

	mu    sync.Mutex // guards
	open  []acme.Challenge
	told  bool
	pause time.Time
}

var (
	_ acmez.Waiter      = (*ordering)(nil)
	_ http.RoundTripper = (*ordering)(nil)
)

// obtain orders the certificate of a plan.
func (o *ordering) obtain(ctx context.Context, p plan.Plan) (plan.Certificate, error) {
	client := o.solver(p.Names)
	if err := o.readDirectory(ctx, client.Client); err != nil {
		return plan.Certificate{}, err
	}
	account, fresh, err := o.account(ctx, client.Client)
	if err != nil {
		return plan.Certificate{}, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return plan.Certificate{}, err
	}
	csr, err := acmez.NewCSR(key, p.Names)
	if err != nil {
		return plan.Certificate{}, err
	}
	order, err := acmez.OrderParametersFromCSR(account, csr)
	if err != nil {
		return plan.Certificate{}, err
	}
	order.Profile = o.cfg.Profile
	if p.Failures == 0 && !fresh { // else it may be just that which the authority refuses
		order.Replaces = o.replaces(ctx, client.Client)
	}
	chains, err := client.ObtainCertificate(ctx, order)
	if err != nil {
		return plan.Certificate{}, err
	}
	if len(chains) == 0 {
		return plan.Certificate{}, errors.New("the authority gave no certificate")
	}
	return pack(o.cfg.Directory, chains[0].ChainPEM, key)
}

// solver returns a client that answers the challenges which fit the names.
func (o *ordering) solver(names []string) acmez.Client {
	solvers := map[string]acmez.Solver{acme.ChallengeTypeHTTP01: o, acme.ChallengeTypeTLSALPN01: o}
	var transport http.RoundTripper = o
	if plan.HasWildcard(names) {
		solvers[acme.ChallengeTypeDNS01] = o
		transport = answerable{next: o, domain: o.cfg.Domain}
	}
	return acmez.Client{Client: o.client(transport), ChallengeSolvers: solvers}
}

// readDirectory notes what the authority says of itself, and fails when it lacks the profile.
func (o *ordering) readDirectory(ctx context.Context, client *acme.Client) error {
	directory, err := client.GetDirectory(ctx)
	if err != nil {
		return fmt.Errorf("read the directory: %w", err)
	}
	meta := cmp.Or(directory.Meta, &acme.DirectoryMeta{})
	for _, identity := range meta.CAAIdentities[:min(len(meta.CAAIdentities), maxCAAIdentities)] {
		o.caa = append(o.caa, cut(identity))
	}
	if _, offered := meta.Profiles[o.cfg.Profile]; !offered && o.cfg.Profile != "" {
		return failure{plan.InvalidProfile, fmt.Errorf("the authority has no profile %q; it offers %q", o.cfg.Profile, slices.Sorted(maps.Keys(meta.Profiles)))}
	}
	return nil
}

// replaces returns the certificate before. Authorities that want to know it do not count the order against their limits (RFC 9773 5).
func (o *ordering) replaces(ctx context.Context, client *acme.Client) *x509.Certificate {
	var before plan.Certificate
	directory, err := client.GetDirectory(ctx)
	if err != nil || directory.RenewalInfo == "" || !o.cfg.Store.Read(certificateNote, &before) || before.Directory != o.cfg.Directory || len(before.Chain) == 0 {
		return nil
	}
	leaf, err := x509.ParseCertificate(before.Chain[0])
	if err != nil {
		return nil
	}
	return leaf
}

func pack(authority string, chain []byte, key crypto.Signer) (plan.Certificate, error) {
	c := plan.Certificate{Directory: authority}
	for {
		var block *pem.Block
		if block, chain = pem.Decode(chain); block == nil {
			break
		}
		c.Chain = append(c.Chain, block.Bytes)
	}
	if len(c.Chain) == 0 {
		return c, errors.New("the authority gave no certificate")
	}
	leaf, err := x509.ParseCertificate(c.Chain[0])
	if err != nil {
		return c, fmt.Errorf("read the certificate: %w", err)
	}
	c.Names, c.NotBefore, c.NotAfter = leaf.DNSNames, leaf.NotBefore, leaf.NotAfter
	c.Key, err = x509.MarshalPKCS8PrivateKey(key)
	return c, err
}

// Present notes a challenge down.
func (o *ordering) Present(_ context.Context, c acme.Challenge) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	c.Error, c.URL, c.Status = nil, "", "" // nobody answers by these
	o.open, o.told = append(o.open, c), false
	return nil
}

// Wait returns when all nodes can answer.
func (o *ordering) Wait(ctx context.Context, _ acme.Challenge) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.told {
		return nil
	}
	if err := o.cfg.Store.Write(challengesNote, o.open); err != nil {
		return err
	}
	o.tell(ctx)
	o.told = true
	return nil
}

// CleanUp forgets a challenge. The other nodes are told at the end of the order.
func (o *ordering) CleanUp(_ context.Context, c acme.Challenge) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.open = slices.DeleteFunc(o.open, func(one acme.Challenge) bool { return one.Type == c.Type && one.Token == c.Token })
	return nil
}

// RoundTrip keeps what the authority says of pauses when it refuses something.
func (o *ordering) RoundTrip(r *http.Request) (*http.Response, error) {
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
		o.pause = until
	}
	return response, nil
}

func (o *ordering) until() time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.pause
}

// failure is an error of a kind that the authority has not named.
type failure struct {
	kind string
	error
}

// kind is what sort of failure an order ended with.
func kind(err error) string {
	if f, ok := errors.AsType[failure](err); ok {
		return f.kind
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return plan.CAUntrusted
	}
	var problem acme.Problem
	if !errors.As(err, &problem) {
		return plan.CAUnreachable
	}
	if problem.Type == acme.ProblemTypeCompound && len(problem.Subproblems) > 0 {
		problem = problem.Subproblems[0].Problem
	}
	return strings.TrimPrefix(problem.Type, acme.ProblemTypeNamespace)
}

func cut(text string) string {
	if len(text) > longestText {
		return strings.ToValidUTF8(text[:longestText], "") + " ..."
	}
	return text
}
