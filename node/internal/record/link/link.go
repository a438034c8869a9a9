// Package link signs and verifies the tokens in the links to recordings. It is an engine.
//
// A token is
//
//	<id>.<expiry>.<signature>
//
// The expiry is in Unix seconds. The signature is the first 16 bytes of HMAC-SHA-256 over what precedes its dot, in unpadded base64url. Every node
// derives the key from the cluster secret, so any of them verifies a link, and a new secret ends all links.
package link

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/internal/record/catalog"
)

// The errors of [Key.Verify].
var (
	ErrInvalid = errors.New("the link is not valid")
	ErrExpired = errors.New("the link has expired")
)

// Key signs tokens.
type Key []byte

// Sign returns a token that is valid before expires, in whole seconds.
func (k Key) Sign(id string, expires time.Time) string {
	claim := id + "." + strconv.FormatInt(expires.Unix(), 10)
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte(claim))
	return claim + "." + base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:16])
}

// Verify returns the recording that a token grants, and until when.
func (k Key) Verify(now time.Time, token string) (id string, expires time.Time, err error) {
	id, rest, _ := strings.Cut(token, ".")
	digits, _, _ := strings.Cut(rest, ".")
	seconds, err := strconv.ParseInt(digits, 10, 64)
	expires = time.Unix(seconds, 0).UTC()
	switch {
	case err != nil || !catalog.ValidID(id) || !hmac.Equal([]byte(token), []byte(k.Sign(id, expires))):
		return "", time.Time{}, ErrInvalid
	case !now.Before(expires):
		return "", time.Time{}, ErrExpired
	}
	return id, expires, nil
}
