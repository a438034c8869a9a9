package cert

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Inspection is the result of checking a certificate before it is used.
type Inspection struct {
	Problems       []string // why clients would reject it
	NotBefore      time.Time
	NotAfter       time.Time
	LacksNodeNames bool // it covers the domain, but not the node names below it
}

// Inspect reads two PEM files like FromFiles and reports the certificate's problems. domain is "" if it is not known
// yet.
func Inspect(certFile, keyFile, domain string) (Inspection, error) {
	c, err := load(certFile, keyFile)
	if err != nil {
		return Inspection{}, err
	}
	return Inspection{
		Problems: problems(c, domain, time.Now()), NotBefore: c.Leaf.NotBefore, NotAfter: c.Leaf.NotAfter,
		LacksNodeNames: domain != "" && c.Leaf.VerifyHostname(domain) == nil && c.Leaf.VerifyHostname("node."+domain) != nil,
	}, nil
}

func problems(c *tls.Certificate, domain string, now time.Time) []string {
	var all []string
	switch leaf := c.Leaf; {
	case now.After(leaf.NotAfter):
		all = append(all, "it expired on "+leaf.NotAfter.UTC().Format(time.DateOnly)+"; renew it")
	case now.Before(leaf.NotBefore):
		all = append(all, "it is not valid before "+leaf.NotBefore.UTC().Format(time.DateTime)+" UTC; is the clock of this machine right?")
	}
	if problem := keyProblem(c.Leaf); problem != "" {
		all = append(all, problem+"; use one with an RSA key of at least 2048 bits, or an ECDSA key on P-256 or P-384")
	}
	if usages := c.Leaf.ExtKeyUsage; len(usages) > 0 && !slices.Contains(usages, x509.ExtKeyUsageServerAuth) && !slices.Contains(usages, x509.ExtKeyUsageAny) {
		all = append(all, "it is not meant for servers; use one with the extended key usage serverAuth")
	}
	if issuer := expiredIssuer(c, now); issuer != nil {
		all = append(all, fmt.Sprintf("the certificate of its issuer %q expired on %s; use the CA's current chain",
			issuer.Subject.String(), issuer.NotAfter.UTC().Format(time.DateOnly)))
	}
	if len(c.Leaf.DNSNames)+len(c.Leaf.IPAddresses) == 0 {
		all = append(all, fmt.Sprintf("it has no subject alternative name, and clients ignore its common name %q; use one with subjectAltName", c.Leaf.Subject.CommonName))
	} else if domain != "" && c.Leaf.VerifyHostname(domain) != nil {
		all = append(all, fmt.Sprintf("it is for other names: %s; use one for %s", names(c.Leaf), domain))
	}
	if LacksChain(c) {
		all = append(all, fmt.Sprintf("its chain is missing: the issuer %q is neither in the file nor known to this machine; use the file with the whole chain, often called fullchain.pem",
			c.Leaf.Issuer.String()))
	}
	return all
}

// keyProblem returns why browsers reject the key of a certificate, or "" if they accept it.
func keyProblem(leaf *x509.Certificate) string {
	switch key := leaf.PublicKey.(type) {
	case *rsa.PublicKey:
		if key.N.BitLen() < 2048 {
			return fmt.Sprintf("its RSA key has only %d bits", key.N.BitLen())
		}
	case *ecdsa.PublicKey:
		if name := key.Params().Name; name != "P-256" && name != "P-384" {
			return "Chrome does not accept its key on " + name
		}
	case ed25519.PublicKey:
		return "browsers do not accept its Ed25519 key"
	}
	return ""
}

// expiredIssuer returns the issuer of the leaf if the chain has only expired certificates for it.
func expiredIssuer(c *tls.Certificate, now time.Time) (expired *x509.Certificate) {
	for _, der := range c.Certificate[1:] {
		if one, err := x509.ParseCertificate(der); err == nil && signs(one, c.Leaf) {
			if !now.After(one.NotAfter) {
				return nil
			}
			expired = one
		}
	}
	return expired
}

// LacksChain reports whether the issuer of the certificate is neither in the chain nor a trusted root, as far as this
// machine can tell. It considers only certificates with an issuer URL (RFC 5280 4.2.2.1), which public CAs include. A
// private CA often signs directly with its root, which the company's machines trust and this one may not.
func LacksChain(c *tls.Certificate) bool {
	if len(c.Leaf.IssuingCertificateURL) == 0 {
		return false
	}
	for _, der := range c.Certificate {
		if one, err := x509.ParseCertificate(der); err == nil && signs(one, c.Leaf) {
			return false // self-signed, or the issuer is in the chain
		}
	}
	_, err := c.Leaf.Verify(x509.VerifyOptions{CurrentTime: c.Leaf.NotAfter})
	var unknown x509.UnknownAuthorityError
	return errors.As(err, &unknown)
}

// names lists the subject alternative names of a certificate.
func names(c *x509.Certificate) string {
	all := append([]string(nil), c.DNSNames...)
	for _, ip := range c.IPAddresses {
		all = append(all, ip.String())
	}
	if len(all) == 0 {
		return "no name"
	}
	return strings.Join(all, ", ")
}
