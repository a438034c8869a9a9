package muc

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module/captions"
	"github.com/atoll-mesh/atoll/signaling/module/interpretation"
)

// Seat names somebody in the room state, present or not, as a [module.Role] does. They need not hold tickets.
type Seat struct {
	ID     string `json:"id"`
	Person string `json:"person"`
}

// absent returns an occupant for writing the seat's fields. It is in no roster.
func (s Seat) absent() *occupant { return &occupant{nick: s.ID, jid: s.Person, bare: s.Person} }

// HasGrant reports whether the room state lets a seat moderate.
func (r *Room) HasGrant(s Seat) bool {
	return r.state.affiliation(s.Person) == affOwner || r.state.moderators[s.ID] || r.state.moderators[s.Person]
}

// DemoteSeat ends a seat's roles, also as an interpreter or a typist. Only the sequencer may call it.
func (r *Room) DemoteSeat(now time.Time, s Seat) []Effect {
	r.revokeGrants(now, s)
	r.occupancy.settle(now)
	return r.finish()
}

// KickSeat is [Room.DemoteSeat] that also ends the seat's occupancies, membership and tickets.
func (r *Room) KickSeat(now time.Time, s Seat) []Effect {
	hadLocal := r.roster.hasLocal()
	r.sequencer.kick(now, s.absent(), "", "")
	r.occupancy.expelExcluded(now)
	r.revokeGrants(now, s)
	r.occupancy.settle(now)
	r.occupancy.closeIfEmpty(hadLocal)
	return r.finish()
}

func (r *Room) revokeGrants(now time.Time, s Seat) {
	for _, o := range append(slices.Clone(r.roster.bares[s.Person]), s.absent()) {
		own := bareJID(o.jid)
		r.state.demote(o)
		r.state.appoint(own, false)
		if r.state.affiliation(own) == affOwner {
			r.state.putAffiliation(own, affMember)
		}
	}
	r.sequencer.commit(now, interpretation.Unassign(r.state.values, s.ID))
	r.sequencer.commit(now, captions.DismissTypist(r.state.values, s.ID))
}
