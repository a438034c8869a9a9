// Package pin derives the PIN by which a caller names a room. It is an engine, and nothing is stored.
//
// A PIN is worth the room's guest link and no more. Whoever knows the name of a room may learn its PIN, also before the meeting. Nobody is told
// which name a PIN stands for. The name includes the tenant.
//
// The PIN of a stored room derives from the room's seed and name. It therefore outlasts the cluster's secret, as a calendar entry does, and ends
// with the guest link when the room is renamed or deleted. The PIN of any other room derives from the cluster's secret. That PIN stays valid when
// the room is stored, and for as long as a rotation keeps the secret in the keyring. A new seed ends both PINs.
package pin

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/registry/stored"
)

const (
	// Length is the number of digits. The first is never 0, because Jitsi's clients read a PIN as a number.
	Length = 10
	// KeyPurpose names the keys of a [Generator] in the cluster's keyring.
	KeyPurpose = "telephone PIN"

	lowest = 1_000_000_000
)

// Generator derives the PINs of all rooms. A name is the local part of a room's JID, as nodes know it.
type Generator struct {
	Keys identity.Keys
	// Stored returns the stored room that holds a name.
	Stored func(now time.Time, name string) (stored.Room, bool)
	// IsRetired reports whether a name opens no meeting any more. It may be nil.
	IsRetired func(now time.Time, name string) bool
}

// Of returns the PIN that people are shown for a name.
func (g Generator) Of(now time.Time, name string) string { return g.Accepted(now, name)[0] }

// Opens reports whether a PIN stands for a name.
func (g Generator) Opens(now time.Time, pin, name string) bool {
	matches := func(p string) bool { return hmac.Equal([]byte(p), []byte(pin)) }
	return slices.ContainsFunc(g.Accepted(now, name), matches) && (g.IsRetired == nil || !g.IsRetired(now, name))
}

// Accepted returns the PINs that may open a name.
func (g Generator) Accepted(now time.Time, name string) (pins []string) {
	if r, ok := g.Stored(now, name); ok && len(r.Seed) > 0 {
		pins = append(pins, OfStored(r))
		if r.HasNewSeed() {
			return pins
		}
	}
	for _, key := range g.Keys() {
		pins = append(pins, derive(key, name))
	}
	return pins
}

// OfStored returns the PIN of a stored room. It opens the room while that holds its name.
func OfStored(r stored.Room) string { return derive(r.Seed, r.Name) }

func derive(key []byte, name string) string {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("pin " + name))
	return strconv.FormatUint(lowest+binary.BigEndian.Uint64(mac.Sum(nil))%(9*lowest), 10)
}
