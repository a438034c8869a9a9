// Package login finds out who people are, and says what that lets them do.
//
// # Who somebody is
//
// Several methods work side by side; each finds a [rights.Person]:
//
//	tokens     Jitsi's (RFC 7519), in the address of a client's socket or as bearer: node/login/token, node/login/keys
//	accounts   names and passwords in a file: node/login/account
//	directory  names and passwords of OpenLDAP or Active Directory: node/login/ldapauth
//	openid     providers of OpenID Connect, such as Keycloak: node/login/openid
//	guests     everybody else
//
// Somebody who has given a password gets a pass ([token.Sessions]), by which every node of the cluster knows the person for a day. Jitsi's clients keep it
// as their session-id, and show it on the stream that they are in the meeting with: so a guest becomes a host without leaving.
//
// # What that means
//
// [rights.Rules] say it, the same for all methods. Every node decides alone, with its own settings: whoever is cut off from the others is not let in by that. When
// settings, accounts or groups change, everybody who is in a meeting is asked for anew.
//
// Every refusal is counted by its [rights.Reason] and logged, one line for each reason in ten seconds.
//
// Without settings nobody logs in, and everybody may open rooms and moderates the ones that they open.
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

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/node/login/keys"
	"github.com/atoll-mesh/atoll/node/login/ldapauth"
	"github.com/atoll-mesh/atoll/node/login/openid"
	"github.com/atoll-mesh/atoll/node/login/rights"
	"github.com/atoll-mesh/atoll/node/login/throttle"
	"github.com/atoll-mesh/atoll/node/login/token"
)

// passTime is how long a pass counts: as long as a session of Jicofo.
const passTime = 24 * time.Hour

// Service is the log-in of a node. Its methods may be called from several goroutines.
type Service struct {
	passes token.Sessions
	key    []byte
	log    *slog.Logger
	now    atomic.Pointer[methods] // nil: nobody logs in

	refusals *refusals

	mu    sync.Mutex // guards
	guard throttle.Throttle

	merged atomic.Bool // SetAccounts supplies the accounts
}

// methods are those of one version of the settings.
type methods struct {
	settings config.Login
	issuers  []issuer
	accounts *account.File // nil: there are none
	rules    rights.Rules

	directory *ldapauth.Client // nil: there is none
	providers []*openid.Provider
}

type issuer struct {
	token.Issuer
	keys keys.Source
}

// New returns the log-in of a domain. The key is the cluster's.
func New(domain string, key []byte, log *slog.Logger) *Service {
	return &Service{passes: token.Sessions{Key: key, Domain: domain}, key: key, log: log, refusals: newRefusals(log)}
}

// Set takes settings, from now on and for those who are in. When they do not work everything stays as it was.
func (s *Service) Set(settings config.Login) error {
	if !settings.On {
		s.now.Store(nil)
		return nil
	}
	m := &methods{settings: settings, rules: settings.Rules}
	var problems []error
	for _, one := range settings.Tokens {
		source, err := s.source(one)
		problems = append(problems, err)
		i := token.Issuer{Names: one.Issuers, Audiences: one.Audiences, RoomOptional: one.Roomless, Tenant: one.Tenant, Required: one.Required}
		if one.CheckSub || one.Tenant != "" {
			i.Domain = s.passes.Domain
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
		provider, err := s.provider(one, settings.Rules)
		problems = append(problems, err)
		m.providers = append(m.providers, provider)
	}
	if err := errors.Join(problems...); err != nil {
		return fmt.Errorf("login: %w", err)
	}
	s.now.Store(m)
	return nil
}

func (s *Service) source(t config.Tokens) (keys.Source, error) {
	switch {
	case t.SecretFile != "":
		return keys.OpenSecret(t.SecretFile)
	case t.KeyFile != "":
		return keys.OpenPublic(t.KeyFile)
	}
	if m := s.now.Load(); m != nil {
		for i, before := range m.settings.Tokens {
			if before.Keys == t.Keys && before.KeyFiles == t.KeyFiles && before.CAFile == t.CAFile {
				return m.issuers[i].keys, nil // with the keys that it knows: the server may be away
			}
		}
	}
	server := keys.NewJWKSServer(t.Keys, s.log)
	if t.KeyFiles != "" {
		server = keys.NewPEMServer(t.KeyFiles, s.log)
	}
	return server, server.SetCAFile(t.CAFile)
}

// Active reports whether people log in.
func (s *Service) Active() bool { return s.now.Load() != nil }

const errWithdrawn token.Refusal = "there is no such account any more, it has a new password, or the settings no longer accept it"

// refuseToken reports an error of identify.
func (s *Service) refuseToken(err error) {
	method, reason := "token", token.Reason(err)
	if reason == rights.SessionInvalid {
		method = "session"
	}
	s.refusals.add(method, reason, err.Error())
}

// identify returns who a token is for.
func (m *methods) identify(ctx context.Context, passes token.Sessions, text string) (*rights.Person, error) {
	t, err := token.Parse(text)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	if person, ok, err := passes.Verify(t, now); ok {
		if err == nil && !m.honours(person) {
			err = errWithdrawn
		}
		if err != nil {
			err = rights.SessionInvalid.Wrap(err)
		}
		return person, err
	}
	err = t.UnknownIssuer()
	for _, i := range m.issuers {
		if !t.IssuedBy(&i.Issuer) {
			continue
		}
		found, failed := i.keys.Keys(ctx, t.KeyID)
		if failed != nil {
			err = rights.TokenKey.Wrap(token.Refusal("the key of the token cannot be had: " + failed.Error()))
			continue
		}
		var person *rights.Person
		if person, err = t.Verify(now, &i.Issuer, found); err == nil || errors.Is(err, token.Expired) {
			return person, err
		}
	}
	return nil, err
}

// honours reports whether a pass still counts for its person.
func (m *methods) honours(p *rights.Person) bool {
	if p.Method == "account" && m.accounts != nil {
		now := m.accounts.Find(p.ID)
		return now != nil && now.Salt == p.Salt
	}
	return m.current(p) != nil
}

// current returns a person as it is known now, nil when it no longer is.
func (m *methods) current(p *rights.Person) *rights.Person {
	switch {
	case p == nil:
	case p.Method == "account" && m.accounts != nil:
		now := m.accounts.Find(p.ID)
		if now != nil {
			now.Salt, now.Since = p.Salt, p.Since
		}
		return now
	case p.Method == "token" && !slices.ContainsFunc(m.issuers, func(i issuer) bool { return i.HasName(p.Issuer) }):
		return nil
	case p.Method == "account", p.Method == "directory" && m.directory == nil, p.Method == "openid" && !m.provides(p):
		return nil
	}
	return p
}
