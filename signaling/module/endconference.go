package module

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// endedReason is the text by which Jitsi Meet recognises that a moderator has ended the meeting.
const endedReason = "The meeting has been terminated"

// EndConference is Jitsi's end_conference component: a moderator ends the meeting for all.
var EndConference = Module{
	Meeting: true,
	Address: "endconference", Identity: "end_conference",

	Handle: func(r Room, req *Request) ([]room.Write, *Refusal) {
		switch {
		case !req.From.Moderator:
			return nil, ModeratorsOnly()
		case req.Stanza.Child("*", "end_conference") == nil:
			return nil, BadRequest("want end_conference")
		}
		at := room.At(req.Now)
		for _, o := range r.Occupants() {
			at = max(at, o.Joined)
		}
		return []room.Write{room.FieldDestroyed.Set(room.Destruction{At: at, Reason: endedReason})}, nil
	},
}

// EndedSince reports whether the meeting was ended for all at or after a time.
func EndedSince(state room.Reader, t time.Time) bool {
	at := room.FieldDestroyed.Get(state).At
	return at != 0 && !at.Clock().Before(t)
}

// AfterLastEnd returns now in Unix milliseconds, or a later time if a node whose clock is ahead has ended the previous
// meeting.
func AfterLastEnd(now time.Time, state room.Reader) int64 {
	return max(now.UnixMilli(), room.FieldDestroyed.Get(state).At.Clock().UnixMilli()+1)
}
