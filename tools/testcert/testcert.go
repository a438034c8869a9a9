// Package testcert issues X.509 certificates for tests. It panics on an invalid template.
package testcert

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
)

// Pair is a certificate with its P-256 key.
type Pair struct {
	*x509.Certificate
	Key *ecdsa.PrivateKey
}

// Issue creates a certificate with a new key. Without an issuer it is self-signed.
func Issue(template *x509.Certificate, issuer *Pair) *Pair {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	if issuer == nil {
		issuer = &Pair{template, key}
	}
	der := must(x509.CreateCertificate(rand.Reader, template, issuer.Certificate, key.Public(), issuer.Key))
	return &Pair{must(x509.ParseCertificate(der)), key}
}

// TLS returns the pair as a server presents it.
func (p *Pair) TLS() tls.Certificate {
	return tls.Certificate{Certificate: [][]byte{p.Raw}, PrivateKey: p.Key}
}

// KeyDER returns the key in PKCS #8.
func (p *Pair) KeyDER() []byte { return must(x509.MarshalPKCS8PrivateKey(p.Key)) }

// PEM returns the certificate and the key as their files hold them.
func (p *Pair) PEM() (certificate, key []byte) {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.Raw}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: p.KeyDER()})
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
