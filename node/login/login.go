// Package login authenticates users and authorizes them for rooms.
//
// # Authentication
//
// Several methods can be enabled together. Each yields a [rights.Person]:
//
//	tokens     Jitsi's JWTs (RFC 7519), in the WebSocket URL or as a bearer token: node/login/token, node/login/keys
//	accounts   names and passwords in a file, by SASL SCRAM or PLAIN: node/login/account
//	directory  names and passwords in LDAP (OpenLDAP, Active Directory): node/login/ldapauth
//	openid     OpenID Connect (OIDC) providers such as Keycloak: node/login/openid
//	guests     everybody else
//
// A user who logs in with a password gets a session token ([token.Sessions]), which every node of the cluster accepts
// for a day. Jitsi's clients store it as their session-id and present it on the stream that is already in the meeting,
// so a guest becomes a host without leaving.
//
// # Logout
//
// Each login is a session with a random ID, which all its tokens share. A logout ends that session at every node
// (node/login/logout): its tokens are refused, and its streams become guests. A node whose table is incomplete refuses
// earlier sessions for the time being. A new password ends all sessions of its account. An issuer's JWT is no session:
// only [Service.LogOutEverywhere] ends it, by its date.
//
// A token that expires, or that keys and settings no longer accept, removes nobody from a meeting. Its connection can
// join no further one ([Service.CheckJoin]).
//
// # Standing
//
// Links and keys depend on people who are not connected. [Service.Standing] judges an account by the ledger, and
// everybody else by what logins and the directory have put into node/login/people.
//
// # Authorization
//
// One [rights.Policy] applies to all methods. Every node decides alone from its copy of the rules, so a network partition
// admits nobody extra. When settings, accounts or groups change, the rights of everybody in a meeting are evaluated
// again.
//
// Every refusal is counted by its [rights.Reason] and logged, with at most one line per reason in ten seconds. Logins, logouts and
// refusals also go to the audit trail (audit.go).
//
// Without login settings nobody logs in: everybody may open rooms, and moderates the rooms that they open.
package login

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/geo/ratelimit"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/keys"
	"github.com/atoll-mesh/atoll/node/login/ldapauth"
	"github.com/atoll-mesh/atoll/node/login/openid"
	"github.com/atoll-mesh/atoll/node/login/throttle"
	"github.com/atoll-mesh/atoll/node/login/token"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// sessionTTL is the lifetime of a session token. It equals that of a Jicofo session.
const sessionTTL = 24 * time.Hour

// Service is a node's login service. It is safe for concurrent use.
type Service struct {
	sessions      token.Sessions
	pseudonymKeys identity.Keys
	tagKeys       identity.Keys
	trail         Trail
	logouts       Logouts
	people        People
	ledger        Ledger
	changed       chan struct{} // standings may have changed
	log           *slog.Logger
	active        atomic.Pointer[methods] // nil while login is disabled

	refusals        *refusals
	recheckWarnings rate.Sometimes

	mu       sync.Mutex // guards the next two
	watchers []func()
	throttle throttle.Throttle

	keyWatcher atomic.Pointer[func(keys []string)]

	merged atomic.Bool // SetAccounts supplies the accounts
}

// methods holds the login methods and rules of one version of the settings.
type methods struct {
	settings config.Login
	issuers  []issuer
	accounts *account.File // nil without an accounts file
	rules    rights.Policy
	logouts  Logouts
	people   People

	directory *ldapauth.Client // nil without LDAP
	providers []*openid.Provider
	realms    []string
}

type issuer struct {
	token.Issuer
	keys keys.Source
}

// New returns the login service of a domain.
func New(domain string, keyring *identity.Keyring, log *slog.Logger) *Service {
	const purpose = "login pass"
	return &Service{
		sessions: token.Sessions{Keys: keyring.Keys(purpose), Domain: domain}, pseudonymKeys: keyring.NamingKeys(purpose), log: log, refusals: newRefusals(log),
		logouts: noLogouts{}, trail: noTrail{}, tagKeys: keyring.Keys("audit tag"),
		people: noRecords{}, ledger: noRecords{}, changed: make(chan struct{}, 1),
		recheckWarnings: rate.Sometimes{Interval: time.Hour},
	}
}

// SetOffices must precede all logins.
func (s *Service) SetOffices(offices *ratelimit.Offices) { s.throttle.Offices = offices }

// Set applies settings, also to users who are already logged in. If they are unusable, the previous ones stay in
// effect.
func (s *Service) Set(settings config.Login) error {
	defer s.notify()
	if !settings.On {
		s.active.Store(nil)
		return nil
	}
	m := &methods{settings: settings, rules: rights.Policy{Cluster: settings.Rules, Own: settings.OwnRules}, logouts: s.logouts}
	m.people = s.people
	var problems []error
	for _, one := range settings.Tokens {
		source, err := s.keySource(one)
		problems = append(problems, err)
		i := token.Issuer{Names: one.Issuers, Audiences: one.Audiences, RoomOptional: one.Roomless, Tenant: one.Tenant, Required: one.Required}
		if one.CheckSub || one.Tenant != "" {
			i.Domain = s.sessions.Domain
		}
		m.issuers = append(m.issuers, issuer{i, source})
	}
	if settings.Accounts != "" {
		var err error
		m.accounts, err = s.openAccounts(settings.Accounts)
		problems = append(problems, err)
	}
	if settings.Directory != nil {
		var err error
		m.directory, err = ldapauth.Open(*settings.Directory, s.log)
		problems = append(problems, err)
	}
	for _, one := range settings.OpenID {
		provider, err := s.newProvider(one, m.rules.All())
		problems = append(problems, err)
		m.providers = append(m.providers, provider)
	}
	if err := errors.Join(problems...); err != nil {
		return fmt.Errorf("login: %w", err)
	}
	m.realms = m.listRealms()
	s.active.Store(m)
	return nil
}

func (s *Service) keySource(t config.Tokens) (keys.Source, error) {
	switch {
	case t.SecretFile != "":
		return keys.OpenSecret(t.SecretFile)
	case t.KeyFile != "":
		return keys.OpenPublic(t.KeyFile)
	}
	if m := s.active.Load(); m != nil {
		for i, before := range m.settings.Tokens {
			if before.Keys == t.Keys && before.KeyFiles == t.KeyFiles && before.CAFile == t.CAFile {
				return m.issuers[i].keys, nil // keeps the cached keys, because the server may be down
			}
		}
	}
	server := keys.NewJWKSServer(t.Keys, s.log)
	if t.KeyFiles != "" {
		server = keys.NewPEMServer(t.KeyFiles, s.log)
	}
	return server, server.SetCAFile(t.CAFile)
}

// Active reports whether login is enabled.
func (s *Service) Active() bool { return s.active.Load() != nil }

const errWithdrawn token.Refusal = "there is no such account any more, it has a new password, or the settings no longer accept it"

// refuseToken counts and logs an error of verifyToken.
func (s *Service) refuseToken(by attempt, err error) {
	method, reason := "token", token.Reason(err)
	if reason == rights.SessionInvalid {
		method = "session"
	}
	s.refuse(by, method, reason, err.Error())
}

// verifyToken verifies a session token or an issuer's JWT, and returns its user.
func (m *methods) verifyToken(ctx context.Context, sessions token.Sessions, text string) (*rights.Person, error) {
	t, err := token.Parse(text)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	if person, ok, err := sessions.Verify(t, now); ok {
		if err == nil {
			err = m.checkSession(person)
		}
		return person, m.accept(person, err)
	}
	err = t.UnknownIssuer()
	for _, i := range m.issuers {
		if !t.IssuedBy(&i.Issuer) {
			continue
		}
		found, failed := i.keys.Keys(ctx, t.KeyID)
		if failed != nil {
			err = rights.TokenKey.Wrap(token.Refusal("cannot get the token's key: " + failed.Error()))
			continue
		}
		var person *rights.Person
		person, err = t.Verify(now, &i.Issuer, found)
		if err == nil {
			return person, m.accept(person, m.checkJWT(now, person))
		}
		if errors.Is(err, token.Expired) {
			return person, err
		}
	}
	return nil, err
}

// accept takes the result of checking a token. It notes the user's visit, or gives the error its reason.
func (m *methods) accept(p *rights.Person, err error) error {
	if err == nil {
		m.notice(p)
	}
	return invalidSession(err)
}

func invalidSession(err error) error {
	if err == nil || errors.Is(err, errLeft) {
		return err
	}
	return rights.SessionInvalid.Wrap(err)
}

// accountOf returns the account that has the name of p now, with the session of p, or nil.
func (m *methods) accountOf(p *rights.Person) *rights.Person {
	if m.accounts == nil {
		return nil
	}
	current := m.accounts.Find(p.ID)
	if current != nil {
		current.Since = p.Since
		current.Session = p.Session
		current.Proof = p.Proof
	}
	return current
}

// refresh returns the user's current data, or nil if the user has logged out, or the settings or accounts no longer accept the user.
func (m *methods) refresh(p *rights.Person) *rights.Person {
	switch {
	case p == nil, m.hasLoggedOut(p):
		return nil
	case p.Method == "account":
		current := m.accountOf(p)
		if current == nil || current.Salt != p.Salt { // a new password, or another account under the name
			return nil
		}
		return current
	case p.Method == "token" && !slices.ContainsFunc(m.issuers, func(i issuer) bool { return i.HasName(p.Issuer) }):
		return nil
	case p.Method == "directory" && m.directory == nil, p.Method == "openid" && !m.providerAccepts(p):
		return nil
	}
	return m.withRecord(p)
}
