// Package caller says how a telephone caller stands in a room. It is an engine: node/conference writes a [Status], and the voice menu follows it.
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
	Unavailable // the room is full or bound to other regions, or it has failed at this node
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
