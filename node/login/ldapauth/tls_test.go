package ldapauth

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"log/slog"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/tools/fake/ldap"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

var (
	bobAdmitted    = logins{{"b,o*b", "bob"}: "b,o*b, Bob, : "}
	bobUnavailable = logins{{"b,o*b", "bob"}: Unavailable.Condition}
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func armor(label string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der})
}

// issue returns a CA and a server certificate with the common name 127.0.0.1 and no alternative names, as DER, and the server's key as PEM.
func issue(change func(ca, leaf *x509.Certificate)) (caDER, leafDER, key []byte) {
	caKey, leafKey := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	from, deadline := time.Now().Add(-time.Hour), time.Now().Add(365*24*time.Hour)
	ca := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "Test CA"}, NotBefore: from, NotAfter: deadline, IsCA: true, BasicConstraintsValid: true}
	leaf := &x509.Certificate{
		SerialNumber: big.NewInt(0x7a7b7c7d), Subject: pkix.Name{CommonName: "127.0.0.1"}, NotBefore: from, NotAfter: deadline,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	change(ca, leaf)
	return must(x509.CreateCertificate(rand.Reader, ca, ca, caKey.Public(), caKey)), must(x509.CreateCertificate(rand.Reader, leaf, ca, leafKey.Public(), caKey)),
		armor("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(leafKey)))
}

func trusting(s *ldap.Server, file []byte) *ldap.Server {
	return &ldap.Server{URL: s.URL, Certificate: file}
}

func TestServerCertificate(t *testing.T) {
	otherCA, _, _ := issue(func(_, _ *x509.Certificate) {})
	for name, c := range map[string]struct {
		change       func(ca, leaf *x509.Certificate)
		byCA, pinned logins
	}{
		"common name only":         {func(_, _ *x509.Certificate) {}, bobAdmitted, bobAdmitted},
		"another common name":      {func(_, l *x509.Certificate) { l.Subject.CommonName = "dc2" }, bobUnavailable, bobAdmitted},
		"another alternative name": {func(_, l *x509.Certificate) { l.DNSNames = []string{"dc2"} }, bobUnavailable, bobAdmitted},
		"a user's certificate":     {func(_, l *x509.Certificate) { l.EmailAddresses = []string{"a@example.org"} }, bobUnavailable, bobAdmitted},
		"a constrained CA":         {func(ca, _ *x509.Certificate) { ca.PermittedDNSDomains = []string{"example.org"} }, bobUnavailable, bobAdmitted},
		"for clients":              {func(_, l *x509.Certificate) { l.ExtKeyUsage[0] = x509.ExtKeyUsageClientAuth }, bobUnavailable, bobUnavailable},
		"expired":                  {func(_, l *x509.Certificate) { l.NotAfter = time.Now().Add(-time.Minute) }, bobUnavailable, bobUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			ca, leaf, key := issue(c.change)
			s := ldap.StartWith(t, armor("CERTIFICATE", leaf), key, people...)
			check(t, trusting(s, armor("CERTIFICATE", otherCA)), serviceSection, bobUnavailable)
			if asked := s.Requests(); !slices.Equal(asked, []string{"starttls"}) {
				t.Errorf("an untrusted server was asked %q", asked)
			}
			check(t, trusting(s, armor("CERTIFICATE", ca)), serviceSection, c.byCA)
			check(t, s, serviceSection, c.pinned)
		})
	}
}

// Samba derives the serial number from the clock's bytes, so every second installation has a negative one.
func TestNegativeSerialNumber(t *testing.T) {
	_, leaf, key := issue(func(_, _ *x509.Certificate) {})
	leaf = bytes.Replace(leaf, []byte{0x7a, 0x7b, 0x7c, 0x7d}, []byte{0xfa, 0x7b, 0x7c, 0x7d}, 1) // the signature of a pinned certificate is not checked
	check(t, ldap.StartWith(t, armor("CERTIFICATE", leaf), key, people...), serviceSection, bobAdmitted)
}

// bundle returns certificates as a .p7b file: SignedData without signers (RFC 2315 9.1).
func bundle(certificates ...[]byte) []byte {
	sequence := func(parts ...any) asn1.RawValue {
		var body []byte
		for _, part := range parts {
			body = append(body, must(asn1.Marshal(part))...)
		}
		return asn1.RawValue{Tag: asn1.TagSequence, IsCompound: true, Bytes: body}
	}
	tagged := func(body []byte) asn1.RawValue {
		return asn1.RawValue{Class: asn1.ClassContextSpecific, IsCompound: true, Bytes: body}
	}
	empty := asn1.RawValue{Tag: asn1.TagSet, IsCompound: true}
	signed := sequence(1, empty, sequence(asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 1}), tagged(slices.Concat(certificates...)), empty)
	return must(asn1.Marshal(sequence(asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 2}, tagged(must(asn1.Marshal(signed))))))
}

func TestCAFileFormats(t *testing.T) {
	other, _, _ := issue(func(_, _ *x509.Certificate) {})
	ca, leaf, key := issue(func(_, _ *x509.Certificate) {})
	s := ldap.StartWith(t, armor("CERTIFICATE", leaf), key, people...)
	text := armor("CERTIFICATE", ca)
	utf16 := []byte("\xff\xfe")
	for _, b := range bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n")) {
		utf16 = append(utf16, b, 0)
	}
	for name, file := range map[string][]byte{
		"DER": ca, "p7b": bundle(other, ca), "p7b as PEM": armor("PKCS7", bundle(other, ca)), "p7b as Windows labels it": armor("CERTIFICATE", bundle(ca)),
		"UTF-16": utf16, "among others": slices.Concat([]byte("subject=Other\n"), armor("CERTIFICATE", other), key, text),
		"indented": append([]byte("  "), bytes.ReplaceAll(text, []byte("\n"), []byte("\n  "))...),
	} {
		t.Run(name, func(t *testing.T) { check(t, trusting(s, file), serviceSection, bobAdmitted) })
	}
	for name, c := range map[string]struct {
		file []byte
		want string
	}{
		"empty": {nil, "no certificate"}, "a key": {key, "no certificate"}, "half of PEM": {text[:200], "no certificate"}, "half of DER": {ca[:200], "no certificate"},
		"an empty p7b": {bundle(), "no certificate"}, "too large": {bytes.Repeat(text, 4000), "larger than"},
	} {
		path := testfile.Temp(t, "ca", c.file)
		if _, err := Open(config.Directory{CAFile: path}, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}
