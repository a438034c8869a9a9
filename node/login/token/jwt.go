// Package token reads tokens (RFC 7519) as Jitsi's Prosody does, and writes the passes by which somebody who has logged in goes on elsewhere.
//
// # Who signs
//
// An [Issuer] is trusted for its names (claim iss). It signs with a secret (HS256, HS384, HS512) or with private keys (RS, PS, ES, EdDSA); which of
// them a key may be used for follows from the key and from the settings, never from the token. A key is found by the token's kid, or tried when
// neither has one.
//
// # Claims
//
//	iss       one of the issuer's names
//	aud       one of the issuer's audiences; text or a list. Where the settings name none it may be missing
//	exp, nbf  seconds since 1970, with a minute for clocks that differ; exp may be missing
//	room      the name of a room, "*" for all, or with context.room.regex a pattern with one ".*"
//	sub       the tenant or the domain whose rooms it is for; see [rights.Scope]
//	context   user: id, name, email, avatar, moderator, affiliation (owner, moderator and teacher moderate); group
//	groups    more groups, text or a list
//	moderator true or 1, also as text; at the top level, in context or in context.user
//
// A claim that is present but empty or unreadable never counts as a missing one where that would grant more: such a room, exp or nbf is refused, and
// such a moderator or affiliation does not moderate. Neither does a token whose claims contradict each other.
//
// # Where Jitsi answers otherwise
//
// Jitsi refuses a token that is a second too old or too new, a list as aud, and a header without typ. It takes the claim nbf away from nobody, and
// lets everybody moderate whose token does not say. Here the rules of the organisation say so.
package token

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/atoll-mesh/atoll/node/login/rights"
)

const (
	// MaxSize is how long a token may be, in bytes: more does not fit into an address that all proxies pass.
	MaxSize = 8 << 10
	// leeway is how far the clocks of issuer and node may differ.
	leeway = time.Minute
)

// Key is what signatures are checked with.
type Key struct {
	ID         string // "": it has none
	Algorithms []jose.SignatureAlgorithm
	Key        any // a [Secret], or a public key of the standard library
}

// Issuer is somebody whose tokens count.
type Issuer struct {
	Names     []string // of claim iss; "*" for any
	Audiences []string // of claim aud; none: it is not looked at
	// Domain is the one whose name in sub stands for rooms of no tenant, where sub is to count for every room.
	Domain string
	// Roomless: a token without a claim room counts for all rooms.
	RoomOptional bool
	// Tenant replaces the claim sub of its tokens, if it is set.
	Tenant   string
	Required rights.Required
}

// Refusal is why a token does not count, in words for people. Clients show it.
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

// Expired is the refusal of a token that was good until lately. Who is in a meeting may stay.
const Expired Refusal = "the token has expired"

// Token is a token whose signature has not been checked yet.
type Token struct {
	signed *jwt.JSONWebToken
	issuer string
	isPass bool
	// KeyID and Algorithm are what its header says.
	KeyID, Algorithm string
}

var algorithms = []jose.SignatureAlgorithm{
	jose.HS256, jose.HS384, jose.HS512, jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512,
	jose.ES256, jose.ES384, jose.ES512, jose.EdDSA,
}

// Parse takes a token apart.
func Parse(text string) (*Token, error) {
	if len(text) > MaxSize {
		return nil, Refusal(fmt.Sprintf("the token has more than %d bytes", MaxSize))
	}
	signed, err := jwt.ParseSigned(strings.TrimSpace(text), algorithms)
	if unsigned := (*jose.ErrUnexpectedSignatureAlgorithm)(nil); errors.As(err, &unsigned) {
		return nil, Refusal("the token is not signed, or in a way that does not count")
	}
	var claims struct {
		Issuer string `json:"iss"`
		Person any    `json:"person"`
	}
	if err != nil || len(signed.Headers) != 1 || signed.UnsafeClaimsWithoutVerification(&claims) != nil {
		return nil, Refusal("this is no token")
	}
	if claims.Issuer == "" {
		return nil, refuse(rights.TokenIssuer, "the token does not say who issued it (iss)")
	}
	return &Token{
		signed: signed, issuer: claims.Issuer, isPass: claims.Issuer == passIssuer && claims.Person != nil,
		KeyID: signed.Headers[0].KeyID, Algorithm: signed.Headers[0].Algorithm,
	}, nil
}

// IssuedBy reports whether a token says that the issuer made it.
func (t *Token) IssuedBy(i *Issuer) bool { return i.HasName(t.issuer) }

// HasName reports whether a claim iss means the issuer.
func (i *Issuer) HasName(name string) bool {
	return slices.Contains(i.Names, "*") || slices.Contains(i.Names, name)
}

// UnknownIssuer is what to say of a token that is nobody's.
func (t *Token) UnknownIssuer() error {
	return refuse(rights.TokenIssuer, "nobody here knows the token's issuer %.64q (iss)", t.issuer)
}

// Verify returns who the token is for, when the issuer signed it with one of the keys and it counts now. With [Expired] comes who it was for.
func (t *Token) Verify(now time.Time, i *Issuer, keys []Key) (*rights.Person, error) {
	refusal := refuse(rights.TokenKey, "the token's key is not known, or not for this kind of signature")
	for _, key := range keys {
		if key.ID != "" && t.KeyID != "" && key.ID != t.KeyID || !slices.Contains(key.Algorithms, jose.SignatureAlgorithm(t.Algorithm)) {
			continue
		}
		c, err := t.verify(key.Key)
		switch {
		case err == nil:
			return c.check(now, i)
		case errors.Is(err, errNoObject):
			return nil, refuse(rights.TokenMalformed, "the token's context, or user or room in it, is no object or has a key twice")
		case !errors.Is(err, jose.ErrCryptoFailure):
			return nil, refuse(rights.TokenMalformed, "a claim of the token has the wrong form: exp, nbf and iat are numbers, iss, sub, aud and jti are text")
		}
		refusal = refuse(rights.TokenSignature, "the token's signature is wrong")
	}
	return nil, refusal
}
