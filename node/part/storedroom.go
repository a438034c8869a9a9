package part

import (
	"time"

	"github.com/atoll-mesh/atoll/signaling/muc"
)

// StoredRoom is the part that knows which stored room a meeting is a use of.
type StoredRoom interface {
	Part
	// Update looks the room up, and reports whether anybody's rights may have changed.
	Update(now time.Time, view MeetingView) bool
	// ID returns "" if there is none.
	ID() string
	// IsMissing reports whether the meeting names a room that this node lacks.
	IsMissing() bool
	IsHostKey(text string) bool
	// Restrict returns what the room leaves of the rights that the login gives a user. It marks a valid key.
	Restrict(granted muc.Rights, person string, key *HostKey) muc.Rights
	// SaveKeys writes the meeting's keys to the room, and calls done on the loop once they are on the disk or cannot be.
	SaveKeys(done func(now time.Time, err error))
}

// MeetingView changes whenever another stored room may apply.
type MeetingView struct {
	Version uint64 // of the room state, plus one
	Vacant  bool   // no occupant has media
}

// HostKey is the key to the stored room that a client has presented. One that is not valid is kept too, because
// this node may not have heard of it yet.
type HostKey struct {
	Text     string
	WasValid bool
}

// Export returns a key by which the client has hosted, or "".
func (k HostKey) Export() string {
	if !k.WasValid {
		return ""
	}
	return k.Text
}
