// Package testtoken signs the JSON Web Tokens with which an application logs its users in.
package testtoken

import (
	"testing"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// HS256 is the signing key of a shared secret.
func HS256(secret string) jose.SigningKey {
	return jose.SigningKey{Algorithm: jose.HS256, Key: []byte(secret)}
}

// Sign returns a token whose header has no type.
func Sign(t testing.TB, key jose.SigningKey, claims map[string]any) string {
	t.Helper()
	return sign(t, key, nil, claims)
}

// SignTyped returns a token whose header has the type JWT.
func SignTyped(t testing.TB, key jose.SigningKey, claims map[string]any) string {
	t.Helper()
	return sign(t, key, new(jose.SignerOptions).WithType("JWT"), claims)
}

func sign(t testing.TB, key jose.SigningKey, options *jose.SignerOptions, claims map[string]any) string {
	t.Helper()
	signer, err := jose.NewSigner(key, options)
	if err != nil {
		t.Fatal(err)
	}
	token, err := jwt.Signed(signer).Claims(claims).Serialize()
	if err != nil {
		t.Fatal(err)
	}
	return token
}
