package wire

import (
	"fmt"
)

// This build supports the protocol versions from OldestVersion to Version.
const (
	Version       = 18
	OldestVersion = 1
)

// ModulesVersion is the first version with the lobby, moderation, polls and breakout rooms.
const ModulesVersion = 8

// GroupsVersion is the first version whose breakout rooms inherit the rules and can be closed, and whose nodes report speaking times.
const GroupsVersion = 17

// RecordingVersion is the first version with recordings.
const RecordingVersion = 9

// ViewersVersion is the first version whose nodes take questions and votes from viewers, and honour invitations on stage.
const ViewersVersion = 17

// BroadcastVersion is the first version with broadcasts.
const BroadcastVersion = 10

// RemovalVersion is the first version whose nodes ban users, revoke links to recordings and can require a recording.
const RemovalVersion = 11

// MeetingsVersion is the first version whose nodes keep two meetings of one room apart, and store all roles.
const MeetingsVersion = 11

// SettingsVersion is the first version whose nodes share the cluster's settings.
const SettingsVersion = 12

// AdoptionVersion is the first version whose nodes send SessionAdopted and know SessionBusy.
const AdoptionVersion = 13

// StoredRoomsVersion is the first version whose nodes enforce stored rooms and logouts.
const StoredRoomsVersion = 14

// FailoverVersion is the first version whose nodes search for a record at a near standby, and keep warm paths.
const FailoverVersion = 15

// HearingVersion is the first version whose nodes compare the copies of a recording by what they heard.
const HearingVersion = 16

// PauseVersion is the first version whose nodes pause a recording.
const PauseVersion = 16

// ThumbnailVersion is the first version whose nodes keep the thumbnail layer of a screen from large tiles and recordings.
const ThumbnailVersion = 17

// StreamStateVersion is the first version whose nodes report how their live streams do.
const StreamStateVersion = 16

// EncodersVersion is the first version that says which sources have rare keyframes.
const EncodersVersion = 16

// PrivatePollsVersion is the first version whose nodes know polls that are anonymous or hide their results.
const PrivatePollsVersion = 17

// ChatVersion is the first version with the long chat history, pinned messages and the logins of those in a lobby.
const ChatVersion = 17

// DrawingVersion is the first version whose nodes keep drawings.
const DrawingVersion = 17

// CaptionsVersion is the first version whose nodes carry captions, and tell their clients of them.
const CaptionsVersion = 18

// InterpretationVersion is the first version whose nodes keep interpreters out of the floor.
const InterpretationVersion = 18

// Negotiate returns the newest version that both nodes support. The result is the same at both.
func Negotiate(ours, theirs Hello) (uint16, error) {
	version := min(ours.Newest, theirs.Newest)
	if version < ours.Oldest || version < theirs.Oldest || version == 0 {
		return 0, fmt.Errorf("no common version: this node supports %d to %d, %s supports %d to %d",
			ours.Oldest, ours.Newest, theirs.Name, theirs.Oldest, theirs.Newest)
	}
	return version, nil
}
