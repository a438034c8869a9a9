package module

import (
	"encoding/json"
	"time"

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
}

// LastingKey is a key that is the same in all meetings of a stored room, until it is replaced.
type LastingKey struct {
	Generation int64
	// At derives the key of a generation.
	At func(generation int64) string
}

var (
	// FieldStoredRoom is the ID of the stored room. The meeting stays with that room if the name passes to another.
	FieldStoredRoom = room.Field[string]{Key: "storedroom", Codec: room.String, Merge: room.FirstWins, Restricts: true}
	// fieldStoredApplied is when the meeting took the room's title and controls, in Unix milliseconds.
	fieldStoredApplied = room.Field[int64]{Key: "storedapplied", Codec: jsonCodec[int64]()}
)

// storedRoom copies a stored room's settings at the start of a meeting, and keeps the meeting's keys those of the room.
var storedRoom = Module{
	Meeting: true,
	Fields:  []room.Rule{FieldStoredRoom.Rule(), fieldStoredApplied.Rule()},

	Next: func(r Room) time.Time {
		return dueIf(r.Stored != nil && (!hasStoredSettings(r) || lacksLastingKeys(r)))
	},
	Tick: func(now time.Time, r Room) ([]room.Write, []Expulsion) {
		writes := ensureKeys(now, r, "")
		if !hasStoredSettings(r) {
			writes = append(writes, storedSettings(now, r)...)
		}
		return writes, nil
	},
}

func hasStoredSettings(r Room) bool {
	applied := fieldStoredApplied.Get(r.State)
	return FieldStoredRoom.Get(r.State) == r.Stored.ID && applied != 0 && !endedSince(r.State, time.UnixMilli(applied))
}

func storedSettings(now time.Time, r Room) []room.Write {
	announcement, _ := json.Marshal(object{"id": r.Stored.ID}) // cannot fail: only a string
	writes := []room.Write{
		FieldStoredRoom.Set(r.Stored.ID), fieldStoredApplied.Set(afterLastEnd(now, r.State)), fieldMetadata.Of("storedRoom").Set(string(announcement)),
	}
	if r.Stored.Title != "" && room.FieldSubject.Get(r.State).Text == "" {
		writes = append(writes, room.FieldSubject.Set(room.Subject{At: room.At(now), Text: r.Stored.Title}))
	}
	if !r.Stored.Kept {
		writes = append(writes, r.Stored.Controls.Writes(r.Occupants()[0].Nick)...)
	}
	return writes
}
