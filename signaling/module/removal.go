package module

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// removal is the last kick or ban of somebody.
type removal struct {
	At int64 `json:"at"` // Unix milliseconds
	// Outcast is the bare JID that a ban named. The user is banned for as long as that JID is.
	Outcast string `json:"outcast,omitempty"`
	// Holder is the holder of the links to recordings that were revoked.
	Holder string `json:"holder,omitempty"`
}

// fieldRemoval is kept by [Occupant].User, and by [Occupant].Person for links that were given without a login.
var fieldRemoval = room.Field[removal]{
	Key: "removed/", Codec: jsonCodec[removal](),
	Rank: func(r removal) int { return min(len(r.Outcast), 1) },
}

// lastRemoval returns the zero value for somebody who was not removed from this meeting.
func lastRemoval(state room.Reader, name string) removal {
	if name == "" {
		return removal{}
	}
	r := fieldRemoval.Of(name).Get(state)
	if r.At != 0 && endedSince(state, time.UnixMilli(r.At)) {
		return removal{}
	}
	return r
}

// WasRemoved reports whether an [Occupant].User has been kicked or banned from the meeting.
func WasRemoved(state room.Reader, user string) bool { return lastRemoval(state, user).At != 0 }

// IsBanned reports whether an [Occupant].User is banned from the meeting.
func IsBanned(state room.Reader, user string) bool {
	outcast := lastRemoval(state, user).Outcast
	return outcast != "" && room.FieldAffiliation.Of(outcast).Get(state) == "outcast"
}

// RevokedHolder returns the holder of the links that a key of the room state revokes, or "".
func RevokedHolder(state room.Reader, key string) string {
	if name, ok := fieldRemoval.Subject(key); ok {
		return fieldRemoval.Of(name).Get(state).Holder
	}
	return ""
}
