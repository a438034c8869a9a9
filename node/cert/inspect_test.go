package cert

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"log/slog"
	"math/big"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/testcert"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

// issue signs a certificate. Without an issuer it is self-signed.
func issue(name string, by *testcert.Pair, notAfter time.Time) *testcert.Pair {
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-48 * time.Hour), NotAfter: notAfter,
		BasicConstraintsValid: true, IsCA: !strings.Contains(name, "."),
	}
	if !template.IsCA {
		template.DNSNames = []string{name}
	}
	if by != nil && by.Subject.CommonName == "Middle" { // as public CAs do
		template.IssuingCertificateURL = []string{"http://authority.example/middle.crt"}
	}
	return testcert.Issue(template, by)
}

func inPEM(kind string, contents ...[]byte) []byte {
	var all []byte
	for _, der := range contents {
		all = append(all, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})...)
	}
	return all
}

func TestCertificateMistakesAreExplained(t *testing.T) {
	later := time.Now().Add(24 * time.Hour)
	root := issue("Root", nil, later)
	middle := issue("Middle", root, later)
	leaf, other := issue("a.example", middle, later), issue("b.example", middle, later)
	expired, own := issue("a.example", middle, time.Now().Add(-time.Hour)), issue("a.example", nil, later)
	company := issue("a.example", root, later)
	key := inPEM("PRIVATE KEY", leaf.KeyDER())
	chain := inPEM("CERTIFICATE", leaf.Raw, middle.Raw, root.Raw)
	pfx, err := asn1.Marshal(struct {
		Version int
		Safe    []int
	}{3, []int{1}})
	if err != nil {
		t.Fatal(err)
	}
	reissue := func(change func(*x509.Certificate), of, by *testcert.Pair) []byte {
		template := *of.Certificate
		change(&template)
		der, err := x509.CreateCertificate(rand.Reader, &template, by.Certificate, of.Key.Public(), by.Key)
		if err != nil {
			t.Fatal(err)
		}
		return der
	}
	expire := func(c *x509.Certificate) { c.NotAfter = time.Now().Add(-time.Hour) }
	first, second := inPEM("CERTIFICATE", leaf.Raw), inPEM("CERTIFICATE", middle.Raw)
	replace := func(text []byte, old, with string) []byte { return bytes.ReplaceAll(text, []byte(old), []byte(with)) }
	bag := []byte("Bag Attributes\n    localKeyID: 01 00\nsubject=/CN=a.example\n")
	withParameters := append(inPEM("EC PARAMETERS", []byte("x")), key...)
	p7b := []byte("\x30\x80\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02\xa0\x80\x00")
	for name, c := range map[string]struct {
		certificate, key []byte
		want             string // "" if nothing is wrong
	}{
		"right":                     {chain, key, ""},
		"self-signed":               {inPEM("CERTIFICATE", own.Raw), inPEM("PRIVATE KEY", own.KeyDER()), ""},
		"a company's own root":      {inPEM("CERTIFICATE", company.Raw), inPEM("PRIVATE KEY", company.KeyDER()), ""},
		"wrong order":               {inPEM("CERTIFICATE", root.Raw, middle.Raw, leaf.Raw), key, ""},
		"the leaf twice":            {inPEM("CERTIFICATE", leaf.Raw, leaf.Raw, root.Raw, middle.Raw), key, ""},
		"byte-order mark":           {append([]byte("\ufeff"), chain...), append([]byte("\ufeff"), key...), ""},
		"CR":                        {bytes.ReplaceAll(chain, []byte("\n"), []byte("\r")), key, ""},
		"key and chain in one":      {append(slices.Clone(key), chain...), append(slices.Clone(key), chain...), ""},
		"joined without a line end": {slices.Concat(bytes.TrimSpace(first), second), key, ""},
		"joined with both marks":    {slices.Concat([]byte("\ufeff"), first, []byte("\ufeff"), second), key, ""},
		"indented":                  {replace(chain, "\n", "\n    "), replace(key, "\n", "\n\t"), ""},
		"on one line":               {replace(chain, "\n", " "), replace(key, "\n", `\n`), ""},
		"bag attributes":            {slices.Concat(bag, first, bag, second), slices.Concat(bag, key), ""},
		"EC parameters":             {chain, withParameters, ""},
		"trust settings":            {slices.Concat(inPEM("TRUSTED CERTIFICATE", slices.Concat(leaf.Raw, []byte{0x30, 0})), second), key, ""},
		"two keys":                  {chain, inPEM("PRIVATE KEY", other.KeyDER(), leaf.KeyDER()), ""},
		"a renewal appended":        {inPEM("CERTIFICATE", reissue(expire, leaf, middle), middle.Raw, leaf.Raw), key, ""},
		"expired issuer":            {inPEM("CERTIFICATE", leaf.Raw, reissue(expire, middle, root)), key, `its issuer "CN=Middle" expired on`},
		"a common name alone":       {inPEM("CERTIFICATE", reissue(func(c *x509.Certificate) { c.DNSNames = nil }, leaf, middle), middle.Raw), key, "no subject alternative name"},
		"for clients": {inPEM("CERTIFICATE", reissue(func(c *x509.Certificate) {
			c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
		}, leaf, middle), middle.Raw), key, "not meant for servers"},
		"empty":                      {nil, key, "it contains no PEM"},
		"PKCS#7 in DER":              {p7b, key, "openssl pkcs7 -inform der -print_certs -in"},
		"PKCS#7 as a certificate":    {inPEM("CERTIFICATE", p7b), key, "openssl pkcs7 -print_certs -in"},
		"PKCS#12 in BER":             {[]byte("\x30\x80\x02\x01\x03\x30\x80\x00"), key, "openssl pkcs12 -nodes"},
		"a Java keystore":            {[]byte("\xfe\xed\xfe\xed\x00"), key, "keytool"},
		"switched, EC parameters":    {withParameters, chain, "swapped?"},
		"without its chain":          {inPEM("CERTIFICATE", leaf.Raw), key, `its chain is missing: the issuer "CN=Middle"`},
		"with the root alone":        {inPEM("CERTIFICATE", leaf.Raw, root.Raw), key, "its chain is missing"},
		"expired":                    {inPEM("CERTIFICATE", expired.Raw, middle.Raw), inPEM("PRIVATE KEY", expired.KeyDER()), "it expired on "},
		"for another name":           {inPEM("CERTIFICATE", other.Raw, middle.Raw), inPEM("PRIVATE KEY", other.KeyDER()), "it is for other names: b.example; use one for a.example"},
		"key of another certificate": {chain, inPEM("PRIVATE KEY", other.KeyDER()), "does not match certificate "},
		"encrypted key":              {chain, inPEM("ENCRYPTED PRIVATE KEY", []byte("x")), "openssl pkey -in 'FOLDER/key' -out 'FOLDER/key.pem'"},
		"encrypted key, old style":   {chain, bytes.Replace(key, []byte("KEY-----\n"), []byte("KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\n"), 1), "it is encrypted"},
		"DER":                        {leaf.Raw, key, "openssl x509 -inform der -in 'FOLDER/cert' -out 'FOLDER/cert.pem'"},
		"key in DER":                 {chain, leaf.KeyDER(), "openssl pkey -inform der -in 'FOLDER/key' -out 'FOLDER/key.pem'"},
		"PKCS#12":                    {pfx, pfx, "openssl pkcs12 -nodes -in 'FOLDER/cert' -out 'FOLDER/cert.pem'"},
		"PKCS#12 as key":             {chain, pfx, "openssl pkcs12 -nodes -in 'FOLDER/key'"},
		"PKCS#7":                     {inPEM("PKCS7", []byte("x")), key, "openssl pkcs7 -print_certs -in 'FOLDER/cert'"},
		"switched":                   {key, chain, "swapped?"},
		"a request":                  {inPEM("CERTIFICATE REQUEST", []byte("x")), key, "it contains a certificate request and no certificate"},
		"truncated":                  {chain[:200], key, "it contains no PEM"},
		"a broken one":               {inPEM("CERTIFICATE", leaf.Raw, []byte("x")), key, "number 2 in it is invalid"},
	} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			certFile, keyFile := filepath.Join(folder, "cert"), filepath.Join(folder, "key")
			testfile.Write(t, certFile, c.certificate)
			testfile.Write(t, keyFile, c.key)
			inspection, err := Inspect(certFile, keyFile, "a.example")
			found := inspection.Problems
			if err != nil {
				found = []string{err.Error()}
			}
			want := strings.ReplaceAll(c.want, "FOLDER", folder)
			if want == "" && len(found) > 0 || want != "" && (len(found) != 1 || !strings.Contains(found[0], want)) {
				t.Errorf("found %q, want %q", found, want)
			}
			var log strings.Builder
			s, err := FromFiles(certFile, keyFile, "a.example", slog.New(slog.NewTextHandler(&log, nil)))
			if err == nil && strings.Contains(log.String(), "refuse") != (want != "") {
				t.Errorf("log at the start: %s", log.String())
			}
			if err == nil && strings.HasPrefix(name, "wrong order") && !slices.EqualFunc(s.Current().Certificate, [][]byte{leaf.Raw, middle.Raw, root.Raw}, bytes.Equal) {
				t.Error("the chain is not put in order")
			}
		})
	}
}

func TestKeysThatBrowsersReject(t *testing.T) {
	rsaKey := func(bits uint) *rsa.PublicKey { return &rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), bits-1)} }
	for _, c := range []struct {
		key  any
		want string
	}{
		{rsaKey(2048), ""},
		{rsaKey(1024), "its RSA key has only 1024 bits"},
		{&ecdsa.PublicKey{Curve: elliptic.P384()}, ""},
		{&ecdsa.PublicKey{Curve: elliptic.P521()}, "Chrome does not accept its key on P-521"},
		{ed25519.PublicKey{}, "browsers do not accept its Ed25519 key"},
	} {
		if got := keyProblem(&x509.Certificate{PublicKey: c.key}); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}
