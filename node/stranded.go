package node

import (
	"context"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
)

const (
	// strandedFor is how long clients are looked after that lost their way to a node whose address changed: as long as their sessions are kept,
	// and a little more.
	strandedFor  = 75 * time.Second
	strandedBeat = time.Second
	// strandedAfter is when a path that still works has been found to lead to an address that is there: the last answer over another is older.
	strandedAfter = 10 * time.Second
)

// fetchStranded invites those anew whose media went to an address that the machine had. They hear of it as soon as their socket is back,
// which finds the node by its name.
func (n *Node) fetchStranded(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, strandedFor)
	defer cancel()
	began := time.Now()
	legs := make(map[conference.ParticipantStatus]*edge.Transport) // of before, which may be stranded
	for _, who := range n.rooms.Participants(ctx) {
		if l := n.legOf(ctx, who); l != nil {
			who.Suspended = false
			legs[who] = l
		}
	}
	ticker := time.NewTicker(strandedBeat)
	defer ticker.Stop()
	for len(legs) > 0 {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		here := n.rooms.Participants(ctx)
		for who, leg := range legs {
			switch p := leg.ICESession(); {
			case n.legOf(ctx, who) != leg, p == nil:
				delete(legs, who) // it left, or has another session
			case p.Ready():
				if time.Since(began) > strandedAfter {
					delete(legs, who)
				}
			case slices.Contains(here, who): // its socket is there
				delete(legs, who)
				n.log.Info("a participant is invited anew: its media went to an earlier address", "participant", who.Endpoint)
				if err := n.rooms.RestartMedia(ctx, who.Room, who.Endpoint, leg); err != nil {
					n.log.Warn("invite anew", "participant", who.Endpoint, "error", err)
				}
			}
		}
	}
}

// legOf returns the leg of a participant whose media flows or did, nil without one.
func (n *Node) legOf(ctx context.Context, who conference.ParticipantStatus) *edge.Transport {
	if !who.Media {
		return nil
	}
	leg, _, err := n.rooms.Media(ctx, who.Room, who.Endpoint)
	if err != nil {
		return nil
	}
	l, _ := leg.(*edge.Transport)
	return l
}
