package session

import (
	"crypto/subtle"
	"strings"
	"unicode"
)

// Token is a parsed resume token: <node>-<16 characters><32 characters> of [A-Za-z0-9_-].
type Token struct {
	// Node issued the token and was the session's first holder.
	Node string
	// Address is everything before the secret. It may be shown to other nodes.
	Address string
	Secret  string
}

// The lengths of the parts of a token.
const (
	AddressLength = 16 // after the node's name
	SecretLength  = 32
)

const minTokenLength, maxTokenLength = 50, 120

func outsideTokenAlphabet(r rune) bool {
	isAlphanumeric := r <= unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r))
	return !isAlphanumeric && r != '_' && r != '-'
}

// ParseToken splits a token issued by any node, and reports whether it is well-formed.
func ParseToken(s string) (Token, bool) {
	if len(s) < minTokenLength || len(s) > maxTokenLength || strings.ContainsFunc(s, outsideTokenAlphabet) {
		return Token{}, false
	}
	at := len(s) - SecretLength
	t := Token{Address: s[:at], Secret: s[at:]}
	node := t.Address[:at-AddressLength]
	if !strings.HasSuffix(node, "-") || len(node) < 2 {
		return Token{}, false
	}
	t.Node = node[:len(node)-1]
	return t, true
}

func (t Token) String() string { return t.Address + t.Secret }

// Equal compares two tokens, their secrets in constant time.
func (t Token) Equal(u Token) bool {
	return t.Address == u.Address && subtle.ConstantTimeCompare([]byte(t.Secret), []byte(u.Secret)) == 1
}
