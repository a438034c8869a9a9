// Package link signs and verifies the tokens in the links to recordings. It is an engine.
//
// A token is
//
//	<id>.<expiry>.<signature>
//	<id>.<expiry>-<holder>.<signature>
//
// The expiry is in Unix seconds. The signature is the first 16 bytes of HMAC-SHA-256 over what precedes its dot, in unpadded base64url. Every node
// derives the key from the cluster secret, so any of them verifies a link, and removing a secret ends its links.
//
// The holder stands for the participant who was given the link, and is what a revocation names.
package link

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
)

// The errors of [Key.Verify].
var (
	ErrInvalid = errors.New("the link is not valid")
	ErrExpired = errors.New("the link has expired")
)

// Key signs tokens.
type Key []byte

// Grant is what a token says.
type Grant struct {
	ID      string    // of the recording
	Holder  string    // "" for a link that cannot be revoked
	Expires time.Time // in whole seconds
}

// Sign returns a token.
func (k Key) Sign(g Grant) string {
	claim := g.ID + "." + strconv.FormatInt(g.Expires.Unix(), 10)
	if g.Holder != "" {
		claim += "-" + g.Holder
	}
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte(claim))
	return claim + "." + base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:16])
}

// Verify returns what a token grants.
func (k Key) Verify(now time.Time, token string) (Grant, error) {
	id, rest, _ := strings.Cut(token, ".")
	terms, _, _ := strings.Cut(rest, ".")
	digits, holder, _ := strings.Cut(terms, "-")
	seconds, err := strconv.ParseInt(digits, 10, 64)
	g := Grant{ID: id, Holder: holder, Expires: time.Unix(seconds, 0).UTC()}
	switch {
	case err != nil || !catalog.ValidID(id) || !hmac.Equal([]byte(token), []byte(k.Sign(g))):
		return Grant{}, ErrInvalid
	case !now.Before(g.Expires):
		return Grant{}, ErrExpired
	}
	return g, nil
}

// Verify is [Key.Verify] for a token that any of the keys may have signed.
func Verify(keys [][]byte, now time.Time, token string) (Grant, error) {
	for _, key := range keys {
		if g, err := Key(key).Verify(now, token); !errors.Is(err, ErrInvalid) {
			return g, err
		}
	}
	return Grant{}, ErrInvalid
}
