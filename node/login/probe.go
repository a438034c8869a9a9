package login

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/atoll-mesh/atoll/node/login/keys"
	"github.com/atoll-mesh/atoll/node/login/openid"
)

// Probe is the result of checking one server that logins depend on.
type Probe struct {
	Kind         string // "directory", "provider" or "key server"
	Server       string
	Passed       string    // the steps that succeeded
	Expires      time.Time // of an LDAP server's certificate
	Err          string    // "" on success
	Remedy       string
	Inconclusive bool // logins may work despite Err
}

// Warnings returns the warnings about the login settings in effect.
func (s *Service) Warnings() []string {
	if m := s.active.Load(); m != nil {
		return m.settings.Warnings
	}
	return nil
}

// Probe checks all configured LDAP servers, OIDC providers and key servers concurrently. It returns no later than ctx
// ends.
func (s *Service) Probe(ctx context.Context) []Probe {
	m := s.active.Load()
	if m == nil {
		return nil
	}
	var all []Probe
	var pending []chan Probe
	start := func(kind, server string, try func(*Probe) error) {
		p, done := Probe{Kind: kind, Server: server}, make(chan Probe, 1)
		all, pending = append(all, p), append(pending, done)
		go func() {
			if err := try(&p); err != nil {
				p.Err = err.Error()
				p.Remedy = cmp.Or(networkRemedy(err), p.Remedy)
			}
			done <- p
		}()
	}
	if m.directory != nil {
		for _, server := range m.settings.Directory.Servers {
			start("directory", server, func(p *Probe) error {
				h := m.directory.Probe(ctx, server)
				p.Passed = strings.Join(h.Passed, ", ")
				p.Expires = h.Expires
				p.Inconclusive = h.Inconclusive
				p.Remedy = cmp.Or(h.Remedy, "see the server's log")
				return h.Err
			})
		}
	}
	for i, provider := range m.providers {
		start("provider", m.settings.OpenID[i].Issuer, func(p *Probe) error { return probeProvider(ctx, provider, p) })
	}
	for i, issuer := range m.issuers {
		if server, ok := issuer.keys.(*keys.Server); ok {
			t := m.settings.Tokens[i]
			start("key server", cmp.Or(t.Keys, t.KeyFiles), func(p *Probe) error { return probeKeyServer(server, t.Keys != "", p) })
		}
	}
	for i, done := range pending {
		select {
		case all[i] = <-done:
		case <-ctx.Done():
			if len(done) > 0 {
				all[i] = <-done
			} else {
				all[i].Err = "no answer in time"
				all[i].Remedy = timeoutRemedy
			}
		}
	}
	return all
}

func probeProvider(ctx context.Context, provider *openid.Provider, p *Probe) error {
	count, err := provider.Probe(ctx)
	switch {
	case err == nil:
		p.Passed = fmt.Sprintf("discovery, signing keys: %d", count)
	case errors.Is(err, openid.ErrSecret):
		p.Remedy = "put the client's secret into client-secret-file, readable for the node"
	case errors.Is(err, openid.ErrDiscovery):
		p.Remedy = "set issuer to exactly what the provider shows as its issuer; Entra's has the tenant's ID in it"
	default:
		p.Remedy = "give the client an RSA or EC signing key at the provider, and let this node fetch the provider's jwks_uri"
	}
	return err
}

func probeKeyServer(server *keys.Server, isSet bool, p *Probe) error {
	count, err := server.Probe()
	if isSet {
		p.Passed = fmt.Sprintf("signing keys: %d", count)
		p.Remedy = "set keys to the URL of the issuer's JWK set, which its metadata call jwks_uri"
		return err
	}
	p.Passed = "it answers"
	p.Remedy = "check key-files with `atoll login test --token`; some servers refuse a request for a missing key"
	p.Inconclusive = err != nil && networkRemedy(err) == ""
	return err
}

const timeoutRemedy = "check that the server runs, and that firewalls let this node reach it"

// networkRemedy returns the remedy for a DNS, connection or TLS error, or "" for other errors.
func networkRemedy(err error) string {
	var timeout net.Error
	var invalid x509.CertificateInvalidError
	switch {
	case errors.As(err, new(*net.DNSError)):
		return "correct the host name, or this machine's DNS resolver"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "start the server, or correct host and port"
	case errors.As(err, &timeout) && timeout.Timeout(), errors.Is(err, syscall.ENETUNREACH), errors.Is(err, syscall.EHOSTUNREACH):
		return timeoutRemedy
	case !errors.As(err, new(*tls.CertificateVerificationError)):
		return ""
	case errors.As(err, new(x509.HostnameError)):
		return "use a host name that the server's certificate has"
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "renew the server's certificate, or correct this machine's clock"
	}
	return "put the server's CA certificate into ca-file or into the system's trust store"
}
