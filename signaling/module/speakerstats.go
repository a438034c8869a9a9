package module

import (
	"cmp"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const statsIdentity = "speakerstats"

// SpeakerStats is Jitsi's speakerstats component. The nodes measure the speaking times themselves, so they ignore the
// reports of clients. A query by a moderator returns the attendance too.
var SpeakerStats = Module{
	Meeting: true,
	Address: "speakerstats", Identity: statsIdentity,

	Check: func(r Room, req *Request) *Refusal {
		if req.Stanza.Local == "iq" && req.Stanza.Attr("type") == "get" {
			req.Result = JSONMessage(statsIdentity, Object{"users": listAttendees(req.Now, r, req.From.Moderator)})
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
		return []*stanza.Element{JSONMessage(statsIdentity, Object{"users": users})}
	},
}

// FinalAttendance returns the module that reports the attendance, and its last message to the moderators.
func FinalAttendance(now time.Time, r Room) (*Module, Notice) {
	message := JSONMessage(statsIdentity, Object{"users": listAttendees(now, r, true), "final": true})
	return &SpeakerStats, NewNotice(func(o Occupant) bool { return o.Moderator && !o.ChatOnly }, message)
}

// listAttendees returns those who have spoken or, with attendance, everybody.
func listAttendees(now time.Time, r Room, attendance bool) Object {
	users := make(Object)
	for _, a := range byUser(r.Attendees(now)) {
		if !attendance && a.Spoke == 0 {
			continue
		}
		user := Object{"displayName": a.Name, "totalDominantSpeakerTime": a.Spoke.Milliseconds()}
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

// byUser makes one attendee of those with the same login. It keeps the first one's ID and the last one's name.
func byUser(all []room.Attendee) (people []room.Attendee) {
	index := make(map[string]int)
	for _, a := range all {
		i, known := index[a.User]
		if !known || a.User == "" {
			index[a.User], people = len(people), append(people, a)
			continue
		}
		p := &people[i]
		p.Name = cmp.Or(a.Name, p.Name)
		p.Attended += a.Attended
		p.Spoke += a.Spoke
		if p.Left != 0 && (a.Left == 0 || a.Left > p.Left) {
			p.Left = a.Left
		}
	}
	return people
}
