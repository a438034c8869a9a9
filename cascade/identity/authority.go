package identity

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"time"
)

const (
	leafBackdate   = time.Hour
	leafLifetime   = 24 * time.Hour // from issuance
	leafRenewAfter = 12 * time.Hour
	maxClockSkew   = time.Minute // tolerated at both ends of the validity period
)

// ErrSecretMismatch is returned for a certificate that this cluster's CA did not sign.
var ErrSecretMismatch = errors.New("the peer has a different secret")

// Authority is a cluster's certificate authority. It is derived from the secret, so every node can issue certificates on its own.
type Authority struct {
	secret      Secret
	key         ed25519.PrivateKey
	certificate *x509.Certificate
	pool        *x509.CertPool
}

// Authority derives the cluster's certificate authority from the secret.
func (s Secret) Authority() Authority {
	key := ed25519.NewKeyFromSeed(s.Derive("authority"))
	public, _ := key.Public().(ed25519.PublicKey)
	template := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: "atoll cluster"},
		SubjectKeyId:          public[:20],
		NotBefore:             time.Unix(0, 0).UTC(),
		NotAfter:              time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // RFC 5280: no expiry
		KeyUsage:              x509.KeyUsageCertSign,
		BasicConstraintsValid: true,
		IsCA:                  true,
		MaxPathLenZero:        true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	if err != nil {
		panic("identity: " + err.Error()) // the template is constant
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		panic("identity: " + err.Error()) // the certificate was just created
	}
	pool := x509.NewCertPool()
	pool.AddCert(certificate)
	return Authority{s, key, certificate, pool}
}

// Issue creates a certificate for a node's key, valid from an hour before now to a day after. See [NeedsRenewal].
func (a Authority) Issue(key Key, now time.Time) (tls.Certificate, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("generate a serial number: %w", err)
	}
	name := string(key.Name())
	template := &x509.Certificate{
		SerialNumber:          serial.Add(serial, big.NewInt(1)),
		Subject:               pkix.Name{CommonName: name},
		DNSNames:              []string{name},
		NotBefore:             now.Add(-leafBackdate),
		NotAfter:              now.Add(leafLifetime),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.certificate, key.Public(), a.key)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("sign the certificate of %s: %w", name, err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("read the certificate of %s: %w", name, err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key.private, Leaf: leaf}, nil
}

// NeedsRenewal reports whether half of a certificate's lifetime has passed, or the clock was set back to before its issuance.
func NeedsRenewal(certificate tls.Certificate, now time.Time) bool {
	issued := certificate.Leaf.NotBefore.Add(leafBackdate)
	return now.Before(issued.Add(-maxClockSkew)) || !now.Before(issued.Add(leafRenewAfter))
}

// Verify checks a certificate's issuer, validity period and name, and returns the node's name. The error is [ErrSecretMismatch] if another
// authority issued it.
func (a Authority) Verify(leaf *x509.Certificate, now time.Time) (Name, error) {
	// The validity period is checked last, because a wrong issuer is the more useful error.
	at := leaf.NotBefore
	_, err := leaf.Verify(x509.VerifyOptions{Roots: a.pool, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	var unknown x509.UnknownAuthorityError
	if errors.As(err, &unknown) {
		return "", ErrSecretMismatch
	}
	if err != nil {
		return "", fmt.Errorf("peer certificate: %w", err)
	}
	name, err := PeerName(leaf)
	if err != nil {
		return "", err
	}
	switch {
	case leaf.IsCA:
		return "", fmt.Errorf("certificate of %s is a CA certificate", name)
	case now.Before(leaf.NotBefore.Add(-maxClockSkew)):
		return "", fmt.Errorf("certificate of %s is not valid for another %v: its clock or ours is wrong", name, leaf.NotBefore.Sub(now).Round(time.Second))
	case now.After(leaf.NotAfter.Add(maxClockSkew)):
		return "", fmt.Errorf("certificate of %s expired %v ago: its clock or ours is wrong", name, now.Sub(leaf.NotAfter).Round(time.Second))
	}
	return name, nil
}

// PeerName returns the node name in a certificate, which must match its key. It does not check the issuer; see [Authority.Verify].
func PeerName(certificate *x509.Certificate) (Name, error) {
	public, ok := certificate.PublicKey.(ed25519.PublicKey)
	if !ok {
		return "", fmt.Errorf("certificate has a key of type %T, want Ed25519", certificate.PublicKey)
	}
	name := NameOf(public)
	if certificate.Subject.CommonName != string(name) || len(certificate.DNSNames) != 1 || certificate.DNSNames[0] != string(name) {
		return "", fmt.Errorf("certificate is named %.16q, but its key has the name %s", certificate.Subject.CommonName, name)
	}
	return name, nil
}
