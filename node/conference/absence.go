package conference

import (
	"cmp"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
)

// maxHandOverGap is how long an occupant may be at no node because it is being handed over.
const maxHandOverGap = time.Second

// absentee is an occupant whom clients from other nodes still list, and whom this node does not know: its node has failed, or it is being
// handed over. The clients are told that it left only when that is known, or at the deadline.
type absentee struct {
	deadline time.Time
	listedBy map[room.EndpointID]bool
}

// await notes that the client of p lists an occupant who may resume until a deadline.
func (c *Conference) await(now time.Time, p *participant, id room.EndpointID, deadline time.Time) {
	if _, here := c.muc.Occupant(string(id)); here {
		return
	}
	if c.replica.Departed(id) {
		c.applyMUC(now, c.muc.Missed(now, string(p.endpoint), []string{string(id)}))
		return
	}
	a := c.absent[id]
	if a == nil {
		if c.absent == nil {
			c.absent = make(map[room.EndpointID]*absentee)
		}
		a = &absentee{listedBy: make(map[room.EndpointID]bool)}
		c.absent[id] = a
	}
	if deadline = now.Add(min(deadline.Sub(now), resumeTimeout)); deadline.After(a.deadline) { // it may be of another node's clock
		a.deadline = deadline
	}
	a.listedBy[p.endpoint] = true
}

// absenceDue stops waiting for those who have resumed, and reports those as gone who have left or no longer can.
func (c *Conference) absenceDue(now time.Time) {
	for id, a := range c.absent {
		if c.byEndpoint[id] == nil && c.remotes[id] == nil && !c.replica.Departed(id) && now.Before(a.deadline) {
			continue
		}
		delete(c.absent, id)
		for client := range a.listedBy {
			c.applyMUC(now, c.muc.Missed(now, string(client), []string{string(id)}))
		}
	}
}

// absentees returns the occupants whom the client of p lists and no node serves.
func (c *Conference) absentees(p *participant) []session.Absentee {
	var all []session.Absentee
	for id, a := range c.absent {
		if a.listedBy[p.endpoint] {
			all = append(all, session.Absentee{Endpoint: id, Deadline: a.deadline})
		}
	}
	if len(c.contact.apart)+len(c.contact.orphans) > 0 {
		for id, r := range c.remotes {
			if since := c.contact.unserved(id, r.node); !since.IsZero() {
				all = append(all, session.Absentee{Endpoint: id, Deadline: since.Add(resumeTimeout)})
			}
		}
	}
	slices.SortFunc(all, func(a, b session.Absentee) int { return cmp.Compare(a.Endpoint, b.Endpoint) })
	return all
}
