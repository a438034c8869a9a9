package identity

import (
	"encoding/hex"
	"errors"
)

// Fingerprint names a secret without revealing it. Its text form is 12 hex digits.
type Fingerprint [6]byte

// Fingerprint returns the secret's public name.
func (s Secret) Fingerprint() Fingerprint { return Fingerprint(s.Derive("fingerprint")) }

// Fingerprints returns the fingerprint of each secret.
func Fingerprints(secrets []Secret) []Fingerprint {
	all := make([]Fingerprint, len(secrets))
	for i, s := range secrets {
		all[i] = s.Fingerprint()
	}
	return all
}

func (f Fingerprint) String() string { return hex.EncodeToString(f[:]) }

// MarshalText returns the text form.
func (f Fingerprint) MarshalText() ([]byte, error) { return []byte(f.String()), nil }

// UnmarshalText parses the text form. The error never repeats the text, which may be a secret.
func (f *Fingerprint) UnmarshalText(text []byte) error {
	b, err := hex.DecodeString(string(text))
	if err != nil || len(b) != len(f) {
		return errors.New("not a fingerprint; want 12 hex digits")
	}
	*f = Fingerprint(b)
	return nil
}
