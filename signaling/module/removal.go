package module

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// Removal is the last kick or ban of somebody.
type Removal struct {
	At int64 `json:"at"` // Unix milliseconds
	// Outcast is the bare JID that a ban named. The user is banned for as long as that JID is.
	Outcast string `json:"outcast,omitempty"`
	// Holder is the holder of the links to recordings that were revoked.
	Holder string `json:"holder,omitempty"`
}

// FieldRemoval is kept by [Occupant].User, and by [Occupant].Person for links that were given without a login.
var FieldRemoval = room.Field[Removal]{
	Key: "removed/", Codec: JSONCodec[Removal](),
	Rank: func(r Removal) int { return min(len(r.Outcast), 1) },
}

// LastRemoval returns the zero value for somebody who was not removed from this meeting.
func LastRemoval(state room.Reader, name string) Removal {
	if name == "" {
		return Removal{}
	}
	r := FieldRemoval.Of(name).Get(state)
	if r.At != 0 && EndedSince(state, time.UnixMilli(r.At)) {
		return Removal{}
	}
	return r
}

// WasRemoved reports whether an [Occupant].User has been kicked or banned from the meeting.
func WasRemoved(state room.Reader, user string) bool { return LastRemoval(state, user).At != 0 }

// IsBanned reports whether an [Occupant].User is banned from the meeting.
func IsBanned(state room.Reader, user string) bool {
	outcast := LastRemoval(state, user).Outcast
	return outcast != "" && room.FieldAffiliation.Of(outcast).Get(state) == "outcast"
}

// RevokedHolder returns the holder of the links that a key of the room state revokes, or "".
func RevokedHolder(state room.Reader, key string) string {
	if name, ok := FieldRemoval.Subject(key); ok {
		return FieldRemoval.Of(name).Get(state).Holder
	}
	return ""
}
