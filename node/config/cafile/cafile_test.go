package cafile

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"slices"
	"testing"

	"github.com/smallstep/pkcs7"

	"github.com/atoll-mesh/atoll/tools/testcert"
)

func TestEveryFormatYieldsExactlyItsCertificates(t *testing.T) {
	a, b := testcert.Issue(&x509.Certificate{}, nil), testcert.Issue(&x509.Certificate{}, nil)
	want := x509.NewCertPool()
	want.AddCert(a.Certificate)
	want.AddCert(b.Certificate)
	first, key := a.PEM()
	second, _ := b.PEM()
	text, der := slices.Concat(first, key, second), slices.Concat(a.Raw, b.Raw)
	bundle, err := pkcs7.DegenerateCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	wide := []byte{0xff, 0xfe}
	for _, c := range text {
		wide = append(wide, c, 0)
	}
	for name, contents := range map[string][]byte{
		"PEM": text, "DER": der, "PKCS #7": bundle, "UTF-16": wide,
		"indented PEM":   bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n \t")),
		"PKCS #7 in PEM": pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: bundle}),
	} {
		if got, err := Parse(contents); err != nil || !got.Equal(want) {
			t.Errorf("%s: got another pool (%v), want both certificates", name, err)
		}
	}
	for name, contents := range map[string][]byte{"empty": nil, "key": key, "truncated": a.Raw[:100]} {
		if _, err := Parse(contents); !errors.Is(err, errNoCertificate) {
			t.Errorf("%s: got %v, want %v", name, err, errNoCertificate)
		}
	}
}
