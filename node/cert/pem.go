package cert

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/node/config/textfile"
)

var errSwapped = errors.New("it contains a key and no certificate; are --tls-cert and --tls-key swapped?")

// parsePair builds a certificate from the contents of two files. The chain may be in any order. The errors name the
// wrong formats that operators commonly supply, and the command that converts them.
func parsePair(certFile string, certificates []byte, keyFile string, keys []byte) (*tls.Certificate, error) {
	found, err := parseCertificates(certFile, certificates)
	if err != nil {
		return nil, fmt.Errorf("certificate %s: %w", certFile, err)
	}
	signers, err := parseKeys(keyFile, keys)
	if err != nil {
		return nil, fmt.Errorf("key %s: %w", keyFile, err)
	}
	leaf, key := findLeaf(found, signers)
	if key == nil {
		return nil, fmt.Errorf("key %s does not match certificate %s, which is for %s: the key belongs to another certificate", keyFile, certFile, names(found[0]))
	}
	all := &tls.Certificate{PrivateKey: key, Leaf: found[leaf]}
	for _, c := range orderChain(found, leaf) {
		all.Certificate = append(all.Certificate, c.Raw)
	}
	return all, nil
}

// findLeaf returns the certificate that matches one of the keys, or a nil key. If a renewal was appended to the file,
// the one that expires last wins.
func findLeaf(found []*x509.Certificate, keys []crypto.Signer) (leaf int, key crypto.Signer) {
	for _, candidate := range keys {
		public, ok := candidate.Public().(interface{ Equal(crypto.PublicKey) bool })
		for i, c := range found {
			if ok && public.Equal(c.PublicKey) && (key == nil || renews(c, found[leaf])) {
				leaf, key = i, candidate
			}
		}
	}
	return leaf, key
}

func renews(c, old *x509.Certificate) bool {
	return c.NotAfter.After(old.NotAfter) && c.IsCA == old.IsCA && bytes.Equal(c.RawSubject, old.RawSubject)
}

// orderChain puts each certificate before its issuer, as TLS requires, followed by any unrelated ones.
func orderChain(found []*x509.Certificate, leaf int) []*x509.Certificate {
	rest := slices.Clone(found)
	var chain []*x509.Certificate
	for next := leaf; next >= 0; {
		last := rest[next]
		chain = append(chain, last)
		rest = slices.DeleteFunc(rest, last.Equal)
		next = slices.IndexFunc(rest, func(c *x509.Certificate) bool { return signs(c, last) })
	}
	return append(chain, rest...)
}

func signs(issuer, c *x509.Certificate) bool {
	return bytes.Equal(issuer.RawSubject, c.RawIssuer) && issuer.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
}

func parseCertificates(file string, contents []byte) ([]*x509.Certificate, error) {
	blocks, err := pemBlocks(contents)
	if err != nil {
		return nil, err
	}
	var found []*x509.Certificate
	for _, b := range blocks {
		switch b.Type {
		case "CERTIFICATE", "X509 CERTIFICATE":
		case "TRUSTED CERTIFICATE": // OpenSSL's trust settings follow the certificate
			var first asn1.RawValue
			if _, err := asn1.Unmarshal(b.Bytes, &first); err == nil {
				b.Bytes = first.FullBytes
			}
		default:
			continue
		}
		if isPKCS7(b.Bytes) { // Active Directory Certificate Services use this label for PKCS#7
			return nil, conversionError("PKCS#7", "pkcs7 -print_certs", file)
		}
		c, err := x509.ParseCertificate(b.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate number %d in it is invalid: %w", len(found)+1, err)
		}
		found = append(found, c)
	}
	if len(found) > 0 {
		return found, nil
	}
	if der, _ := x509.ParseCertificates(contents); len(der) > 0 {
		return nil, conversionError("DER and not PEM", "x509 -inform der", file)
	}
	switch {
	case isPKCS12(contents):
		return nil, pkcs12Error(file)
	case isPKCS7(contents):
		return nil, conversionError("PKCS#7 in DER", "pkcs7 -inform der -print_certs", file)
	case parseKeyDER(contents) != nil:
		return nil, errSwapped
	case len(blocks) == 0:
		return nil, errors.New("it contains no PEM; expected lines from BEGIN CERTIFICATE to END CERTIFICATE")
	case blocks[0].Type == "PKCS7":
		return nil, conversionError("PKCS#7", "pkcs7 -print_certs", file)
	case strings.HasSuffix(blocks[len(blocks)-1].Type, "PRIVATE KEY"): // EC PARAMETERS may come first
		return nil, errSwapped
	}
	return nil, fmt.Errorf("it contains a %s and no certificate", strings.ToLower(blocks[0].Type))
}

func parseKeys(file string, contents []byte) ([]crypto.Signer, error) {
	blocks, err := pemBlocks(contents)
	if err != nil {
		return nil, err
	}
	var keys []crypto.Signer
	var unusable error
	for _, b := range blocks {
		switch key := parseKeyDER(b.Bytes); {
		case !strings.HasSuffix(b.Type, "PRIVATE KEY"):
		case key != nil:
			keys = append(keys, key)
		case b.Encrypted:
			unusable = conversionError("encrypted, and a node cannot ask for its password", "pkey", file)
		default:
			unusable = fmt.Errorf("a %s that TLS cannot use; use an RSA, ECDSA or Ed25519 key in PEM", strings.ToLower(b.Type))
		}
	}
	switch {
	case len(keys) > 0:
		return keys, nil
	case unusable != nil:
		return nil, unusable
	case isPKCS12(contents):
		return nil, pkcs12Error(file)
	case parseKeyDER(contents) != nil:
		return nil, conversionError("DER and not PEM", "pkey -inform der", file)
	case len(blocks) == 0:
		return nil, errors.New("it contains no PEM; expected lines from BEGIN PRIVATE KEY to END PRIVATE KEY")
	}
	return nil, fmt.Errorf("it contains a %s and no key; use the private key that the certificate was requested with", strings.ToLower(blocks[0].Type))
}

// parseKeyDER returns nil unless der is a key of a type that TLS uses.
func parseKeyDER(der []byte) crypto.Signer {
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		signer, _ := key.(crypto.Signer)
		return signer
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key
	}
	return nil
}

// derSequenceTag is the first byte of a DER file.
const derSequenceTag = 0x30

// block is a PEM block (RFC 7468).
type block struct {
	Type      string
	Bytes     []byte
	Encrypted bool
}

// pemBlocks returns the PEM blocks of a file, or none for a binary file.
func pemBlocks(contents []byte) ([]block, error) {
	if len(contents) > 0 && contents[0] == derSequenceTag && !bytes.Contains(contents, []byte("-----BEGIN")) {
		return nil, nil
	}
	if bytes.HasPrefix(contents, []byte("\xfe\xed\xfe\xed")) {
		return nil, errors.New("it is a Java keystore; convert it to PEM, starting with keytool -importkeystore -deststoretype pkcs12")
	}
	text, err := textfile.Text(contents)
	if err != nil {
		return nil, err
	}
	var all []block
	for _, found := range armor.FindAllStringSubmatch(pasted.Replace(text), -1) {
		kind, body := found[1], found[2]
		b := block{Type: kind, Encrypted: kind == "ENCRYPTED PRIVATE KEY" || strings.Contains(body, "Proc-Type: 4,ENCRYPTED")}
		if b.Bytes, err = base64.StdEncoding.DecodeString(strings.Join(strings.Fields(body), "")); err == nil || b.Encrypted {
			all = append(all, b)
		}
	}
	return all, nil
}

var (
	// armor finds blocks anywhere in a text. encoding/pem silently skips a block that is indented, has lost its
	// newlines, or follows another file without a newline, and so would drop a part of the chain.
	armor = regexp.MustCompile(`-----BEGIN ([A-Z0-9 #]+)-----((?:[^-]|-[^-])*)-----END [A-Z0-9 #]+-----`)
	// pasted undoes what JSON and web pages do to newlines and spaces.
	pasted = strings.NewReplacer(`\n`, "\n", `\r`, "", "\u00a0", " ")
)

// sequenceStartsWith reports whether contents is an ASN.1 sequence that starts with the given bytes. Java and NSS write
// BER, which encoding/asn1 rejects.
func sequenceStartsWith(contents []byte, first string) bool {
	if len(contents) < 2 || contents[0] != derSequenceTag {
		return false
	}
	header := 2
	if contents[1] > 0x80 {
		header += int(contents[1] & 0x7f)
	}
	return bytes.HasPrefix(contents[min(header, len(contents)):], []byte(first))
}

// isPKCS12 looks for version 3 (RFC 7292 4).
func isPKCS12(contents []byte) bool { return sequenceStartsWith(contents, "\x02\x01\x03") }

// isPKCS7 looks for the identifier of signed data (RFC 2315 14).
func isPKCS7(contents []byte) bool {
	return sequenceStartsWith(contents, "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02")
}

func pkcs12Error(file string) error {
	return fmt.Errorf("%w (add -legacy if openssl calls it unsupported), as both --tls-cert and --tls-key", conversionError("PKCS#12 and not PEM", "pkcs12 -nodes", file))
}

// conversionError returns the error for a file that openssl can convert.
func conversionError(what, command, file string) error {
	quote := func(path string) string { return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'" }
	return fmt.Errorf("it is %s; convert it with: openssl %s -in %s -out %s", what, command, quote(file), quote(file+".pem"))
}
