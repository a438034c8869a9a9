// Package cafile reads the CA certificates that an operator configures for an LDAP directory, an identity provider or
// an ACME server. It accepts PEM, DER and PKCS #7, including the variants that Windows exports.
package cafile

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"strings"

	"github.com/smallstep/pkcs7"

	"github.com/atoll-mesh/atoll/node/config/textfile"
)

var errNoCertificate = errors.New("the file contains no certificate; want PEM (-----BEGIN CERTIFICATE-----), DER (.cer) or PKCS #7 (.p7b)")

// Parse returns the certificates in the contents of a file, of which there is at least one.
func Parse(contents []byte) (*x509.CertPool, error) {
	certificates := parseDER(contents)
	if len(certificates) == 0 {
		certificates = parsePEM(contents)
	}
	if len(certificates) == 0 {
		return nil, errNoCertificate
	}
	pool := x509.NewCertPool()
	for _, c := range certificates {
		pool.AddCert(c)
	}
	return pool, nil
}

// parsePEM ignores the labels of blocks, because Windows labels PKCS #7 as a certificate.
func parsePEM(contents []byte) (all []*x509.Certificate) {
	text, err := textfile.Text(contents)
	if err != nil {
		return nil
	}
	var unindented []byte
	for line := range strings.Lines(text) {
		unindented = append(unindented, strings.TrimLeft(line, " \t")...)
	}
	for block, rest := pem.Decode(unindented); block != nil; block, rest = pem.Decode(rest) {
		all = append(all, parseDER(block.Bytes)...)
	}
	return all
}

func parseDER(der []byte) []*x509.Certificate {
	if certificates, err := x509.ParseCertificates(der); err == nil {
		return certificates
	}
	if bundle, err := pkcs7.Parse(der); err == nil {
		return bundle.Certificates
	}
	return nil
}
