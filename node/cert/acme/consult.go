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

	"github.com/atoll-mesh/atoll/node/cert/acme/plan"
)

// consultEvery is how often the authority is asked when it wants a certificate renewed: Let's Encrypt wants six hours between questions.
const consultEvery = 6 * time.Hour

// client talks to the authority.
func (s *Service) client(transport http.RoundTripper) *acme.Client {
	return &acme.Client{
		Directory: s.cfg.Directory, UserAgent: "atoll", HTTPClient: &http.Client{Transport: transport, Timeout: requestTime}, Logger: slog.New(slog.DiscardHandler),
	}
}

// transport trusts the roots of a private authority, if there are any.
func (s *Service) transport() http.RoundTripper {
	if s.cfg.Roots == nil {
		return http.DefaultTransport
	}
	return &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: s.cfg.Roots}, IdleConnTimeout: requestTime}
}

// consult asks the authority whether it wants the certificate renewed sooner than usual (RFC 9773), which it does before it revokes many.
func (s *Service) consult(ctx context.Context, c plan.Certificate) {
	if c.Directory != s.cfg.Directory || len(c.Chain) == 0 {
		return
	}
	limited, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	leaf, err := x509.ParseCertificate(c.Chain[0])
	if err != nil {
		return // it is complained of where it is shown
	}
	info, err := s.client(s.transport()).GetRenewalInfo(limited, leaf)
	if err != nil {
		s.cfg.Log.Debug("the authority does not say when it wants the certificate renewed", "authority", s.cfg.Directory, "error", err)
		return
	}
	var now plan.Certificate // another node may have ordered one meanwhile
	if s.cfg.Store.Read(certificateNote, &now) && slices.EqualFunc(now.Chain, c.Chain, bytes.Equal) && info.SuggestedWindow.End.Before(c.RenewAt()) {
		c.SuggestedRenewal = info.SelectedTime
		s.write(certificateNote, c)
		s.cfg.Log.Info("the authority wants the certificate renewed sooner", "authority", s.cfg.Directory, "at", c.SuggestedRenewal, "why", info.ExplanationURL)
		s.tell(ctx)
	}
}
