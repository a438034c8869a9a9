package openid

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// tripTime is how long somebody may take to log in at a provider.
const tripTime = 10 * time.Minute

// trip is what the way back from a provider needs. It travels in a cookie.
type trip struct {
	Provider string    `json:"p"`
	State    string    `json:"s"` // that the provider gives back
	Nonce    string    `json:"n"` // that the token has to have
	Verifier string    `json:"v"` // of PKCE
	Callback string    `json:"c"`
	Back     string    `json:"b"` // path of the room
	Also     string    `json:"a"` // settings of the page that go with the pass
	Until    time.Time `json:"u"`
}

var errTrip = errors.New("this log-in began in another browser, or too long ago")

// sealer returns what seals with a key of its own: others sign with the cluster's.
func sealer(key []byte) (cipher.AEAD, error) {
	own, err := hkdf.Key(sha256.New, key, nil, "openid trip", sha256.Size)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(own)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

func (t *trip) seal(key []byte) (string, error) {
	text, err := json.Marshal(t)
	if err != nil {
		return "", err
	}
	s, err := sealer(key)
	if err != nil {
		return "", fmt.Errorf("seal: %w", err)
	}
	return base64.RawURLEncoding.EncodeToString(s.Seal(nil, nil, text, nil)), nil
}

// openTrip returns the trip that a cookie has, if it is the one with that state to that provider.
func openTrip(key []byte, sealed, provider, state string, now time.Time) (*trip, error) {
	s, err := sealer(key)
	if err != nil {
		return nil, fmt.Errorf("open: %w", err)
	}
	bytes, err := base64.RawURLEncoding.DecodeString(sealed)
	if err != nil {
		return nil, errTrip
	}
	text, err := s.Open(nil, nil, bytes, nil)
	if err != nil {
		return nil, errTrip
	}
	var t trip
	if json.Unmarshal(text, &t) != nil || t.Provider != provider || t.State != state || now.After(t.Until) {
		return nil, errTrip
	}
	return &t, nil
}
