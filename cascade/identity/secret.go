package identity

import (
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"fmt"
	"log/slog"
	"strings"
)

const (
	prefix       = "atoll1-"
	secretBytes  = 32
	checkBytes   = 4
	secretLength = 58 // characters after the prefix
)

// minDistinctBytes is the minimum number of distinct values among a secret's 32 bytes. Random bytes have about 30, and fewer than 16 once
// in 10^17 secrets.
const minDistinctBytes = 16

var encoding = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

// Secret is a cluster's secret. The zero value means none. It is hidden in logs and formatted text; see Reveal.
type Secret struct {
	bytes [secretBytes]byte
}

// NewSecret generates a random secret.
func NewSecret() Secret {
	var s Secret
	for {
		_, _ = rand.Read(s.bytes[:]) // crypto/rand crashes instead of failing
		if !s.weak() {
			return s
		}
	}
}

// ParseSecret parses a secret's text form, ignoring surrounding white space. The error never contains the text.
func ParseSecret(text string) (Secret, error) {
	text = strings.TrimSpace(text)
	if text == "" {
		return Secret{}, errors.New("the secret is empty; generate one with `atoll secret`")
	}
	letters, ok := strings.CutPrefix(text, prefix)
	if !ok {
		return Secret{}, fmt.Errorf("not a secret: it must begin with %q; generate one with `atoll secret`", prefix)
	}
	if len(letters) != secretLength {
		return Secret{}, fmt.Errorf("the secret has %d characters after %q, want %d; was it truncated?", len(letters), prefix, secretLength)
	}
	for i := range len(letters) {
		if c := letters[i]; !('a' <= c && c <= 'z' || '2' <= c && c <= '7') {
			return Secret{}, fmt.Errorf("character %d of the secret is invalid; want a-z or 2-7", len(prefix)+i+1)
		}
	}
	decoded, err := encoding.DecodeString(letters)
	if err != nil || len(decoded) != secretBytes+checkBytes {
		return Secret{}, errors.New("the secret is not base32")
	}
	var s Secret
	copy(s.bytes[:], decoded)
	if s.Reveal() != text { // checks the checksum and the last character's two spare bits
		return Secret{}, errors.New("the secret's checksum does not match; a letter was mistyped")
	}
	if s.weak() {
		return Secret{}, errors.New("the secret is not random; generate one with `atoll secret`")
	}
	return s, nil
}

// Reveal returns the text form. Anyone who has it can join the cluster.
func (s Secret) Reveal() string {
	sum := sha256.Sum256(append([]byte("atoll1"), s.bytes[:]...))
	return prefix + encoding.EncodeToString(append(s.bytes[:], sum[:checkBytes]...))
}

// IsZero reports whether there is no secret.
func (s Secret) IsZero() bool { return s == Secret{} }

// String hides the secret.
func (s Secret) String() string {
	if s.IsZero() {
		return "none"
	}
	return prefix + "(hidden)"
}

// GoString hides the secret.
func (s Secret) GoString() string { return s.String() }

// LogValue hides the secret.
func (s Secret) LogValue() slog.Value { return slog.StringValue(s.String()) }

// Format hides the secret from every verb.
func (s Secret) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(s.String())) }

// MarshalText hides the secret.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// weak reports whether the bytes have few distinct values, or few distinct differences between neighbours.
func (s Secret) weak() bool {
	var values, steps [256]bool
	for i, b := range s.bytes {
		values[b] = true
		if i > 0 {
			steps[b-s.bytes[i-1]] = true
		}
	}
	return count(values) < minDistinctBytes || count(steps) < minDistinctBytes
}

func count(seen [256]bool) int {
	n := 0
	for _, s := range seen {
		if s {
			n++
		}
	}
	return n
}

// Derive returns a 32-byte key for one purpose (HKDF-SHA-256, RFC 5869, with the purpose as info). It is the same at every node of the
// cluster, and reveals neither the secret nor the keys of other purposes.
func (s Secret) Derive(purpose string) []byte {
	key, err := hkdf.Key(sha256.New, s.bytes[:], nil, "atoll1 "+purpose, sha256.Size)
	if err != nil {
		panic(err) // only for a length that HKDF cannot produce
	}
	return key
}
