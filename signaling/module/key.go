package module

import (
	"crypto/sha256"
	"crypto/subtle"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// key is a secret that only moderators are told.
type key struct {
	Secret string `json:"secret"`
	Since  int64  `json:"since"` // Unix milliseconds
	// Room is the ID of the stored room whose [LastingKey] it is, and Generation which one.
	Room       string `json:"room,omitempty"`
	Generation int64  `json:"generation,omitempty"`
	// StandIn is the Person of the stand-in who made it.
	StandIn string `json:"standIn,omitempty"`
}

func currentKey(state room.Reader, field room.Field[key]) string {
	k := field.Get(state)
	if endedSince(state, time.UnixMilli(k.Since)) {
		return ""
	}
	return k.Secret
}

// keyFor returns a key as a moderator may know it: a stand-in gets only one that it has made.
func keyFor(state room.Reader, field room.Field[key], o Occupant) string {
	if o.StandIn && field.Get(state).StandIn != o.Person {
		return ""
	}
	return currentKey(state, field)
}

// matches compares hashes, so that the time does not depend on the secret's length either.
func matches(secret, presented string) bool {
	a, b := sha256.Sum256([]byte(secret)), sha256.Sum256([]byte(presented))
	return subtle.ConstantTimeCompare(a[:], b[:]) == 1 && secret != ""
}
