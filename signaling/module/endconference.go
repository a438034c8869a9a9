package module

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// endedReason is the text by which Jitsi Meet recognises that a moderator has ended the meeting.
const endedReason = "The meeting has been terminated"

// endConference is Jitsi's end_conference component: a moderator ends the meeting for all.
var endConference = Module{
	Meeting: true,
	Address: "endconference", Identity: "end_conference",

	Handle: func(now time.Time, r Room, from Occupant, st *stanza.Element) ([]room.Write, *Refusal) {
		switch {
		case !from.Moderator:
			return nil, moderatorsOnly()
		case st.Child("*", "end_conference") == nil:
			return nil, badRequest("want end_conference")
		}
		at := room.At(now)
		for _, o := range r.Occupants() {
			at = max(at, o.Joined)
		}
		return []room.Write{room.FieldDestroyed.Set(room.Destruction{At: at, Reason: endedReason})}, nil
	},
}
