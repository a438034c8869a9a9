package login

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/login/openid"
	"github.com/atoll-mesh/atoll/node/login/rights"
)

// Providers returns those of OpenID Connect, as the settings name them.
func (s *Service) Providers() []config.OpenID {
	m := s.now.Load()
	if m == nil {
		return nil
	}
	return m.settings.OpenID
}

// ServeHTTP leads to the providers and back, below [openid.Root].
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name, rest, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, openid.Root), "/")
	if m := s.now.Load(); m != nil && (rest == "" || rest == "callback") {
		for _, p := range m.providers {
			if p.Path() == name {
				p.Serve(w, r, m.passTo(s))
				return
			}
		}
	}
	http.Error(w, "nobody logs in here: the settings of this node have no such provider", http.StatusNotFound)
}

// provider returns a provider that reports its failures.
func (s *Service) provider(settings config.OpenID, rules rights.Rules) (*openid.Provider, error) {
	p, err := openid.New(settings, s.key, s.log)
	p.OnRefusal = func(reason rights.Reason, detail string) { s.refusals.add("openid", reason, settings.Path+": "+detail) }
	if rules.UseGroups() {
		p.OnMissingGroups = func(detail string) { s.refusals.warnMissingGroups(settings.Path, detail) }
	}
	return p, err
}

// provides reports whether the provider that has named somebody is in the settings still, and would let them in.
func (m *methods) provides(person *rights.Person) bool {
	return slices.ContainsFunc(m.providers, func(p *openid.Provider) bool { return p.Accepts(person) })
}

// passTo writes passes for people whom a provider has named.
func (m *methods) passTo(s *Service) openid.IssueFunc {
	return func(p *rights.Person) (string, error) {
		m.rules.Truncate(p)
		now := time.Now()
		p.Since = now.Unix()
		return s.passes.Issue(p, now, now.Add(passTime))
	}
}
