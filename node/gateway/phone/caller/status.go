// Package caller is the part of a conference that speaks for telephone callers. It is an engine: the part writes a
// [Status], and the voice menu follows it.
//
// A caller is a [part.Occupant] that speaks and listens, and enters as a guest does. Where a guest would need the lobby, a
// password or a login, the caller waits in the lobby, even if that is off, until a moderator admits this one call. It
// leaves as soon as the meeting is encrypted or has no participant, so it keeps none open. A moderator can mute it and ask
// it to speak, but only the caller unmutes. It stays in the main room.
package caller

// Place is where a caller is.
type Place int32

// The places. All from Early on end an attempt.
const (
	Joining Place = iota // the room has not decided yet
	Lobby
	Inside
	Early       // the meeting has no participant, so far or any more
	Encrypted   // the meeting is encrypted end to end
	Denied      // by a moderator in the lobby, or by a ban
	Removed     // from the meeting
	Ended       // a moderator has ended the meeting for all
	Unavailable // the room is full, closed to callers or bound to other regions, or it has failed at this node
)

// Outputs is a set of the ways in which speech leaves a meeting.
type Outputs uint8

// The outputs.
const (
	Recording   Outputs = 1 << iota
	Broadcast           // to viewers, or as a live stream
	Captions            // of any kind, also if a typist is only appointed
	Recognition         // by a speech server, for automatic captions
)

// Status describes a caller. All but Place holds only inside the meeting.
type Status struct {
	Place       Place
	Outputs     Outputs
	Muted, Hand bool
	// Refusals counts how often the room has not let the caller unmute, and Invitations how often a moderator has asked it to.
	Refusals, Invitations int
}
