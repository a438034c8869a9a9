package module

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// Of two keys that were made during a partition, the earlier one is more likely to be in use.
var (
	fieldStreamKey = room.Field[key]{Key: "streamkey", Codec: jsonCodec[key](), Merge: room.FirstWins}
	fieldViewerKey = room.Field[key]{Key: "viewerkey", Codec: jsonCodec[key](), Merge: room.FirstWins}

	keyFields = [...]room.Field[key]{fieldStreamKey, fieldViewerKey}
)

// StreamKey returns the key that admits an encoder, "" until a moderator has asked for one.
func StreamKey(state room.Reader) string { return currentKey(state, fieldStreamKey) }

// ViewerKey returns the key that admits a viewer to a locked room, "" until a moderator has asked for one.
func ViewerKey(state room.Reader) string { return currentKey(state, fieldViewerKey) }

// IsStreamKey reports, in constant time, whether a token is the meeting's stream key. An encrypted meeting has none.
func IsStreamKey(state room.Reader, token string) bool {
	return matches(StreamKey(state), token) && StoredCheck(state) == ""
}

// ReplaceStreamKey returns the writes that disconnect all encoders.
func ReplaceStreamKey(now time.Time, r Room) []room.Write {
	return ensureKeys(now, r, fieldStreamKey.Get(r.State).StandIn, fieldStreamKey.Key)
}

// ensureKeys returns the writes of the missing and outdated keys, and of those whose fields are named by replace.
// standIn is who asks, if that is a stand-in.
func ensureKeys(now time.Time, r Room, standIn string, replace ...string) (writes []room.Write) {
	for _, field := range keyFields {
		if revoke := slices.Contains(replace, field.Key); revoke || needsKey(r, field) {
			writes = append(writes, field.Set(nextKey(r, now, field, standIn, revoke)))
		}
	}
	return writes
}

// needsKey reports whether a key is missing, or is not the one that the stored room has.
func needsKey(r Room, field room.Field[key]) bool {
	switch k := field.Get(r.State); {
	case currentKey(r.State, field) == "":
		return true
	case r.Stored == nil, k.StandIn != "":
		return false
	case k.Room == r.Stored.ID:
		return k.Generation < lastingKey(r, field).Generation
	}
	return !r.Stored.Kept
}

// isRoomsKey reports whether the meeting's key is the stored room's, and so outlasts the meeting.
func isRoomsKey(r Room, field room.Field[key]) bool {
	return r.Stored != nil && field.Get(r.State).Room == r.Stored.ID
}

func lacksLastingKeys(r Room) bool {
	return needsKey(r, fieldStreamKey) || needsKey(r, fieldViewerKey)
}

func lastingKey(r Room, field room.Field[key]) LastingKey {
	if field.Key == fieldStreamKey.Key {
		return r.Stored.StreamKey
	}
	return r.Stored.ViewerKey
}

// nextKey returns the key for a field. With revoke, that of a stored room begins a new generation, which the node then
// writes to the room ([KeyGenerations]).
func nextKey(r Room, now time.Time, field room.Field[key], standIn string, revoke bool) key {
	k := key{Since: afterLastEnd(now, r.State), StandIn: standIn}
	if r.Stored == nil || standIn != "" {
		k.Secret = r.NewSecret()
		return k
	}
	lasting := lastingKey(r, field)
	k.Room, k.Generation = r.Stored.ID, max(lasting.Generation, generationOf(r.State, field, r.Stored.ID))
	if revoke {
		k.Generation = max(k.Generation+1, now.UnixMilli())
	}
	k.Secret = lasting.At(k.Generation)
	return k
}

// KeyGenerations returns which keys of a stored room a meeting has.
func KeyGenerations(state room.Reader, roomID string) (stream, viewer int64) {
	return generationOf(state, fieldStreamKey, roomID), generationOf(state, fieldViewerKey, roomID)
}

func generationOf(state room.Reader, field room.Field[key], roomID string) int64 {
	if k := field.Get(state); k.Room == roomID {
		return k.Generation
	}
	return 0
}
