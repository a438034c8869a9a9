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

	"github.com/atoll-mesh/atoll/node/data/expiry/trusted"
)

// flowTimeout is how long a user may take to log in at the provider.
const flowTimeout = 10 * time.Minute

// flowState is what the callback needs to complete a login. It is stored in an encrypted cookie.
type flowState struct {
	Provider   string    `json:"p"`
	State      string    `json:"s"` // the state parameter, which the provider echoes
	Nonce      string    `json:"n"` // expected in the ID token
	Verifier   string    `json:"v"` // PKCE code verifier
	Callback   string    `json:"c"`
	ReturnPath string    `json:"b"` // path of the room
	Settings   string    `json:"a"` // page settings to append to the session token
	Expires    time.Time `json:"u"`
	App        string    `json:"app,omitempty"` // key of the application that began the flow
}

var errInvalidState = errors.New("this login began in another browser, or too long ago")

// newStateCipher returns the cookie's cipher. It uses a derived key, because the cluster key also signs session tokens.
func newStateCipher(key []byte) (cipher.AEAD, error) {
	derived, err := hkdf.Key(sha256.New, key, nil, "openid trip", sha256.Size) // all releases in a cluster must use this label
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(derived)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

func (flow *flowState) encrypt(key []byte) (string, error) {
	text, err := json.Marshal(flow)
	if err != nil {
		return "", err
	}
	s, err := newStateCipher(key)
	if err != nil {
		return "", fmt.Errorf("encrypt login state: %w", err)
	}
	return base64.RawURLEncoding.EncodeToString(s.Seal(nil, nil, text, nil)), nil
}

// decryptState returns the flow state in a cookie if it belongs to the provider and the state parameter, and has not
// expired.
func decryptState(keys [][]byte, encrypted, provider, state string, now time.Time) (*flowState, error) {
	bytes, err := base64.RawURLEncoding.DecodeString(encrypted)
	if err != nil {
		return nil, errInvalidState
	}
	var text []byte // stays empty, and so invalid, if no key fits
	for _, key := range keys {
		s, err := newStateCipher(key)
		if err != nil {
			return nil, fmt.Errorf("decrypt login state: %w", err)
		}
		if text, err = s.Open(nil, nil, bytes, nil); err == nil {
			break
		}
	}
	var flow flowState
	if json.Unmarshal(text, &flow) != nil || flow.Provider != provider || flow.State != state || !flow.isCurrent(now) {
		return nil, errInvalidState
	}
	return &flow, nil
}

func (flow *flowState) isCurrent(now time.Time) bool {
	left := flow.Expires.Sub(now)
	return left >= 0 && left <= flowTimeout+trusted.MaxSkew
}
