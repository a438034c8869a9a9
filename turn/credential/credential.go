// Package credential issues and verifies TURN credentials in coturn's REST API scheme
// (draft-uberti-behave-turn-rest-00). No node stores credentials, and one issued by any node is valid at every node of
// the cluster.
//
//	username = expiry [":" user]      expiry: Unix seconds, decimal; user: the name under which quotas are counted
//	password = base64(HMAC-SHA1(key, username))
//
// The key is a text string, like coturn's static-auth-secret, so a coturn server with the same string accepts these
// credentials.
//
// # Lifetime
//
// A credential can create allocations for 24 hours. Existing allocations can be used and refreshed for another 24
// hours, so that a meeting does not end when its credential expires. After that, refreshes are rejected too, which
// bounds the life of an allocation. A credential that expires later than a newly issued one would is rejected, because
// no holder of the key issued it.
//
// It is an engine package: time is an argument. The password itself is verified through the request's MESSAGE-INTEGRITY
// (RFC 8489 9.2), which the driver checks with the password that [Key.Check] returns.
package credential

import (
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // the scheme and STUN's long-term credentials are defined with it
	"encoding/base64"
	"encoding/hex"
	"errors"
	"strconv"
	"strings"
	"time"
)

const (
	// Lifetime is how long a credential can create allocations.
	Lifetime = 24 * time.Hour
	// Grace is how much longer existing allocations can be refreshed.
	Grace          = 24 * time.Hour
	maxClockSkew   = 5 * time.Minute
	maxUsernameLen = 128
)

// Errors of [Key.Check].
var (
	ErrMalformed = errors.New("the username is not expiry:user")
	ErrExpired   = errors.New("the credential has expired")
	ErrFuture    = errors.New("the credential expires later than any that the cluster issues")
)

// Key issues and verifies credentials. Formatting it does not reveal it.
type Key struct{ text string }

// NewKey returns the key for a secret that all nodes of a cluster share.
func NewKey(secret []byte) Key { return Key{hex.EncodeToString(secret)} }

// Text returns the key in the form of coturn's static-auth-secret.
func (k Key) Text() string { return k.text }

// String hides the key.
func (k Key) String() string { return "TURN key (hidden)" }

// GoString hides the key.
func (k Key) GoString() string { return k.String() }

// Issue returns a credential that can allocate for Lifetime. user must not contain a colon. It is sent in the clear, so
// it must not identify a person.
func (k Key) Issue(now time.Time, user string) (username, password string) {
	username = strconv.FormatInt(now.Add(Lifetime).Unix(), 10)
	if user != "" {
		username += ":" + user
	}
	return username, k.password(username)
}

// Check returns a username's user and password. allocate is true for a new allocation and false for an existing one. If
// the username has no user part, the whole username is the user.
func (k Key) Check(now time.Time, username string, allocate bool) (user, password string, err error) {
	if len(username) > maxUsernameLen {
		return "", "", ErrMalformed
	}
	digits, user, named := strings.Cut(username, ":")
	if !named {
		user = username
	}
	if len(digits) == 0 || len(digits) > 12 || strings.Trim(digits, "0123456789") != "" || user == "" {
		return "", "", ErrMalformed
	}
	seconds, err := strconv.ParseInt(digits, 10, 64)
	if err != nil {
		return "", "", ErrMalformed
	}
	expiry, cutoff := time.Unix(seconds, 0), now
	if !allocate {
		cutoff = now.Add(-Grace)
	}
	if expiry.Before(cutoff) {
		return "", "", ErrExpired
	}
	if expiry.After(now.Add(Lifetime + maxClockSkew)) {
		return "", "", ErrFuture
	}
	return user, k.password(username), nil
}

func (k Key) password(username string) string {
	mac := hmac.New(sha1.New, []byte(k.text))
	mac.Write([]byte(username))
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}
