package acme

import (
	"crypto/tls"
	"io"
	"net/http"
	"slices"

	"github.com/mholt/acmez/v3"
	"github.com/mholt/acmez/v3/acme"
)

const (
	// HTTPChallengePath is where http-01 looks; a token follows.
	HTTPChallengePath = "/.well-known/acme-challenge/"
	// ALPNProtocol is what tls-alpn-01 asks for.
	ALPNProtocol = acmez.ACMETLS1Protocol
)

// TXT returns the records of _acme-challenge.<domain>.
func (s *Service) TXT() []string {
	var all []string
	for _, c := range s.challenges() {
		if c.Type == acme.ChallengeTypeDNS01 {
			all = append(all, c.DNS01KeyAuthorization())
		}
	}
	return all
}

// ServeHTTP answers http-01.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for _, c := range s.challenges() {
		if c.Type == acme.ChallengeTypeHTTP01 && r.URL.Path == c.HTTP01ResourcePath() {
			w.Header().Set("Content-Type", "text/plain")
			_, _ = io.WriteString(w, c.KeyAuthorization) // an authority that went away fails the order itself
			return
		}
	}
	http.NotFound(w, r)
}

// ChallengeCertificate returns the certificate for an authority that asks by tls-alpn-01, nil for everybody else.
func (s *Service) ChallengeCertificate(hello *tls.ClientHelloInfo) *tls.Certificate {
	if !slices.Equal(hello.SupportedProtos, []string{ALPNProtocol}) {
		return nil
	}
	for _, c := range s.challenges() {
		if c.Type != acme.ChallengeTypeTLSALPN01 || c.Identifier.Value != hello.ServerName {
			continue
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		made := s.offered[c.KeyAuthorization]
		if made == nil {
			var err error
			if made, err = acmez.TLSALPN01ChallengeCert(c); err != nil {
				s.cfg.Log.Error("a challenge of the authority cannot be answered", "type", c.Type, "error", err)
				return nil
			}
			clear(s.offered) // those of orders before
			s.offered[c.KeyAuthorization] = made
		}
		return made
	}
	return nil
}
