package token

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"hash"

	"github.com/go-jose/go-jose/v4"
)

// Secret is what an issuer signs with and shares with the nodes. One that is shorter than RFC 7518 3.2 wants counts all the same: there are many
// in use, and the settings warn of it.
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
