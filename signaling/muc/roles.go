package muc

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// How long a room waits for an owner who has not left, before the sequencer appoints a stand-in.
const (
	failoverWait = 3 * time.Second  // between the first and the last resumption after a crash
	restartWait  = 30 * time.Second // until clients have rejoined after a restart
)

// noFounder is [room.FieldFounder] in a meeting whose owners come from logins or grants.
const noFounder = "none"

// ownership is what a node knows of the room's owners besides the room state.
type ownership struct {
	// presumed is the founder until the sequencer has written one.
	presumed *occupant
	// moderator is the nick of the first connected owner or stand-in, and awaited that of the one whom a resumed session
	// has named.
	moderator, awaited string
	deadline           time.Time // until when no stand-in is appointed
	unwritten          bool      // the roles were last checked while this node could not write
	unannounced        bool
}

func (w *ownership) await(until time.Time) {
	if until.After(w.deadline) {
		w.deadline = until
	}
}

// roles says what each occupant is, and writes the founder and the stand-in.
type roles struct {
	cfg    *Config
	state  *state
	roster *roster
	ownership
}

// privileges are an occupant's role and affiliation, as its muc#user item shows them.
type privileges struct{ role, affiliation string }

func (r *roles) affiliation(o *occupant) string {
	if r.presumed == o || o.host {
		return affOwner
	}
	if a := r.state.affiliationOf(o); a != affMember || !r.state.isAdmin(o) {
		return a
	}
	return affAdmin
}

func (r *roles) isModerator(o *occupant) bool {
	return r.state.appointed(o) || r.affiliation(o) == affOwner
}

func (r *roles) privileges(o *occupant) privileges {
	switch {
	case r.isModerator(o):
		return privileges{roleModerator, r.affiliation(o)}
	case r.state.isVisitor(o):
		return privileges{roleVisitor, r.affiliation(o)}
	}
	return privileges{roleParticipant, r.affiliation(o)}
}

func (r *roles) snapshot(o *occupant) Occupant {
	p := r.privileges(o)
	return Occupant{
		Nick: o.nick, ID: o.id(), JID: o.jid, Role: p.role, Affiliation: p.affiliation,
		Joined: o.joined, Local: o.local, Place: o.place, ChatOnly: o.chatOnly, Presence: o.presence, LoggedIn: o.loggedIn, Tag: o.tag,
	}
}

// isParticipant reports whether o is somebody whose presence keeps a meeting going, unlike a bot, an encoder or a caller.
func (r *roles) isParticipant(o *occupant) bool { return !o.chatOnly && !r.cfg.isGateway(o.jid) }

func (r *roles) isVacant() bool { return r.roster.first(r.isParticipant) == nil }

// isOwner reports whether o owns the room in its own right, unlike a stand-in and those whom that has promoted.
func (r *roles) isOwner(o *occupant) bool {
	return o.host || r.presumed == o || r.state.lastingAffiliationOf(o) == affOwner
}

// isInterim reports whether the authority of o ends when an owner returns.
func (r *roles) isInterim(o *occupant) bool {
	return !r.isOwner(o) && (r.affiliation(o) == affOwner || !r.state.isLastingModerator(o))
}

// standsIn reports whether o moderates only until an owner returns.
func (r *roles) standsIn(o *occupant) bool {
	return r.isModerator(o) && !r.isOwner(o) && !r.state.isLastingModerator(o)
}

func (r *roles) isConnected(o *occupant) bool { return r.cfg.Lost == nil || !r.cfg.Lost(o.nick) }

// mayEnd returns why o may not end the meeting for all, which would remove its owners too.
func (r *roles) mayEnd(o *occupant) *module.Refusal {
	if r.isInterim(o) && (r.roster.first(r.isOwner) != nil || r.cfg.Incomplete != nil && r.cfg.Incomplete()) {
		return refuse("cancel", "not-allowed", "the host may still be in the meeting")
	}
	return nil
}

func (r *roles) mayAssign() bool {
	return r.state.isSequencer && (r.cfg.MayAssign == nil || r.cfg.MayAssign())
}

// next returns when the roles are due to be checked.
func (r *roles) next() time.Time {
	if r.unannounced || r.unwritten && r.mayAssign() {
		return module.Immediately
	}
	return r.deadline
}

// assign writes the founder and the stand-in, if this node is the sequencer.
func (r *roles) assign(now time.Time) {
	if !now.Before(r.deadline) {
		r.deadline = time.Time{}
	}
	before := r.presumed
	r.presumed = nil
	r.presumed = r.presumeFounder()
	r.unannounced = r.unannounced || r.presumed != before
	r.unwritten = !r.mayAssign()
	if !r.unwritten {
		r.writeFounder()
	}
	owner := r.roster.first(func(o *occupant) bool { return r.isOwner(o) && r.isConnected(o) })
	if owner != nil {
		r.deadline = time.Time{}
	}
	switch {
	case r.unwritten, !r.deadline.IsZero():
	case owner != nil:
		r.endInterim()
	default:
		r.writeStandIn()
	}
	r.moderator = ""
	if o := r.roster.first(func(o *occupant) bool { return r.affiliation(o) == affOwner && r.isConnected(o) }); o != nil {
		r.moderator = o.nick
	}
}

// moderatorNick returns the nick of the first connected owner or stand-in, or of the one whom the room waits for. It
// returns "" if there is none.
func (r *roles) moderatorNick() string {
	if r.moderator == "" && !r.deadline.IsZero() {
		return r.awaited
	}
	return r.moderator
}

// presumeFounder returns the founder of a meeting whose state names none, or nil. That is its first participant, unless
// a ticket or a resumed session tells of an earlier one.
func (r *roles) presumeFounder() *occupant {
	if room.FieldFounder.Get(r.state.values) != "" || r.roster.first(r.isOwner) != nil {
		return nil
	}
	restored := room.FieldRestored.Get(r.state.values)
	return r.roster.first(func(o *occupant) bool {
		switch {
		case o.follower:
			return false
		case r.awaited != "":
			return o.nick == r.awaited
		case restored.Meeting != "":
			return o.joined <= restored.Seniority
		}
		return r.deadline.IsZero()
	})
}

func (r *roles) writeFounder() {
	if first := r.roster.first(r.isParticipant); first != nil && room.FieldIdle.Get(r.state.values) {
		r.state.put(room.FieldIdle.Set(false))
		r.state.put(room.FieldBegan.Set(first.joined))
	}
	founder := room.FieldFounder.Get(r.state.values)
	switch o, seated := r.presumed, r.roster.bares[founder]; {
	case o != nil:
		r.presumed = nil
		r.state.put(room.FieldFounder.Set(o.bare))
		r.state.put(room.FieldAffiliation.Of(o.bare).Set(affOwner))
	case founder == "" && r.roster.first(r.isOwner) != nil:
		r.state.put(room.FieldFounder.Set(noFounder))
	case len(seated) > 0 && seated[0].follower: // a login rule has been added since
		r.state.put(room.FieldFounder.Set(noFounder))
		r.state.putAffiliation(founder, affMember)
		r.unannounced = true
	}
}

// writeStandIn lets the most senior connected occupant moderate, unless the stand-in has promoted somebody who can.
func (r *roles) writeStandIn() {
	current := r.settleStandIn()
	connected := func(matches func(*occupant) bool) *occupant {
		return r.roster.first(func(o *occupant) bool { return matches(o) && r.isConnected(o) })
	}
	next := cmp.Or(connected(r.state.isLastingModerator), connected(func(o *occupant) bool { return !o.follower }))
	switch {
	case next == nil && connected(func(o *occupant) bool { return o.bare == current }) != nil: // it may no longer stand in
		r.endInterim()
	case next == nil, next.bare == current && r.affiliation(next) == affOwner:
	case connected(func(o *occupant) bool { return o.bare != current && r.affiliation(o) == affOwner }) == nil:
		r.revert(room.FieldAffiliation.Of(current).Key)
		r.state.put(room.FieldStandIn.Set(next.bare))
		r.state.putGrant(room.FieldAffiliation.Of(next.bare).Set(affOwner), true)
		r.unannounced = true
	}
}

// settleStandIn returns the stand-in. Of several that were appointed concurrently, it leaves the most senior one.
func (r *roles) settleStandIn() string {
	value := room.FieldStandIn.Get(r.state.values)
	if !strings.Contains(value, " ") {
		return value
	}
	all, stays := strings.Fields(value), ""
	if o := r.roster.first(func(o *occupant) bool { return slices.Contains(all, o.bare) }); o != nil {
		stays = o.bare
	}
	for _, bare := range all {
		if bare != stays {
			r.revert(room.FieldAffiliation.Of(bare).Key)
		}
	}
	r.state.put(room.FieldStandIn.Set(stays))
	return stays
}

// endInterim revokes the stand-in's role and its grants.
func (r *roles) endInterim() {
	if room.FieldStandIn.Get(r.state.values) != "" {
		r.state.put(room.FieldStandIn.Set(""))
	}
	for _, key := range slices.Sorted(maps.Keys(r.state.interim)) {
		r.revert(key)
	}
}

// revert ends an interim grant.
func (r *roles) revert(key string) {
	if r.state.interim[key] != "" {
		r.state.put(room.Write{Key: key, Value: r.state.lasting(key)})
		r.unannounced = true
	}
}

// SeniorUser returns the full JID of a moderator who has logged in and is no stand-in: the one with the nick if that is
// one, else the first to have joined. It returns "" if there is none.
func (r *Room) SeniorUser(nick string) string {
	isUser := func(o *occupant) bool {
		return o != nil && o.user != "" && r.roles.isModerator(o) && !r.roles.standsIn(o)
	}
	if o := r.roster.nicks[nick]; isUser(o) {
		return o.jid
	}
	if o := r.roster.first(isUser); o != nil {
		return o.jid
	}
	return ""
}
