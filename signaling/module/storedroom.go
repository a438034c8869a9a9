package module

import (
	"github.com/atoll-mesh/atoll/cascade/room"
)

// StoredRoom is what a meeting takes from the stored room that it is a use of. Who hosts and who may enter is in each
// occupant's rights.
type StoredRoom struct {
	ID, Title string
	Lobby     bool
	Controls  Controls
	// Kept says that the meeting is older than the room, and so keeps the controls and the keys that it has.
	Kept                 bool
	StreamKey, ViewerKey LastingKey
	// KeysSuspended says that those do not count now, so the meeting makes its own.
	KeysSuspended bool
}

// LastingKey is a key that is the same in all meetings of a stored room, until it is replaced.
type LastingKey struct {
	Generation int64
	// At derives the key of a generation.
	At func(generation int64) string
}

// FieldStoredRoom is the ID of the stored room. The meeting stays with that room if the name passes to another.
var FieldStoredRoom = room.Field[string]{Key: "storedroom", Codec: room.String, Merge: room.FirstWins, Restricts: true}
