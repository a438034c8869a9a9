package outputs

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/module/webcast"
)

// Inheritance returns the fields that an interrupted meeting passes on to one that begins in its place: its restrictions
// and bans. user is the [module.Occupant].User who begins that. If an encoder sends and the user knows the keys, they
// go on with the broadcast and the live stream, and a recording begins a new file.
func Inheritance(l *module.List, now time.Time, r module.Room, hasEncoder bool, user string) room.Values {
	values := make(room.Values)
	keep := func(keys ...string) {
		for _, key := range keys {
			values[key] = r.State[key]
		}
	}
	keep(l.Schema.Restricting()...)
	for key, value := range r.State {
		_, isRemoval := module.FieldRemoval.Subject(key)
		if _, isAffiliation := room.FieldAffiliation.Subject(key); isRemoval || isAffiliation && value == "outcast" {
			keep(key)
		}
	}
	if !hasEncoder {
		return values
	}
	if r.Stored != nil && webcast.FieldStreamKey.Get(r.State).Room == r.Stored.ID { // all its meetings have this key
		keep(webcast.FieldStreamKey.Key)
	}
	if !wasToldKeys(r.State, user) {
		return values
	}
	keep(webcast.FieldStreamKey.Key, webcast.FieldViewerKey.Key, captions.FieldKey.Key, fieldKeyHolders.Key)
	if webcast.Current(r.State).On { // the field outlasts an end for all, of which the next meeting knows nothing
		keep(webcast.Field.Key)
	}
	if recording.Current(r.State, recording.Stream).IsActive() {
		keep(recording.Field.Of(string(recording.Stream)).Key)
	}
	if recording.Current(r.State, recording.File).IsActive() {
		values.With(recording.NextFile(now, r)...)
	}
	for _, subject := range FieldMaker.Subjects(r.State) {
		keep(FieldMaker.Of(subject).Key)
	}
	return values
}

// Sum returns a hash of what lets a meeting be seen outside its room: its recordings, broadcast, captions and keys.
// It changes with every start, pause, stop and replacement, and is 0 if there is none of them.
func Sum(state room.Reader) uint64 {
	file, stream := recording.Current(state, recording.File), recording.Current(state, recording.Stream)
	isCaptioned := captions.Current(state).On
	wasRecorded := file.ID != "" || stream.ID != ""
	hasAnyKey := hasKeys(state) || webcast.ViewerKey(state) != ""
	if !isCaptioned && !wasRecorded && !hasAnyKey {
		return 0
	}
	text := fmt.Appendln(nil, room.FieldMeeting.Get(state), file.ID, file.IsActive(), stream.ID, stream.IsActive(),
		webcast.Current(state).On, webcast.StreamKey(state), webcast.ViewerKey(state))
	if recording.IsPaused(state) { // sums are stored, so that of an unpaused file must not change
		text = append(text, "paused"...)
	}
	if isCaptioned {
		text = append(text, "captioned"...)
	}
	text = append(text, captions.Key(state)...)
	sum := sha256.Sum256(text)
	return max(binary.BigEndian.Uint64(sum[:]), 1)
}

// Forget returns the writes for a state whose [Sum] may be outdated.
func Forget(now time.Time, state room.Reader) []room.Write {
	return slices.Concat(recording.Forget(now, state), webcast.Forget(state), captions.Forget(state))
}
