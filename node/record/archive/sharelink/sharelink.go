// Package sharelink signs and verifies the tokens in the links to recordings. It is an engine.
//
// A token is
//
//	<id>.<expiry>[-<holder>][~<generation>[~<host key>]].<signature>
//
// The expiry is in Unix seconds. The signature is the first 16 bytes of HMAC-SHA-256 over what precedes its dot, in unpadded base64url. Every node
// derives the key from the cluster secret, so any of them verifies a link, and removing a secret ends its links.
//
// The holder stands for the link's maker, and is what a revocation names. Earlier releases open a link only if that is
// 16 hex digits. The generation is left out while it is 0. A token with the last field is a pass.
package sharelink

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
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

// The reasons why a valid token does not open its recording.
var (
	ErrRevoked    = errors.New("the link was revoked")
	ErrNeedsLogin = errors.New("log in to watch this recording")
	ErrDeleted    = errors.New("there is no such recording")
)

// MaxPassLifetime bounds a pass, however long its recording is.
const MaxPassLifetime = 48 * time.Hour

// Operator is the holder of the links that depend on no person.
const Operator = "0000000000000000"

// Key signs tokens.
type Key []byte

// Grant is what a token says.
type Grant struct {
	ID      string    // of the recording
	Holder  string    // "" for a link that is nobody's in particular
	Expires time.Time // in whole seconds
	// Generation is that of the recording's links. Its owner revokes them all by raising it.
	Generation int64
	// IsPass says that the token needs no login, because it was made for a caller who had a credential.
	IsPass bool
	// HostKey stands for the room's host key with which a pass ends. It is 0 for none.
	HostKey int64
}

// Sign returns a token.
func (k Key) Sign(g Grant) string {
	claim := g.ID + "." + strconv.FormatInt(g.Expires.Unix(), 10)
	if g.Holder != "" {
		claim += "-" + g.Holder
	}
	if g.Generation != 0 || g.IsPass {
		claim += "~" + strconv.FormatInt(g.Generation, 10)
	}
	if g.IsPass {
		claim += "~" + strconv.FormatInt(g.HostKey, 10)
	}
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte(claim))
	return claim + "." + base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:16])
}

// Verify returns what a token grants.
func (k Key) Verify(now time.Time, token string) (Grant, error) {
	id, rest, _ := strings.Cut(token, ".")
	terms, _, _ := strings.Cut(rest, ".")
	terms, limits, _ := strings.Cut(terms, "~")
	generation, hostKey, isPass := strings.Cut(limits, "~")
	digits, holder, _ := strings.Cut(terms, "-")
	seconds, err := strconv.ParseInt(digits, 10, 64)
	g := Grant{ID: id, Holder: holder, Expires: time.Unix(seconds, 0).UTC(), IsPass: isPass}
	g.Generation, _ = strconv.ParseInt(generation, 10, 64) // a malformed number is not what Sign writes
	g.HostKey, _ = strconv.ParseInt(hostKey, 10, 64)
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

// Digest names a link in the audit trail, and does not open it. The links of one holder share a name.
func Digest(g Grant, token string) string {
	if g.Holder != "" && g.Holder != Operator && !g.IsPass {
		return g.Holder
	}
	sum := sha256.Sum256([]byte(token))
	return hex.EncodeToString(sum[:8])
}
