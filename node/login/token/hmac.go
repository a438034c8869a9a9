package token

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"hash"

	"github.com/go-jose/go-jose/v4"
)

// Secret is an HMAC key that an issuer shares with the nodes. A secret shorter than RFC 7518 3.2 requires is accepted,
// because many are in use; the settings warn about it.
type Secret []byte

// VerifyPayload implements [jose.OpaqueVerifier].
func (s Secret) VerifyPayload(payload, signature []byte, algorithm jose.SignatureAlgorithm) error {
	hashes := map[jose.SignatureAlgorithm]func() hash.Hash{jose.HS256: sha256.New, jose.HS384: sha512.New384, jose.HS512: sha512.New}
	if hashes[algorithm] == nil {
		return jose.ErrUnsupportedAlgorithm
	}
	if len(s) == 0 {
		return errors.New("the secret is empty")
	}
	mac := hmac.New(hashes[algorithm], s)
	mac.Write(payload)
	if !hmac.Equal(mac.Sum(nil), signature) {
		return errors.New("the signature is wrong")
	}
	return nil
}
