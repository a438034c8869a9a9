package acme

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"github.com/mholt/acmez/v3/acme"

	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
)

// renewalInfoInterval is how often the CA's renewal information is polled. Let's Encrypt asks for six hours.
const renewalInfoInterval = 6 * time.Hour

// client returns an ACME client for the CA.
func (s *Service) client(transport http.RoundTripper) *acme.Client {
	return &acme.Client{
		Directory: s.cfg.Directory, UserAgent: "atoll", HTTPClient: &http.Client{Transport: transport, Timeout: requestTimeout}, Logger: slog.New(slog.DiscardHandler),
	}
}

// transport trusts the roots of a private CA, if any are configured.
func (s *Service) transport() http.RoundTripper {
	if s.cfg.Roots == nil {
		return http.DefaultTransport
	}
	return &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: s.cfg.Roots}, IdleConnTimeout: requestTimeout}
}

// checkRenewalInfo asks whether the CA wants the certificate renewed early (ARI, RFC 9773), as it does before a mass
// revocation.
func (s *Service) checkRenewalInfo(ctx context.Context, c issuance.Certificate) {
	if c.Directory != s.cfg.Directory || len(c.Chain) == 0 {
		return
	}
	limited, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	leaf, err := x509.ParseCertificate(c.Chain[0])
	if err != nil {
		return // Certificate logs this error
	}
	info, err := s.client(s.transport()).GetRenewalInfo(limited, leaf)
	if err != nil {
		s.cfg.Log.Debug("the CA gives no renewal information", "authority", s.cfg.Directory, "error", err)
		return
	}
	var latest issuance.Certificate // another node may have ordered a new one in the meantime
	if s.cfg.Store.Read(certificateEntry, &latest) && slices.EqualFunc(latest.Chain, c.Chain, bytes.Equal) && info.SuggestedWindow.End.Before(c.RenewAt()) {
		c.SuggestedRenewal = info.SelectedTime
		s.write(certificateEntry, c)
		s.cfg.Log.Info("the CA asks for early renewal of the certificate", "authority", s.cfg.Directory, "at", c.SuggestedRenewal, "why", info.ExplanationURL)
		s.broadcast(ctx)
	}
}
