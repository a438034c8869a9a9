package module

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// Inheritance returns the fields that an interrupted meeting passes on to one that begins in its place: its restrictions
// and bans. While an encoder sends, its key, its broadcast and its live stream go on too, and a recording begins a new file.
func Inheritance(l *List, now time.Time, r Room, hasEncoder bool) room.Values {
	values := make(room.Values)
	keep := func(keys ...string) {
		for _, key := range keys {
			values[key] = r.State[key]
		}
	}
	keep(l.Schema.Restricting()...)
	for key, value := range r.State {
		_, isRemoval := fieldRemoval.Subject(key)
		if _, isAffiliation := room.FieldAffiliation.Subject(key); isRemoval || isAffiliation && value == "outcast" {
			keep(key)
		}
	}
	if hasEncoder {
		keep(fieldStreamKey.Key, fieldViewerKey.Key, fieldCaptionKey.Key, fieldKeyHolders.Key)
		if CurrentBroadcast(r.State).On { // the field outlasts an end for all, of which the next meeting knows nothing
			keep(FieldBroadcast.Key)
		}
		if CurrentRecording(r.State, Stream).IsActive() {
			keep(FieldRecording.Of(string(Stream)).Key)
		}
		if CurrentRecording(r.State, File).IsActive() {
			values.With(nextFile(now, r)...)
		}
	}
	return values
}

// OutputSum returns a hash of what lets a meeting be seen outside its room: its recordings, broadcast, captions and keys.
// It changes with every start, pause, stop and replacement, and is 0 if there is none of them.
func OutputSum(state room.Reader) uint64 {
	file, stream := CurrentRecording(state, File), CurrentRecording(state, Stream)
	isCaptioned := CurrentCaptions(state).On
	if !isCaptioned && file.ID == "" && stream.ID == "" && StreamKey(state) == "" && ViewerKey(state) == "" && CaptionKey(state) == "" {
		return 0
	}
	text := fmt.Appendln(nil, room.FieldMeeting.Get(state), file.ID, file.IsActive(), stream.ID, stream.IsActive(),
		CurrentBroadcast(state).On, StreamKey(state), ViewerKey(state))
	if IsPaused(state) { // otherwise the sum is that of earlier releases
		text = append(text, "paused"...)
	}
	if isCaptioned {
		text = append(text, "captioned"...)
	}
	text = append(text, CaptionKey(state)...)
	sum := sha256.Sum256(text)
	return max(binary.BigEndian.Uint64(sum[:]), 1)
}

// ForgetOutputs returns the writes for a state whose [OutputSum] may be outdated.
func ForgetOutputs(now time.Time, state room.Reader) []room.Write {
	return slices.Concat(forgetRecordings(now, state), forgetBroadcast(state), forgetCaptions(state))
}
