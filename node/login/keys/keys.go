// Package keys provides the keys for JWT verification, from a file or from a configured key server (JWKS).
//
// A file holds a shared secret, or public keys as PEM, a certificate or a JWK set (RFC 7517).
//
// A key server publishes a JWK set (JWKS) at its URL. The set is fetched when a token names an unknown key, so that new
// keys are accepted immediately, and every hour, so that old keys expire. While the server is unreachable, cached keys
// stay valid. Tokens with nonexistent keys cause at most one fetch every ten seconds.
//
// Jitsi's key server instead has one PEM file per key, named after the hash of the key ID: URL/sha256(kid).pem.
package keys

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"github.com/go-jose/go-jose/v4"

	"github.com/atoll-mesh/atoll/node/login/token"
)

// Source provides the verification keys of one issuer.
type Source interface {
	// Keys returns the candidate keys for a token's key ID (kid), which is "" if the token has none.
	Keys(ctx context.Context, id string) ([]token.Key, error)
}

var errPrivateKey = errors.New("this is a private key, which only the issuer should have; want the public key")

// parse returns the public keys in text.
func parse(text []byte) ([]token.Key, error) {
	if strings.HasPrefix(strings.TrimSpace(string(text)), "{") {
		return parseJWKS(text)
	}
	var all []token.Key
	for {
		block, rest := pem.Decode(text)
		if block == nil {
			break
		}
		text = rest
		key, err := parseBlock(block)
		if err != nil {
			return nil, err
		}
		algorithms := algorithmsOf(key)
		if algorithms == nil {
			return nil, fmt.Errorf("a key of type %T cannot verify tokens", key)
		}
		all = append(all, token.Key{Algorithms: algorithms, Key: key})
	}
	if len(all) == 0 {
		return nil, errors.New("no key found; want -----BEGIN PUBLIC KEY-----")
	}
	return all, nil
}

func parseBlock(block *pem.Block) (any, error) {
	switch block.Type {
	case "PUBLIC KEY":
		return x509.ParsePKIXPublicKey(block.Bytes)
	case "RSA PUBLIC KEY":
		return x509.ParsePKCS1PublicKey(block.Bytes)
	case "CERTIFICATE":
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		return certificate.PublicKey, nil
	}
	if strings.HasSuffix(block.Type, "PRIVATE KEY") {
		return nil, errPrivateKey
	}
	return nil, fmt.Errorf("%.40q is not a public key", block.Type)
}

func parseJWKS(text []byte) ([]token.Key, error) {
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal(text, &set); err != nil {
		return nil, fmt.Errorf("parse JWK set: %w", err)
	}
	if set.Keys == nil { // a single JWK
		set.Keys = []json.RawMessage{text}
	}
	var all []token.Key
	for _, one := range set.Keys {
		var key jose.JSONWebKey
		if err := key.UnmarshalJSON(one); err != nil || key.Use == "enc" { // skips unknown key types, which may be meant for other services
			continue
		}
		algorithms := algorithmsOf(key.Key)
		if key.Algorithm != "" && algorithms != nil {
			algorithms = []jose.SignatureAlgorithm{jose.SignatureAlgorithm(key.Algorithm)}
		}
		if algorithms != nil {
			all = append(all, token.Key{ID: key.KeyID, Algorithms: algorithms, Key: key.Key})
		}
	}
	if len(all) == 0 {
		return nil, errors.New("the JWK set has no public key for signatures")
	}
	return all, nil
}

// algorithmsOf returns the signature algorithms allowed for a public key. It returns nil for a symmetric key, which
// must not be in a public set.
func algorithmsOf(key any) []jose.SignatureAlgorithm {
	switch key := key.(type) {
	case *rsa.PublicKey:
		if key.N.BitLen() < 2048 { // RFC 7518 3.3
			return nil
		}
		return []jose.SignatureAlgorithm{jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512}
	case *ecdsa.PublicKey:
		switch key.Curve.Params().BitSize {
		case 256:
			return []jose.SignatureAlgorithm{jose.ES256}
		case 384:
			return []jose.SignatureAlgorithm{jose.ES384}
		case 521:
			return []jose.SignatureAlgorithm{jose.ES512}
		}
	case ed25519.PublicKey:
		return []jose.SignatureAlgorithm{jose.EdDSA}
	}
	return nil
}
