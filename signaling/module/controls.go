package module

import (
	"encoding/json"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// Controls is a set of host controls. The bits are stored, so they never change.
type Controls uint16

// The host controls.
const (
	StartAudioMuted Controls = 1 << iota
	StartVideoMuted
	ModerateAudio
	ModerateVideo
	ModerateScreen
	RestrictChat
	RestrictPrivateChat
	RestrictPolls
)

// Has reports whether any of the given controls is in the set.
func (c Controls) Has(some Controls) bool { return c&some != 0 }

// Writes returns what a moderator's requests for the controls would write.
func (c Controls) Writes(by string) (writes []room.Write) {
	setMetadata := func(key string, value any) {
		text, _ := json.Marshal(value) // cannot fail: only booleans
		writes = append(writes, FieldMetadata.Of(key).Set(string(text)))
	}
	if c.Has(StartAudioMuted | StartVideoMuted) {
		setMetadata("startMuted", Object{"audio": c.Has(StartAudioMuted), "video": c.Has(StartVideoMuted)})
	}
	if c.Has(RestrictChat | RestrictPrivateChat | RestrictPolls) {
		setMetadata("permissions", Restrictions{c.Has(RestrictChat), c.Has(RestrictPrivateChat), c.Has(RestrictPolls)})
	}
	for i, control := range [...]Controls{ModerateAudio, ModerateVideo, ModerateScreen} {
		if c.Has(control) {
			writes = append(writes, moderations[i].Actor.Set(by), moderations[i].Field.Set(true))
		}
	}
	return writes
}
