package ldapauth

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/config/cafile"
)

var (
	oidSubjectAltName  = asn1.ObjectIdentifier{2, 5, 29, 17}
	oidNameConstraints = asn1.ObjectIdentifier{2, 5, 29, 30}
)

// roots returns the certificates of ca-file, nil for the system's.
func (c *Client) roots() (*x509.CertPool, error) {
	if c.settings.CAFile == "" {
		return nil, nil
	}
	contents, err := readFile(c.settings.CAFile)
	if err != nil {
		return nil, err
	}
	pool, err := cafile.Parse(contents)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.settings.CAFile, err)
	}
	return pool, nil
}

// verifyServer verifies a server's chain like crypto/tls, with two exceptions that apply only to ca-file. A certificate
// that is itself in the file is pinned and needs no matching name. A certificate without subject alternative names may
// name the host in its common name (RFC 4513 3.1.3), as Samba's generated certificate does.
func verifyServer(presented []*x509.Certificate, host string, roots *x509.CertPool) error {
	if len(presented) == 0 {
		return serverFailure("TLS", errors.New("the server presents no certificate"))
	}
	leaf, intermediates := presented[0], x509.NewCertPool()
	for _, c := range presented[1:] {
		intermediates.AddCert(c)
	}
	chains, err := leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates})
	if err == nil {
		err = leaf.VerifyHostname(host)
	}
	if err == nil {
		return nil
	}
	byCommonName := !hasExtension(leaf, oidSubjectAltName) && strings.EqualFold(leaf.Subject.CommonName, strings.TrimSuffix(host, "."))
	for _, chain := range chains {
		pinned := len(chain) == 1
		// Name constraints are checked against alternative names only, so a common name would escape them.
		constrained := slices.ContainsFunc(chain, func(c *x509.Certificate) bool { return hasExtension(c, oidNameConstraints) })
		if roots != nil && (pinned || byCommonName && !constrained) {
			return nil
		}
	}
	return &failure{
		step: "TLS", remedy: certificateRemedy(err),
		err: fmt.Errorf("%w (subject %.100q, issuer %.100q, SHA-256 %X)", err, leaf.Subject.CommonName, leaf.Issuer.CommonName, sha256.Sum256(leaf.Raw)),
	}
}

func hasExtension(c *x509.Certificate, id asn1.ObjectIdentifier) bool {
	for _, extension := range c.Extensions {
		if extension.Id.Equal(id) {
			return true
		}
	}
	return false
}

func certificateRemedy(err error) string {
	var invalid x509.CertificateInvalidError
	switch {
	case errors.As(err, new(x509.HostnameError)):
		return "use the certificate's host name in servers, or pin the server's certificate by putting it into ca-file"
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return "renew the server's certificate, or correct this machine's clock"
	case errors.As(err, &invalid):
		return "give the server a certificate that is valid for TLS servers"
	}
	return "put the issuer's CA certificate, or the server's own certificate, into ca-file"
}
