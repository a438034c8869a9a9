// Package token implements token verification for JWTs (RFC 7519), compatible with Jitsi's Prosody, and issues the
// session tokens with which a logged-in user moves between streams and nodes.
//
// # Issuers and keys
//
// An [Issuer] is trusted for its names (claim iss). It signs with a shared secret (HS256, HS384, HS512) or with private
// keys (RS, PS, ES, EdDSA). The algorithms allowed for a key follow from the key and the settings, never from the
// token. A key is selected by the token's kid, or simply tried if the token or the key has no ID.
//
// # Claims
//
//	iss       one of the issuer's names
//	aud       one of the issuer's audiences, as a string or a list; may be missing if the settings name none
//	exp, nbf  seconds since 1970, with one minute of leeway for clock skew; exp may be missing
//	iat       when it was issued, which a logout is compared with; nbf stands in for it
//	room      a room name, "*" for all rooms, or with context.room.regex a pattern with one ".*"
//	sub       the tenant or domain whose rooms the token is valid for; see [rights.Scope]
//	context   user: id, name, email, avatar, moderator, affiliation (owner, moderator and teacher moderate); group
//	groups    more groups, as a string or a list
//	moderator true or 1, also as a string; at the top level, in context or in context.user
//
// A user's ID is the first of context.user.id, user_id and context.user.email. The name is only shown.
//
// A claim that is present but empty or unreadable is never treated as missing where that would grant more. Such a room,
// exp or nbf is refused, and such a moderator or affiliation does not grant moderation. Contradictory claims do not
// grant it either.
//
// # Differences from Jitsi
//
// Jitsi refuses a token that is one second too old or too new, a list as aud, and a header without typ. It makes
// everybody a moderator whose token has no claim about it; here the organisation's rules decide that.
package token

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/atoll-mesh/atoll/node/policy/rights"
)

const (
	// MaxSize is the maximum length of a token in bytes. A longer one does not fit into a URL that all proxies forward.
	MaxSize = 8 << 10
	// leeway is the tolerated clock skew between issuer and node.
	leeway = time.Minute
)

// Key is a signature verification key.
type Key struct {
	ID         string // kid; "" if it has none
	Algorithms []jose.SignatureAlgorithm
	Key        any // a [Secret], or a public key of the standard library
}

// Issuer is a trusted token issuer.
type Issuer struct {
	Names     []string // accepted iss claims; "*" for any
	Audiences []string // accepted aud claims; if empty, aud is not checked
	// Domain, if set, enables the check of sub for every room. In sub it denotes the rooms without a tenant.
	Domain string
	// RoomOptional makes a token without a room claim valid for all rooms.
	RoomOptional bool
	// Tenant replaces the claim sub of its tokens, if it is set.
	Tenant   string
	Required rights.Required
}

// Refusal says why a token is invalid. Clients show it to the user.
type Refusal string

func (r Refusal) Error() string { return string(r) }

func refuse(reason rights.Reason, format string, args ...any) error {
	return reason.Wrap(Refusal(fmt.Sprintf(format, args...)))
}

// Reason classifies an error of this package.
func Reason(err error) rights.Reason {
	fallback := rights.TokenMalformed
	if errors.Is(err, Expired) {
		fallback = rights.TokenExpired
	}
	return rights.ReasonOf(err, fallback)
}

// Expired is the refusal of an otherwise valid token. A holder who is already in a meeting may stay.
const Expired Refusal = "the token has expired"

// Token is a parsed JWT whose signature has not been verified yet.
type Token struct {
	signed    *jwt.JSONWebToken
	issuer    string
	isSession bool
	// KeyID and Algorithm are the kid and alg of the header.
	KeyID, Algorithm string
}

var algorithms = []jose.SignatureAlgorithm{
	jose.HS256, jose.HS384, jose.HS512, jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512,
	jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
}

// Parse decodes a JWT without verifying it.
func Parse(text string) (*Token, error) {
	if len(text) > MaxSize {
		return nil, Refusal(fmt.Sprintf("the token has more than %d bytes", MaxSize))
	}
	signed, err := jwt.ParseSigned(strings.TrimSpace(text), algorithms)
	if unsigned := (*jose.ErrUnexpectedSignatureAlgorithm)(nil); errors.As(err, &unsigned) {
		return nil, Refusal("the token is unsigned, or its signature algorithm is not supported")
	}
	var claims struct {
		Issuer string `json:"iss"`
		Person any    `json:"person"`
	}
	if err != nil || len(signed.Headers) != 1 || signed.UnsafeClaimsWithoutVerification(&claims) != nil {
		return nil, Refusal("the token is not a valid JWT")
	}
	if claims.Issuer == "" {
		return nil, refuse(rights.TokenIssuer, "the token has no issuer (iss)")
	}
	return &Token{
		signed: signed, issuer: claims.Issuer, isSession: claims.Issuer == sessionIssuer && claims.Person != nil,
		KeyID: signed.Headers[0].KeyID, Algorithm: signed.Headers[0].Algorithm,
	}, nil
}

// IssuedBy reports whether the token's unverified iss claim names the issuer.
func (t *Token) IssuedBy(i *Issuer) bool { return i.HasName(t.issuer) }

// HasName reports whether name is an accepted iss claim of the issuer.
func (i *Issuer) HasName(name string) bool {
	return slices.Contains(i.Names, "*") || slices.Contains(i.Names, name)
}

// UnknownIssuer returns the refusal for a token that matches no configured issuer.
func (t *Token) UnknownIssuer() error {
	return refuse(rights.TokenIssuer, "the token's issuer %.64q is unknown (iss)", t.issuer)
}

// Verify checks the token's signature against the issuer's keys, validates its claims at the given time, and returns
// its user. It also returns the user together with [Expired].
func (t *Token) Verify(now time.Time, i *Issuer, keys []Key) (*rights.Person, error) {
	refusal := refuse(rights.TokenKey, "the token's key is not known, or not for this kind of signature")
	for _, key := range keys {
		if key.ID != "" && t.KeyID != "" && key.ID != t.KeyID || !slices.Contains(key.Algorithms, jose.SignatureAlgorithm(t.Algorithm)) {
			continue
		}
		c, err := t.verifySignature(key.Key)
		switch {
		case err == nil:
			p, err := c.validate(now, i)
			if p != nil {
				p.Proof.Signer = digest(key.Key)
				p.Proof.KeyID = t.KeyID
			}
			return p, err
		case errors.Is(err, errNoObject):
			return nil, refuse(rights.TokenMalformed, "the token's context, or user or room in it, is not an object or has a duplicate key")
		case !errors.Is(err, jose.ErrCryptoFailure):
			return nil, refuse(rights.TokenMalformed, "a claim of the token has the wrong type: exp, nbf and iat must be numbers; iss, sub, aud and jti must be strings")
		}
		refusal = refuse(rights.TokenSignature, "the token's signature is wrong")
	}
	return nil, refusal
}
