package webcast

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// Of two keys that were made during a partition, the earlier one is more likely to be in use.
var (
	FieldStreamKey = room.Field[module.Key]{Key: "streamkey", Codec: module.JSONCodec[module.Key](), Merge: room.FirstWins}
	FieldViewerKey = room.Field[module.Key]{Key: "viewerkey", Codec: module.JSONCodec[module.Key](), Merge: room.FirstWins}

	keyFields = [...]room.Field[module.Key]{FieldStreamKey, FieldViewerKey}
)

// StreamKey returns the key that admits an encoder, "" until a moderator has asked for one.
func StreamKey(state room.Reader) string { return module.CurrentKey(state, FieldStreamKey) }

// ViewerKey returns the key that admits a viewer to a locked room, "" until a moderator has asked for one.
func ViewerKey(state room.Reader) string { return module.CurrentKey(state, FieldViewerKey) }

// IsStreamKey reports, in constant time, whether a token is the meeting's stream key. An encrypted meeting has none.
func IsStreamKey(state room.Reader, token string) bool {
	return module.MatchesSecret(StreamKey(state), token) && module.StoredCheck(state) == ""
}

// ReplaceStreamKey returns the writes that disconnect all encoders.
func ReplaceStreamKey(now time.Time, r module.Room) []room.Write {
	standIn := FieldStreamKey.Get(r.State).StandIn
	return EnsureKeys(now, r, module.Occupant{Person: standIn, StandIn: standIn != ""}, FieldStreamKey.Key)
}

// EnsureKeys returns the writes of the missing and outdated keys, and of those whose fields are named by replace.
func EnsureKeys(now time.Time, r module.Room, by module.Occupant, replace ...string) (writes []room.Write) {
	for _, field := range keyFields {
		if revoke := slices.Contains(replace, field.Key); revoke || needsKey(r, field) {
			writes = append(writes, field.Set(NextKey(r, now, field, by, revoke)))
		}
	}
	return writes
}

// needsKey reports whether a key is missing, or is not the one that the stored room has.
func needsKey(r module.Room, field room.Field[module.Key]) bool {
	switch k := field.Get(r.State); {
	case module.CurrentKey(r.State, field) == "":
		return true
	case r.Stored == nil, k.StandIn != "":
		return false
	case r.Stored.KeysSuspended:
		return k.Room != ""
	case k.Room == r.Stored.ID:
		lasting := lastingKey(r, field)
		hasOtherSeed := k.Generation == lasting.Generation && k.Secret != lasting.At(k.Generation)
		return k.Generation < lasting.Generation || hasOtherSeed
	}
	return !r.Stored.Kept
}

// FollowRoom returns the writes of the missing and outdated keys. The successor of one that the stored room has ended
// is withheld.
func FollowRoom(now time.Time, r module.Room) (writes []room.Write) {
	for _, field := range keyFields {
		if needsKey(r, field) {
			k := NextKey(r, now, field, module.Occupant{}, false)
			k.Withheld = module.CurrentKey(r.State, field) != ""
			writes = append(writes, field.Set(k))
		}
	}
	return writes
}

// isRoomsKey reports whether the meeting's key is the stored room's, and so outlasts the meeting.
func isRoomsKey(r module.Room, field room.Field[module.Key]) bool {
	return r.Stored != nil && field.Get(r.State).Room == r.Stored.ID
}

// LacksLastingKeys reports whether a key is missing, or is not the stored room's.
func LacksLastingKeys(r module.Room) bool {
	return needsKey(r, FieldStreamKey) || needsKey(r, FieldViewerKey)
}

func lastingKey(r module.Room, field room.Field[module.Key]) module.LastingKey {
	if field.Key == FieldStreamKey.Key {
		return r.Stored.StreamKey
	}
	return r.Stored.ViewerKey
}

// NextKey returns the key for a field. With revoke, that of a stored room begins a new generation, which the node then
// writes to the room ([KeyGenerations]).
func NextKey(r module.Room, now time.Time, field room.Field[module.Key], by module.Occupant, revoke bool) module.Key {
	if r.Stored == nil || r.Stored.KeysSuspended || by.StandIn {
		return module.NewKey(now, r, by)
	}
	lasting := lastingKey(r, field)
	k := module.Key{Since: module.AfterLastEnd(now, r.State), Room: r.Stored.ID}
	k.Generation = max(lasting.Generation, generationOf(r.State, field, r.Stored.ID))
	if revoke {
		k.Generation = max(k.Generation+1, now.UnixMilli())
	}
	k.Secret = lasting.At(k.Generation)
	return k
}

// KeyGenerations returns which keys of a stored room a meeting has.
func KeyGenerations(state room.Reader, roomID string) (stream, viewer int64) {
	return generationOf(state, FieldStreamKey, roomID), generationOf(state, FieldViewerKey, roomID)
}

// ReplacesLastingKey reports whether writes begin a generation that a stored room, which may be nil, lacks.
func ReplacesLastingKey(stored *module.StoredRoom, writes []room.Write) bool {
	return stored != nil && slices.ContainsFunc(writes, func(w room.Write) bool {
		stream, viewer := KeyGenerations(room.Values{w.Key: w.Value}, stored.ID)
		return stream > stored.StreamKey.Generation || viewer > stored.ViewerKey.Generation
	})
}

func generationOf(state room.Reader, field room.Field[module.Key], roomID string) int64 {
	if k := field.Get(state); k.Room == roomID {
		return k.Generation
	}
	return 0
}
