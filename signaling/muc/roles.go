package muc

import (
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
)

// privileges are an occupant's role and affiliation, as its muc#user item shows them.
type privileges struct{ role, affiliation string }

func (r *Room) affiliation(o *occupant) string {
	if r.ownership.presumed == o || o.host {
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

// ConnectivityChanged updates the roles after the result of [Config].Lost has changed.
func (r *Room) ConnectivityChanged(now time.Time) []Effect { return r.finish(r.updateOwner(now, nil)) }

// updateOwner assigns the roles after a join or departure and announces a change. except lists the occupants who have
// just been told.
func (r *Room) updateOwner(now time.Time, effects []Effect, except ...*occupant) []Effect {
	r.assignRoles(now)
	if !r.ownership.unannounced {
		return effects
	}
	r.ownership.unannounced = false
	for _, o := range r.roster.order {
		effects = r.announceRole(effects, now, o, except...)
	}
	return effects
}

// updateRoles is updateOwner after anybody's role or affiliation may have changed.
func (r *Room) updateRoles(now time.Time, effects []Effect) []Effect {
	r.ownership.unannounced = true
	return r.updateOwner(now, effects)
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
