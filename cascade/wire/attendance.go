package wire

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// maxAttended exceeds the length of any meeting.
const maxAttended = 100 * 365 * 24 * time.Hour

// Attendance follows HistoryReply and lists the room's current and former participants.
type Attendance struct {
	Room      string
	Attendees []room.Attendee
}

func (f Attendance) room() string { return f.Room }

func (f *Attendance) fields(c *coder) {
	c.room(&f.Room)
	list(c, &f.Attendees, maxOps, func(c *coder, a *room.Attendee) {
		endpoint(c, &a.ID)
		text(c, &a.Name, maxID)
		number(c, &a.Joined, 0, maxUint64)
		number(c, &a.Left, 0, maxUint64)
		duration(c, &a.Attended, time.Millisecond, 0, maxAttended)
		duration(c, &a.Spoke, time.Millisecond, 0, maxAttended)
		text(c, &a.User, maxID)
	})
}
