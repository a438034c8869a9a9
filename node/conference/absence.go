package conference

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/part"
)

// maxHandOverGap is how long an occupant may be at no node during a hand-over.
const maxHandOverGap = time.Second

// absentee is an occupant that this node does not know, but that clients from other nodes still list: its node has
// failed, or it is being handed over.
type absentee struct {
	deadline time.Time
	listedBy map[room.EndpointID]bool
}

// absentees tells clients that an absentee has left only once that is certain, or at its deadline.
type absentees struct {
	*core
	part.Base

	awaited map[room.EndpointID]*absentee
}

func (as *absentees) count() int { return len(as.awaited) }

// await records that p's client lists an occupant who may resume until a deadline.
func (as *absentees) await(now time.Time, p *participant, id room.EndpointID, deadline time.Time) {
	o, known := as.MUC.Occupant(string(id))
	if known && o.Place == "" {
		return
	}
	if known || as.Replica.Departed(id) {
		as.Effects.ApplyMUC(now, as.MUC.AnnounceDepartures(now, string(p.endpoint), []string{string(id)}))
		return
	}
	a := as.awaited[id]
	if a == nil {
		if as.awaited == nil {
			as.awaited = make(map[room.EndpointID]*absentee)
		}
		a = &absentee{listedBy: make(map[room.EndpointID]bool)}
		as.awaited[id] = a
	}
	deadline = now.Add(min(deadline.Sub(now), resumeTimeout)) // it may come from another node's clock
	if deadline.After(a.deadline) {
		a.deadline = deadline
	}
	a.listedBy[p.endpoint] = true
}

func (as *absentees) Next(time.Time) (next time.Time) {
	for _, a := range as.awaited {
		next = part.Earliest(next, a.deadline)
	}
	return next
}

// Tick stops waiting for the absentees that have resumed, and reports those as gone that have left or timed out.
func (as *absentees) Tick(now time.Time) {
	for id, a := range as.awaited {
		if !as.roster.has(id) && !as.Replica.Departed(id) && now.Before(a.deadline) {
			continue
		}
		delete(as.awaited, id)
		for client := range a.listedBy {
			as.Effects.ApplyMUC(now, as.MUC.AnnounceDepartures(now, string(client), []string{string(id)}))
		}
	}
}

// listedBy returns the occupants that p's client lists and no node serves.
func (as *absentees) listedBy(p *participant) []session.Absentee {
	var all []session.Absentee
	for id, a := range as.awaited {
		if a.listedBy[p.endpoint] {
			all = append(all, session.Absentee{Endpoint: id, Deadline: a.deadline})
		}
	}
	if as.roster.hasUnserved() {
		for id, r := range as.roster.remote {
			if since := as.roster.unservedSince(id, r.node); !since.IsZero() {
				all = append(all, session.Absentee{Endpoint: id, Deadline: since.Add(resumeTimeout)})
			}
		}
	}
	slices.SortFunc(all, func(a, b session.Absentee) int { return cmp.Compare(a.Endpoint, b.Endpoint) })
	return all
}
