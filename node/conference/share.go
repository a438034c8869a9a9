package conference

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/part"
)

// Share lists the occupants of a room that one node serves.
type Share struct {
	Room       string   `json:"room"`
	Encrypted  bool     `json:"encrypted,omitempty"`
	Moderators []string `json:"moderators,omitempty"` // endpoint ids
	Others     []string `json:"others,omitempty"`
}

// Names returns the sorted bare JIDs of the rooms at this node, without breakout rooms: their visitors remain
// occupants of the main room.
func (r *Rooms) Names() (names []string) {
	r.mu.Lock()
	for jid, c := range r.rooms {
		if !c.IsBreakout {
			names = append(names, jid)
		}
	}
	r.mu.Unlock()
	slices.Sort(names)
	return names
}

// Shares returns this node's shares of those rooms that have local occupants, in the given order. It is not complete if
// a room does not answer before ctx ends.
func (r *Rooms) Shares(ctx context.Context, jids []string) (shares []Share, complete bool) {
	complete = true
	var answers []chan Share
	for _, jid := range jids {
		answer := make(chan Share, 1)
		switch err := r.post(jid, false, func(c *Conference, _ time.Time) { answer <- c.share() }); {
		case err == nil:
			answers = append(answers, answer)
		case !errors.Is(err, part.ErrNoRoom):
			complete = false
		}
	}
	for _, answer := range answers {
		var s Share
		select {
		case s = <-answer:
		case <-ctx.Done():
			if len(answer) == 0 {
				complete = false
				continue
			}
			s = <-answer
		}
		if len(s.Moderators)+len(s.Others) > 0 {
			shares = append(shares, s)
		}
	}
	return shares, complete
}

func (c *Conference) share() Share {
	s := Share{Room: c.JID, Encrypted: c.MUC.IsEncrypted()}
	for _, o := range c.MUC.Occupants() {
		switch {
		case !o.Local:
		case o.Moderator():
			s.Moderators = append(s.Moderators, o.Nick)
		default:
			s.Others = append(s.Others, o.Nick)
		}
	}
	return s
}
