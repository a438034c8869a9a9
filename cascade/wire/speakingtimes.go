package wire

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// SpeakingTimes reports how long people whom the sender serves have spoken in a meeting, in all of its rooms. The times
// are totals, so the receiver keeps the highest.
type SpeakingTimes struct {
	Room  string
	Times []room.SpeakingTime
}

func (f SpeakingTimes) room() string { return f.Room }

func (f *SpeakingTimes) fields(c *coder) {
	c.room(&f.Room)
	list(c, &f.Times, maxOps, func(c *coder, t *room.SpeakingTime) {
		endpoint(c, &t.ID)
		duration(c, &t.Spoke, time.Millisecond, 0, maxAttended)
	})
}
