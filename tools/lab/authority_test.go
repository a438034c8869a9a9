//go:build lab && long && linux

package lab_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// authority issues certificates that the lab's nodes trust. Like a public CA, it has a root and an intermediate.
type authority struct {
	folder             string
	file               string // of the root
	root, intermediate *x509.Certificate
	key                *ecdsa.PrivateKey // of the intermediate
}

func newAuthority(t *testing.T, folder string) authority {
	t.Helper()
	a := authority{folder: folder, file: filepath.Join(folder, "root.pem")}
	template := func(name string) *x509.Certificate {
		return &x509.Certificate{
			SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(1000 * time.Hour),
			IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
		}
	}
	var rootKey *ecdsa.PrivateKey
	a.root, rootKey = sign(t, template("Lab Root"), nil, nil)
	a.intermediate, a.key = sign(t, template("Lab Middle"), a.root, rootKey)
	a.write(t, "root.pem", "CERTIFICATE", a.root.Raw)
	return a
}

// sign creates a certificate with a new key. It is self-signed if there is no issuer.
func sign(t *testing.T, template, issuer *x509.Certificate, issuerKey *ecdsa.PrivateKey) (*x509.Certificate, *ecdsa.PrivateKey) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	if issuer == nil {
		issuer, issuerKey = template, key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer, key.Public(), issuerKey)
	if err != nil {
		t.Fatal(err)
	}
	made, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return made, key
}

// issue returns the paths of a new certificate's chain, leaf and key.
func (a authority) issue(t *testing.T, label string, notAfter time.Time, names ...string) (chain, leaf, key string) {
	t.Helper()
	made, private := sign(t, &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: names[0]}, NotBefore: time.Now().Add(-90 * 24 * time.Hour), NotAfter: notAfter,
		DNSNames: names, IssuingCertificateURL: []string{"http://authority.invalid/middle.crt"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}, a.intermediate, a.key)
	der, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return a.write(t, label+"-chain.pem", "CERTIFICATE", made.Raw, a.intermediate.Raw), a.write(t, label+"-leaf.pem", "CERTIFICATE", made.Raw),
		a.write(t, label+"-key.pem", "PRIVATE KEY", der)
}

func (a authority) write(t *testing.T, name, kind string, contents ...[]byte) string {
	t.Helper()
	var all []byte
	for _, der := range contents {
		all = append(all, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})...)
	}
	path := filepath.Join(a.folder, name)
	if err := os.WriteFile(path, all, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
