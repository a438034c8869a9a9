package captioner

import (
	"context"
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/caption/typed"
	"github.com/atoll-mesh/atoll/node/part"
)

// LocalRooms passes the posts of captioners' software to the rooms of this node.
type LocalRooms struct{ Rooms part.Rooms }

// Result is a node's answer to a post.
type Result struct {
	// Holds says that the room is open here. Only its Sequencer has decided anything.
	Holds     bool          `json:"holds,omitempty"`
	Sequencer identity.Name `json:"sequencer,omitempty"`
	Decided   bool          `json:"decided,omitempty"`
	Refusal   typed.Refusal `json:"refusal,omitempty"`
	Seq       uint64        `json:"seq,omitempty"`
}

// Post is [typed.Captioner.Take] for a room, which is given by its bare JID. It opens none.
func (l LocalRooms) Post(ctx context.Context, jid, key string, p *typed.Post) Result {
	answers := make(chan Result, 1)
	err := l.Rooms.Call(ctx, jid, func(now time.Time, r *part.Room) error {
		if r.IsBreakout || r.IsForbidden() {
			return part.ErrNoRoom
		}
		a := Result{Holds: true, Sequencer: r.Replica.Sequencer()}
		a.Decided = r.Gate.IsOpen() && r.Replica.MayWrite() && ctx.Err() == nil
		if a.Decided {
			a.Seq, a.Refusal = part.Find[*typed.Captioner](r).Take(now, key, p)
		}
		answers <- a
		return nil
	})
	if err != nil {
		return Result{Holds: !errors.Is(err, part.ErrNoRoom)}
	}
	return <-answers
}
