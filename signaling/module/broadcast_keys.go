package module

import (
	"crypto/sha256"
	"crypto/subtle"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// key is a secret that only moderators are told.
type key struct {
	Secret string `json:"secret"`
	Since  int64  `json:"since"` // Unix milliseconds
}

// Of two keys that were made during a partition, the earlier one is more likely to be in use.
var (
	fieldStreamKey = room.Field[key]{Key: "streamkey", Codec: jsonCodec[key](), Merge: room.FirstWins, MinVersion: BroadcastVersion}
	fieldViewerKey = room.Field[key]{Key: "viewerkey", Codec: jsonCodec[key](), Merge: room.FirstWins, MinVersion: BroadcastVersion}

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
	return ensureKeys(now, r, fieldStreamKey.Key)
}

func currentKey(state room.Reader, field room.Field[key]) string {
	k := field.Get(state)
	if endedSince(state, time.UnixMilli(k.Since)) {
		return ""
	}
	return k.Secret
}

// matches compares hashes, so that the time does not depend on the secret's length either.
func matches(secret, presented string) bool {
	a, b := sha256.Sum256([]byte(secret)), sha256.Sum256([]byte(presented))
	return subtle.ConstantTimeCompare(a[:], b[:]) == 1 && secret != ""
}

// ensureKeys returns the writes of the missing keys, and of those whose fields are named by replace.
func ensureKeys(now time.Time, r Room, replace ...string) (writes []room.Write) {
	for _, field := range keyFields {
		if slices.Contains(replace, field.Key) || currentKey(r.State, field) == "" {
			writes = append(writes, field.Set(key{r.NewSecret(), afterLastEnd(now, r.State)}))
		}
	}
	return writes
}
