package module

import (
	"crypto/sha256"
	"crypto/subtle"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// Key is a secret that only moderators are told.
type Key struct {
	Secret string `json:"secret"`
	Since  int64  `json:"since"` // Unix milliseconds
	// Room is the ID of the stored room whose [LastingKey] it is, and Generation which one.
	Room       string `json:"room,omitempty"`
	Generation int64  `json:"generation,omitempty"`
	// StandIn is the Person of the stand-in who made it.
	StandIn string `json:"standIn,omitempty"`
	// By is the nick of who asked for it.
	By string `json:"by,omitempty"`
	// Withheld says that it is valid, but that nobody is told it yet.
	Withheld bool `json:"withheld,omitempty"`
}

// NewKey returns a key of the meeting's own. by is the zero value if nobody has asked for it.
func NewKey(now time.Time, r Room, by Occupant) Key {
	return Key{Secret: r.NewSecret(), Since: AfterLastEnd(now, r.State), StandIn: by.StandingIn(), By: by.Nick}
}

// CurrentKey returns a key's secret. One from before the meeting was ended for all does not count.
func CurrentKey(state room.Reader, field room.Field[Key]) string {
	k := field.Get(state)
	if EndedSince(state, time.UnixMilli(k.Since)) {
		return ""
	}
	return k.Secret
}

// KeyFor returns a key as a moderator may know it: a stand-in gets only one that it has made.
func KeyFor(state room.Reader, field room.Field[Key], o Occupant) string {
	if k := field.Get(state); k.Withheld || o.StandIn && k.StandIn != o.Person {
		return ""
	}
	return CurrentKey(state, field)
}

// MatchesSecret compares hashes, so that the time does not depend on the secret's length either.
func MatchesSecret(secret, presented string) bool {
	a, b := sha256.Sum256([]byte(secret)), sha256.Sum256([]byte(presented))
	return subtle.ConstantTimeCompare(a[:], b[:]) == 1 && secret != ""
}
