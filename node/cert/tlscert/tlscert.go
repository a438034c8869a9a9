// Package tlscert chooses the certificate for each TLS handshake of a node. Browsers get the operator's certificate, the one that the cluster
// ordered by ACME, or a self-signed one (node/cert). Peers get the mesh certificate, and an ACME CA gets the answer to its tls-alpn-01 challenge.
package tlscert

import (
	"crypto/tls"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/node/cert"
	"github.com/atoll-mesh/atoll/node/cert/acme"
	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
)

// Config describes the node and the sources of its certificates.
type Config struct {
	Name              identity.Name
	Domain            string
	NodeURL           *url.URL // of --node-url, or nil
	CertFile, KeyFile string   // empty unless the operator supplies the certificate
	ACME              *acme.Service
	Folder            cert.Folder
	// MeshCertificate returns the certificate by which peers authenticate this node, or nil while there is no mesh.
	MeshCertificate func() (*tls.Certificate, error)
	Log             *slog.Logger
}

// Service holds the certificates of a node. After [Service.Open] has returned, it is safe for concurrent use.
type Service struct {
	cfg   Config
	store *cert.Store // nil without HTTPS and XMPP
}

// New returns a service without a certificate, as a node without HTTPS needs it.
func New(cfg Config) *Service { return &Service{cfg: cfg} }

// Open loads or creates the certificate and returns the configuration of the HTTPS listener. A self-signed certificate includes the addresses.
func (s *Service) Open(addresses []netip.Addr) (*tls.Config, error) {
	var err error
	if s.cfg.CertFile != "" {
		s.store, err = cert.FromFiles(s.cfg.CertFile, s.cfg.KeyFile, s.cfg.Domain, s.cfg.Log)
	} else {
		s.store, err = cert.Managed(s.cfg.ACME.Certificate, s.cfg.Folder, []string{s.cfg.Domain, s.defaultHost()}, addresses, s.cfg.Log)
	}
	if err != nil {
		return nil, err
	}
	config := s.store.TLS()
	forBrowsers := config.GetCertificate
	config.NextProtos = append(config.NextProtos, acme.ALPNProtocol)
	config.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		// Peers send the bare node name as SNI, so that they need not trust the certificate for browsers.
		if hello.ServerName == string(s.cfg.Name) {
			if c, err := s.cfg.MeshCertificate(); c != nil || err != nil {
				return c, err
			}
		}
		if c := s.cfg.ACME.ChallengeCertificate(hello); c != nil {
			return c, nil
		}
		return forBrowsers(hello)
	}
	return config, nil
}

// STARTTLS returns the configuration for XMPP over TCP, which presents the certificate for browsers. It needs [Service.Open] first.
func (s *Service) STARTTLS() *tls.Config {
	config := s.store.TLS()
	config.NextProtos = nil
	return config
}

// Current returns the certificate for browsers, or nil without HTTPS and XMPP.
func (s *Service) Current() *tls.Certificate {
	if s.store == nil {
		return nil
	}
	return s.store.Current()
}

// Reload reads the certificate files again.
func (s *Service) Reload() {
	if s.store != nil {
		s.store.Reload()
	}
}

func (s *Service) defaultHost() string { return string(s.cfg.Name) + "." + s.cfg.Domain }

// requiredNames returns the names by which clients reach this node over TLS.
func (s *Service) requiredNames() []string {
	switch u := s.cfg.NodeURL; {
	case u == nil:
		return []string{s.cfg.Domain, s.defaultHost()}
	case u.Scheme != "https" || u.Hostname() == s.cfg.Domain:
		return []string{s.cfg.Domain}
	default:
		return []string{s.cfg.Domain, u.Hostname()}
	}
}

// ACMENodes converts the live members to the input of the ACME planner.
func ACMENodes(alive []member.Member) (nodes []issuance.Node) {
	for _, m := range alive {
		host := ""
		if u, err := url.Parse(m.URL); err == nil && u.Scheme == "https" && net.ParseIP(u.Hostname()) == nil {
			host = u.Hostname()
		}
		nodes = append(nodes, issuance.Node{Host: host, Name: m.Name, Started: time.UnixMilli(int64(m.Started)), DirectoryHash: m.Authority, DNS: m.DNS, Draining: m.Drain})
	}
	return nodes
}

// DirectoryHash returns what a node gossips to identify the ACME directory at which it orders certificates. It is 0 if the node orders none.
func DirectoryHash(domain, directory string) uint32 {
	if domain == "localhost" {
		return 0
	}
	return issuance.HashDirectory(directory)
}
