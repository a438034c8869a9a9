package muc

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// privileges are an occupant's role and affiliation, as its muc#user item shows them.
type privileges struct{ role, affiliation string }

func (r *Room) affiliation(o *occupant) string {
	if r.autoOwner == o.nick || o.host {
		return affOwner
	}
	return r.state.affiliationOf(o)
}

func (r *Room) role(o *occupant) string {
	if r.state.appointed(o) || r.affiliation(o) == affOwner {
		return roleModerator
	}
	return roleParticipant
}

func (r *Room) privileges(o *occupant) privileges { return privileges{r.role(o), r.affiliation(o)} }

// chooseAutoOwner chooses the automatic owner; there is none while an explicit owner is present. The candidates are the
// earliest occupant, the moderators and the current automatic owner. A disconnected occupant is skipped unless all are
// disconnected, but it keeps the rights that it was granted.
func (r *Room) chooseAutoOwner(now time.Time) {
	r.candidates = r.candidates[:0]
	for bare, a := range r.state.affiliations {
		if a == affOwner && len(r.roster.bares[bare]) > 0 {
			r.addCandidate(r.roster.bares[bare][0])
		}
	}
	for nick := range r.state.moderators {
		r.addCandidate(r.roster.nicks[nick])
	}
	r.addCandidate(r.firstEligible())
	if o := r.roster.nicks[r.autoOwner]; o != nil && !r.isDisconnected(o) && !o.follower {
		r.addCandidate(o)
	}
	r.addReturningCandidates()
	r.filterReservedCandidates(now)
	if r.isVacant(now) {
		r.candidates = r.candidates[:0]
	}
	next := string(r.moderator.Choose(now, r.candidates))
	if next != r.autoOwner {
		r.autoOwnerChanges = append(r.autoOwnerChanges, r.autoOwner, next)
		r.autoOwner = next
	}
}

// firstEligible returns the earliest occupant who can become the automatic owner, or nil. A host by login takes
// precedence over all others.
func (r *Room) firstEligible() *occupant {
	var first *occupant
	for _, o := range r.roster.order {
		switch {
		case o.host:
			return o
		case o.follower:
		case first == nil, r.isDisconnected(first) && !r.isDisconnected(o):
			first = o
		}
		if r.cfg.Rights == nil && first != nil && !r.isDisconnected(first) {
			break
		}
	}
	return first
}

// addCandidate adds o to the candidates for automatic owner, unless o is nil or already among them.
func (r *Room) addCandidate(o *occupant) {
	if o == nil || slices.ContainsFunc(r.candidates, func(c room.Candidate) bool { return string(c.Endpoint) == o.nick }) {
		return
	}
	r.candidates = append(r.candidates, room.Candidate{
		Endpoint: room.EndpointID(o.nick), Joined: o.joined,
		Appointed: r.state.appointed(o), Owner: o.host || r.state.affiliationOf(o) == affOwner,
	})
}

func (r *Room) isDisconnected(o *occupant) bool { return r.cfg.Lost != nil && r.cfg.Lost(o.nick) }

// ElectOwner chooses the automatic owner again after the result of [Config].Lost has changed.
func (r *Room) ElectOwner(now time.Time) []Effect { return r.finish(r.updateAutoOwner(now, nil)) }

// updateAutoOwner chooses the automatic owner after a join or departure and announces a change. except lists the
// occupants who have just been told.
func (r *Room) updateAutoOwner(now time.Time, effects []Effect, except ...*occupant) []Effect {
	if !r.rolesDirtySince.IsZero() {
		return r.updateRoles(now, effects, except...)
	}
	r.chooseAutoOwner(now)
	for _, nick := range r.autoOwnerChanges {
		if o := r.roster.nicks[nick]; o != nil {
			effects = r.announceRole(effects, now, o, except...)
		}
	}
	r.autoOwnerChanges = r.autoOwnerChanges[:0]
	return effects
}

// updateRoles is updateAutoOwner for every occupant's role and affiliation, after the room state changed or an occupant
// moved here.
func (r *Room) updateRoles(now time.Time, effects []Effect, except ...*occupant) []Effect {
	r.chooseAutoOwner(now)
	r.autoOwnerChanges, r.rolesDirtySince = r.autoOwnerChanges[:0], time.Time{}
	for _, o := range r.roster.order {
		effects = r.announceRole(effects, now, o, except...)
	}
	return effects
}

// announceRole announces the role and affiliation of o if they differ from the last announcement.
func (r *Room) announceRole(effects []Effect, now time.Time, o *occupant, except ...*occupant) []Effect {
	s := r.privileges(o)
	if s == o.announced {
		return effects
	}
	promoted := s.role == roleModerator && o.announced.role != roleModerator
	o.announced = s
	r.summaries.outdate()
	effects = r.announce(effects, o, "", except...)
	if promoted && o.local {
		effects = r.greet(effects, o, module.Greeting{Occasion: module.Promoted, Now: now, Since: now}, nil)
	}
	return r.sendersChanged(append(effects, RoleChanged{Occupant: r.export(o)}))
}

// persistAutoOwner makes the automatic owner an explicit one. The room's first grant calls it, because that grant would
// otherwise displace the automatic owner.
func (r *Room) persistAutoOwner() {
	if o := r.roster.nicks[r.autoOwner]; o != nil {
		r.putAffiliation(o.bare, affOwner)
		r.putAffiliation(bareJID(o.jid), affOwner)
	}
}

// Tick runs the timers that are due.
func (r *Room) Tick(now time.Time) []Effect {
	next := r.Next()
	if next.IsZero() || now.Before(next) {
		return nil
	}
	var effects []Effect
	for _, o := range r.pendingMoves() {
		if !now.Before(o.moveDeadline) {
			effects = r.drop(effects, now, o, departure{cause: Gone})
		}
	}
	effects = r.replaceStreamKey(effects, now)
	effects = r.tickModules(r.updateAutoOwner(now, r.reveal(now, effects)), now)
	return r.finish(r.sendSummaries(effects, now))
}

// Next returns when [Room.Tick] is due, or the zero time for never.
func (r *Room) Next() time.Time {
	next := earlier(earlier(r.moderator.Next(), r.vacancy.until), r.nextModuleDeadline())
	next = earlier(next, r.encoderKickedAt)
	for _, o := range r.pendingMoves() {
		next = earlier(next, o.moveDeadline)
	}
	return earlier(earlier(next, r.ownerReservedUntil), earlier(r.rolesDirtySince, r.nextSummary()))
}

func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// pendingMoves returns the occupants who moved to another node and have not appeared there yet.
func (r *Room) pendingMoves() []*occupant {
	kept := r.movers[:0]
	for _, o := range r.movers {
		if r.roster.nicks[o.nick] == o && !o.moveDeadline.IsZero() {
			kept = append(kept, o)
		}
	}
	clear(r.movers[len(kept):])
	r.movers = kept
	return kept
}
