package conference

import (
	"context"
	"errors"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/caption/typed"
	"github.com/atoll-mesh/atoll/node/media/backchannel"
	"github.com/atoll-mesh/atoll/node/part"
)

// Captioners passes the posts of captioners' software to the rooms of this node.
type Captioners struct{ Rooms *Rooms }

// CaptionerAnswer is what a node says to a post.
type CaptionerAnswer struct {
	// Holds says that the room is open here. Only its Sequencer has decided anything.
	Holds     bool          `json:"holds,omitempty"`
	Sequencer identity.Name `json:"sequencer,omitempty"`
	Decided   bool          `json:"decided,omitempty"`
	Refusal   typed.Refusal `json:"refusal,omitempty"`
	Seq       uint64        `json:"seq,omitempty"`
}

// Post is [typed.Captioner.Take] for a room, which is given by its bare JID. It opens none.
func (cs Captioners) Post(ctx context.Context, jid, key string, p *typed.Post) CaptionerAnswer {
	answers := make(chan CaptionerAnswer, 1)
	err := cs.Rooms.call(ctx, jid, func(c *Conference, now time.Time) error {
		if c.IsBreakout || c.IsForbidden() {
			return part.ErrNoRoom
		}
		a := CaptionerAnswer{Holds: true, Sequencer: c.Replica.Sequencer(), Decided: c.gate.IsOpen() && c.Replica.MayWrite() && ctx.Err() == nil}
		if a.Decided {
			a.Seq, a.Refusal = c.captioner.Take(now, key, p)
		}
		answers <- a
		return nil
	})
	if err != nil {
		return CaptionerAnswer{Holds: !errors.Is(err, part.ErrNoRoom)}
	}
	return <-answers
}

// captionViewers returns the subscriber that passes captions to viewers. They are not told who types.
func captionViewers(relay *backchannel.Relay) func(time.Time, caption.Caption) {
	return func(now time.Time, c caption.Caption) {
		if c.Typed {
			c.Name = ""
		}
		if !c.Sealed {
			relay.Say(now, backchannel.Caption{ID: c.ID, Name: c.Name, Language: c.Language, Text: c.Text, Interim: c.Interim, Typed: c.Typed, Gap: c.Gap})
		}
	}
}
