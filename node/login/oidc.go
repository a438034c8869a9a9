package login

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/login/openid"
	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// Providers returns the configured OpenID Connect (OIDC) providers.
func (s *Service) Providers() []config.OpenID {
	m := s.active.Load()
	if m == nil {
		return nil
	}
	return m.settings.OpenID
}

// ServeHTTP handles the login and callback URLs of all providers, below [openid.Root].
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name, rest, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, openid.Root), "/")
	if m := s.active.Load(); m != nil && (rest == "" || rest == "callback") {
		for _, p := range m.providers {
			if p.Path() == name {
				p.Serve(w, r, m.sessionIssuer(s, attemptOf(r.Context())))
				return
			}
		}
	}
	http.Error(w, "this node has no such provider in its login settings", http.StatusNotFound)
}

// newProvider returns a provider whose failures are counted and logged.
func (s *Service) newProvider(settings config.OpenID, rules rights.Rules) (*openid.Provider, error) {
	p, err := openid.New(settings, s.sessions.Keys, s.log)
	p.OnRefusal = func(reason rights.Reason, detail string) {
		s.refuse(attempt{}, "openid", reason, settings.Path+": "+detail)
	}
	if rules.UseGroups() {
		p.OnMissingGroups = func(detail string) { s.refusals.warnMissingGroups(settings.Path, detail) }
	}
	return p, err
}

// providerAccepts reports whether the user's provider is still configured and would still accept the user.
func (m *methods) providerAccepts(person *rights.Person) bool {
	return slices.ContainsFunc(m.providers, func(p *openid.Provider) bool { return p.Accepts(person) })
}

// sessionIssuer returns the function that issues session tokens after an OIDC login.
func (m *methods) sessionIssuer(s *Service, by attempt) openid.IssueFunc {
	return func(p *rights.Person) (string, error) {
		if err := s.admitLogin(m, p); err != nil {
			return "", err
		}
		now := time.Now()
		s.beginSession(now, p)
		session, err := s.sessions.Issue(p, now, now.Add(sessionTTL))
		if err == nil {
			s.recordLogin(p, by.address, "")
		}
		return session, err
	}
}
