package conference

import (
	"context"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// RestartMedia ends the media of a participant that its leg does not reach any more, and invites it anew. With another leg it does nothing.
func (r *Rooms) RestartMedia(ctx context.Context, jid string, endpoint room.EndpointID, leg Transport) error {
	return r.call(ctx, jid, func(c *Conference, now time.Time) error {
		if p := c.byEndpoint[endpoint]; p != nil && p.transport == leg {
			c.endMedia(now, p, "connectivity-error")
			c.headcount(now)
		}
		return nil
	})
}
