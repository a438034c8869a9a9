// Package storedroom is the room module for the meetings of stored rooms.
//
// The node tells a meeting which stored room it is a use of ([module.Room].Stored). It copies the room's title and
// controls once, and announces {"storedRoom":{"id"}} in the metadata. The stream key and the viewer key are the room's.
// Whichever of the two has the later generation of a key passes it to the other, so a key that is replaced in a meeting
// stays replaced. A moderator's broadcast status lists as "lasting" those keys that are the room's: a kept meeting and a
// stand-in have others.
package storedroom

import (
	"encoding/json"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

// fieldStoredApplied is when the meeting took the room's title and controls, in Unix milliseconds.
var fieldStoredApplied = room.Field[int64]{Key: "storedapplied", Codec: module.JSONCodec[int64]()}

// Module copies a stored room's settings at the start of a meeting, and keeps the meeting's keys those of the room.
var Module = module.Module{
	Meeting: true,
	Fields:  []room.Rule{module.FieldStoredRoom.Rule(), fieldStoredApplied.Rule()},

	Next: func(r module.Room) time.Time {
		return module.DueIf(r.Stored != nil && (!hasStoredSettings(r) || webcast.LacksLastingKeys(r)))
	},
	Tick: func(now time.Time, r module.Room) ([]room.Write, []module.Expulsion) {
		writes := webcast.FollowRoom(now, r)
		if !hasStoredSettings(r) {
			writes = append(writes, storedSettings(now, r)...)
		}
		return writes, nil
	},
}

func hasStoredSettings(r module.Room) bool {
	applied := fieldStoredApplied.Get(r.State)
	isCurrent := applied != 0 && !module.EndedSince(r.State, time.UnixMilli(applied))
	return module.FieldStoredRoom.Get(r.State) == r.Stored.ID && isCurrent
}

func storedSettings(now time.Time, r module.Room) []room.Write {
	announcement, _ := json.Marshal(module.Object{"id": r.Stored.ID}) // cannot fail: only a string
	writes := []room.Write{
		module.FieldStoredRoom.Set(r.Stored.ID),
		fieldStoredApplied.Set(module.AfterLastEnd(now, r.State)),
		module.FieldMetadata.Of("storedRoom").Set(string(announcement)),
	}
	if r.Stored.Title != "" && room.FieldSubject.Get(r.State).Text == "" {
		writes = append(writes, room.FieldSubject.Set(room.Subject{At: room.At(now), Text: r.Stored.Title}))
	}
	if !r.Stored.Kept {
		writes = append(writes, r.Stored.Controls.Writes(r.Occupants()[0].Nick)...)
	}
	return writes
}
