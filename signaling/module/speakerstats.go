package module

import (
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const statsIdentity = "speakerstats"

// speakerStats is Jitsi's speakerstats component. The nodes know the dominant speaker themselves, so they ignore the
// reports of clients. A query by a moderator returns the attendance too.
var speakerStats = Module{
	Address: "speakerstats", Identity: statsIdentity,

	Check: func(r Room, req *Request) *Refusal {
		if req.Stanza.Local == "iq" && req.Stanza.Attr("type") == "get" {
			req.Result = jsonMessage(statsIdentity, object{"users": listAttendees(req.Now, r, req.From.Moderator)})
		}
		return nil
	},

	Greet: func(r Room, _ Occupant, g Greeting) []*stanza.Element {
		if g.Occasion != Entered {
			return nil
		}
		users := listAttendees(g.Now, r, false)
		if len(users) == 0 {
			return nil
		}
		return []*stanza.Element{jsonMessage(statsIdentity, object{"users": users})}
	},
}

// listAttendees returns those who have spoken or, with attendance, everybody.
func listAttendees(now time.Time, r Room, attendance bool) object {
	users := make(object)
	for _, a := range r.Attendees(now) {
		if !attendance && a.Spoke == 0 {
			continue
		}
		user := object{"displayName": a.Name, "totalDominantSpeakerTime": a.Spoke.Milliseconds()}
		if attendance {
			user["joined"], user["attended"] = a.Joined.Clock().UnixMilli(), a.Attended.Milliseconds()
			if a.Left != 0 {
				user["left"] = a.Left.Clock().UnixMilli()
			}
		}
		users[string(a.ID)] = user
	}
	return users
}
