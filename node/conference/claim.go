package conference

import (
	"context"
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
)

// ErrInUse means that a meeting is running under a name, and that the claimant is not known as its moderator.
var ErrInUse = errors.New("a meeting is running under this name, and only its moderator can store it")

// CheckClaim finds out whether a room may be stored under a JID. It returns the ID of the meeting that is running there, or "" if there is none.
// ticketText must then be the ticket of a present moderator who is no stand-in.
func (r *Rooms) CheckClaim(ctx context.Context, jid, ticketText string) (string, error) {
	found := make(chan string, 1)
	err := r.await(ctx, jid, func(c *Conference, now time.Time) error {
		switch {
		case !c.MUC.HasMedia():
			found <- ""
		case c.tickets.isModerators(now, ticketText):
			found <- room.FieldMeeting.Get(c.Replica)
		default:
			return ErrInUse
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	return <-found, nil
}

func (ts *tickets) isModerators(now time.Time, text string) bool {
	if ts.authority == nil {
		return false
	}
	t, err := ts.authority.open(now, ts.JID, text)
	return err == nil && ts.isSameMeeting(t.Header.Read(nil)) && ts.MUC.IsLastingModerator(t.Seat)
}
