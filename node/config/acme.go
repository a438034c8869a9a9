package config

import (
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/mail"
	"net/url"
	"strings"
	"unicode"

	"github.com/atoll-mesh/atoll/node/config/cafile"
	"github.com/atoll-mesh/atoll/node/config/textfile"
)

// LetsEncrypt is the ACME directory URL that --acme letsencrypt selects.
const LetsEncrypt = "https://acme-v02.api.letsencrypt.org/directory"

// parseACMEDirectory returns the ACME directory URL of a CA, or "" for none.
func parseACMEDirectory(text string) (string, error) {
	if isOff(text) {
		return "", nil
	}
	switch strings.ToLower(text) {
	case "letsencrypt", "on", "yes", "true":
		return LetsEncrypt, nil
	}
	if u, err := url.Parse(text); err != nil || u.Scheme != "https" || u.Host == "" || u.User != nil {
		return "", invalid(fmt.Sprintf("%q is not a valid ACME directory", text), "off, letsencrypt, or the URL of another CA's directory, such as https://ca.example.org/acme/directory")
	}
	return text, nil
}

// checkACME validates --acme against the settings that it depends on.
func (c *Config) checkACME(bad map[string]bool, report report) {
	c.checkACMEOptions(bad, report)
	switch {
	case c.ACME == "":
	case c.Domain == localhost && !c.inherits && !bad["domain"]:
		report("acme", "no CA issues a certificate for localhost", "--domain NAME as well")
	case c.TLSCert != "":
		report("acme", "--tls-cert is also set", "one of them")
	case c.HTTPS.Off && !bad["https"]:
		c.Warnings = append(c.Warnings, c.where("acme")+": --https is off, so only the other nodes serve the certificate")
	}
}

// ACMEOptions are the settings that some CAs require in addition to --acme.
type ACMEOptions struct {
	Email   string
	Profile string
	EABID   string         // key identifier for External Account Binding; "": none
	EABKey  HMACKey        // of EABID
	Roots   *x509.CertPool // verify the ACME directory's TLS certificate; nil: the system's

	eabKeyFile, caFile string
}

// HMACKey is a secret that is hidden when printed.
type HMACKey []byte

// String hides the key.
func (HMACKey) String() string { return "(hidden)" }

// MarshalText hides the key.
func (k HMACKey) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

func parseEmail(text string) (string, error) {
	address, err := mail.ParseAddress(strings.TrimPrefix(text, "mailto:"))
	if err != nil || strings.ContainsAny(address.Address, "?, ") { // RFC 8555 7.3: one address, no header fields
		return "", invalid(quote(text)+" is not a valid email address", "one such as admin@example.org")
	}
	return address.Address, nil
}

// parseIdentifier parses an identifier that the CA has assigned.
func parseIdentifier(text string) (string, error) {
	if text == "" || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r >= unicode.MaxASCII }) {
		return "", invalid("it is empty, or has spaces or non-ASCII characters", "the value as the CA shows it")
	}
	return text, nil
}

// checkACMEOptions validates the options against --acme and reads their files.
func (c *Config) checkACMEOptions(bad map[string]bool, report report) {
	for _, name := range []string{"acme-email", "acme-profile", "acme-eab-id", "acme-eab-key-file", "acme-ca-file"} {
		if c.Given(name) && c.ACME == "" && !c.inherits && !bad["acme"] {
			c.Warnings = append(c.Warnings, c.where(name)+": not used, --acme is off")
		}
	}
	o := &c.ACMEOptions
	switch id, key := c.Given("acme-eab-id"), c.Given("acme-eab-key-file"); {
	case c.inherits:
	case id && !key:
		report("acme-eab-id", "the key identifier has no key", "--acme-eab-key-file as well")
	case key && !id:
		report("acme-eab-key-file", "the key has no identifier", "--acme-eab-id as well")
	}
	if contents, ok := c.readable("acme-eab-key-file", o.eabKeyFile, report); ok {
		c.warnIfWorldReadable(c.where("acme-eab-key-file"), o.eabKeyFile)
		o.EABKey = parseHMACKey(contents)
		if len(o.EABKey) == 0 {
			report("acme-eab-key-file", o.eabKeyFile+" holds no HMAC key, or more than the key", "the key alone on one line, in base64 as the CA shows it")
		}
	}
	if contents, ok := c.readable("acme-ca-file", o.caFile, report); ok {
		var err error
		if o.Roots, err = cafile.Parse(contents); err != nil {
			report("acme-ca-file", o.caFile+" holds no certificate", "the CA's root certificate, in PEM or DER")
		}
	}
}

// parseHMACKey accepts base64 in either alphabet, with or without padding, because CAs differ. It returns nil for
// anything else.
func parseHMACKey(contents []byte) HMACKey {
	text, err := textfile.Text(contents)
	text = textfile.Value(text)
	if err != nil || strings.Contains(text, "\n") { // the decoder would join the lines
		return nil
	}
	key, err := base64.RawURLEncoding.DecodeString(strings.NewReplacer("+", "-", "/", "_").Replace(strings.TrimRight(text, "=")))
	if err != nil {
		return nil
	}
	return key
}
