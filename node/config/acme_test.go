package config

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/tools/testcert"
)

func TestACME(t *testing.T) {
	file := write(t, "f.pem", "f", 0o600)
	for name, c := range map[string]struct {
		args []string
		want string // "": no authority
		says string // the problem
	}{
		"nothing asked for":    {[]string{"--domain", "a.example"}, "", ""},
		"off":                  {[]string{"--domain", "a.example", "--acme", "Off"}, "", ""},
		"the usual one":        {[]string{"--domain", "a.example", "--acme", "LetsEncrypt"}, LetsEncrypt, ""},
		"yes":                  {[]string{"--domain", "a.example", "--acme", "yes"}, LetsEncrypt, ""},
		"another one":          {[]string{"--domain", "a.example", "--acme", "https://ca.example/acme/directory"}, "https://ca.example/acme/directory", ""},
		"the domain to come":   {[]string{"--join", "192.0.2.1", "--secret-file", write(t, "secret", identity.NewSecret().Reveal(), 0o600), "--acme", "letsencrypt"}, LetsEncrypt, ""},
		"in clear":             {[]string{"--domain", "a.example", "--acme", "http://ca.example/directory"}, "", `"http://ca.example/directory" is not a valid ACME directory`},
		"a name":               {[]string{"--domain", "a.example", "--acme", "ca.example"}, "", "want off, letsencrypt, or the URL"},
		"without a domain":     {[]string{"--acme", "letsencrypt"}, "", "want --domain NAME as well"},
		"with another one":     {[]string{"--domain", "a.example", "--acme", "letsencrypt", "--tls-cert", file, "--tls-key", file}, "", "--tls-cert is also set"},
		"a domain that is bad": {[]string{"--domain", "a b", "--acme", "letsencrypt"}, "", "a b"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := load(c.args, home, false)
			if c.says == "" && (err != nil || got.ACME != c.want) {
				t.Errorf("%q, %v; want %q", got.ACME, err, c.want)
			}
			if c.says != "" && (err == nil || !strings.Contains(err.Error(), c.says) || strings.Contains(err.Error(), "\n")) {
				t.Errorf("%v; want %s", err, c.says)
			}
		})
	}
}

func withACME(args ...string) (Config, error) {
	return load(append([]string{"--domain", "a.example", "--acme", "letsencrypt"}, args...), home, false)
}

func TestEABKeyEncodings(t *testing.T) {
	want := []byte("\xfb\xff\xfeHMAC")
	for _, text := range []string{"-__-SE1BQw", "+//+SE1BQw==\n", "\ufeff\"-__-SE1BQw\"\r\n\r\n"} {
		c, err := withACME("--acme-eab-id", "kid", "--acme-eab-key-file", write(t, "key", text, 0o600), "--acme-email", "mailto:ann@example.org")
		if o := c.ACMEOptions; err != nil || !bytes.Equal(o.EABKey, want) || o.EABID != "kid" || o.Email != "ann@example.org" {
			t.Fatalf("%q: %+v, %v", text, o, err)
		}
		var shown strings.Builder
		if err := c.Print(&shown); err != nil {
			t.Fatal(err)
		}
		if all := shown.String() + fmt.Sprintf("%+v", c); strings.Contains(all, "SE1BQ") || strings.Contains(all, "251 255") {
			t.Errorf("the key shows: %s", all)
		}
	}
}

func TestACMEOptionsThatAreRefused(t *testing.T) {
	key := func(text string) []string {
		return []string{"--acme-eab-id", "kid", "--acme-eab-key-file", write(t, "key", text, 0o600)}
	}
	for _, c := range []struct {
		args []string
		want string
	}{
		{key("c2VjcmV0")[:2], "want --acme-eab-key-file as well"},
		{key("c2VjcmV0")[2:], "want --acme-eab-id as well"},
		{key(""), "holds no HMAC key"},
		{key("key: c2VjcmV0"), "holds no HMAC key"},
		{key("kid1\nc2VjcmV0\n"), "more than the key"},
		{[]string{"--acme-email", "ann@example.org, bob@example.org"}, "is not a valid email address"},
		{[]string{"--acme-profile", "short lived"}, "has spaces"},
		{[]string{"--acme-ca-file", write(t, "ca", "text", 0o600)}, "holds no certificate"},
	} {
		if _, err := withACME(c.args...); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "c2VjcmV0") {
			t.Errorf("%q: %v, want %q", c.args, err, c.want)
		}
	}
}

func rootCertificate() (der []byte) { return testcert.Issue(&x509.Certificate{}, nil).Raw }

func TestACMERootInPEMOrDER(t *testing.T) {
	der := rootCertificate()
	for _, file := range []string{string(der), "\ufeff" + string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))} {
		if c, err := withACME("--acme-ca-file", write(t, "ca", file, 0o600)); err != nil || c.ACMEOptions.Roots == nil {
			t.Errorf("%.10q: %v", file, err)
		}
	}
}
