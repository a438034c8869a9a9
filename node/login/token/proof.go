package token

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"slices"
	"time"

	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

// digest returns the [rights.Proof].Signer of a key.
func digest(key any) string {
	encoded, isSecret := key.(Secret)
	if !isSecret {
		encoded, _ = x509.MarshalPKIXPublicKey(key) // knows every type that verifies a token
	}
	sum := sha256.Sum256(append([]byte("signer "), encoded...))
	return hex.EncodeToString(sum[:8])
}

func hasPassed(now, expiry time.Time) bool { return !now.Add(-leeway).Before(expiry) }

func (i *Issuer) hasAudience(of jwt.Audience) bool {
	return len(i.Audiences) == 0 || slices.Contains(i.Audiences, "*") || slices.ContainsFunc(i.Audiences, of.Contains)
}

// Recheck returns why the issuer would now refuse the token that has yielded p, or nil.
func (i *Issuer) Recheck(now time.Time, p *rights.Person, keys []Key) error {
	switch {
	case p.Proof.Expires != 0 && hasPassed(now, time.Unix(p.Proof.Expires, 0)):
		return Expired
	case !slices.ContainsFunc(keys, func(k Key) bool { return digest(k.Key) == p.Proof.Signer }):
		return refuse(rights.TokenKey, "the token's key is no longer known")
	case !i.hasAudience(p.Proof.Audiences):
		return refuse(rights.TokenAudience, "the token is for another service")
	case !i.Required.MetBy(p), !i.allows(p.Scope):
		return refuse(rights.RequiredClaim, "the settings have changed since the token was accepted")
	}
	return nil
}

func (i *Issuer) allows(s *rights.Scope) bool {
	if s == nil || s.Room == "" && !i.RoomOptional {
		return false
	}
	return (i.Domain == "" || i.Domain == s.Domain) && (i.Tenant == "" || i.Tenant == s.Tenant)
}

// Recheck returns why a session that lasts until expiry would now be refused, or nil.
func (p Sessions) Recheck(now, expiry time.Time, proof rights.Proof) error {
	isSigner := func(key []byte) bool { return digest(Secret(key)) == proof.Signer }
	switch {
	case hasPassed(now, expiry):
		return Expired
	case proof.Signer != "" && !slices.ContainsFunc(p.Keys(), isSigner): // a login by password has none
		return refuse(rights.SessionInvalid, "the cluster's secret has been replaced; log in again")
	}
	return nil
}
