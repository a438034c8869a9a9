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
	// HTTPChallengePath is the path prefix of http-01; a token follows.
	HTTPChallengePath = "/.well-known/acme-challenge/"
	// ALPNProtocol is the protocol that tls-alpn-01 negotiates.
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
			_, _ = io.WriteString(w, c.KeyAuthorization) // if the CA has disconnected, it fails the order itself
			return
		}
	}
	http.NotFound(w, r)
}

// ChallengeCertificate returns the certificate for a tls-alpn-01 validation, or nil for any other client.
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
		certificate := s.challengeCerts[c.KeyAuthorization]
		if certificate == nil {
			var err error
			if certificate, err = acmez.TLSALPN01ChallengeCert(c); err != nil {
				s.cfg.Log.Error("cannot answer an ACME challenge", "type", c.Type, "error", err)
				return nil
			}
			clear(s.challengeCerts) // drop those of earlier orders
			s.challengeCerts[c.KeyAuthorization] = certificate
		}
		return certificate
	}
	return nil
}
