package module

import "github.com/atoll-mesh/atoll/cascade/room"

// endedReason is the text by which Jitsi Meet recognises that a moderator has ended the meeting.
const endedReason = "The meeting has been terminated"

// endConference is Jitsi's end_conference component: a moderator ends the meeting for all.
var endConference = Module{
	Meeting: true,
	Address: "endconference", Identity: "end_conference",

	Handle: func(r Room, req *Request) ([]room.Write, *Refusal) {
		switch {
		case !req.From.Moderator:
			return nil, moderatorsOnly()
		case req.Stanza.Child("*", "end_conference") == nil:
			return nil, badRequest("want end_conference")
		}
		at := room.At(req.Now)
		for _, o := range r.Occupants() {
			at = max(at, o.Joined)
		}
		return []room.Write{room.FieldDestroyed.Set(room.Destruction{At: at, Reason: endedReason})}, nil
	},
}
