package muc

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// movedGrace is how long a moving occupant may take to appear at its new node. It equals the lifetime of a session
// whose node has died.
const movedGrace = 60 * time.Second

// occupancy adds occupants to the roster and removes them, with all that follows from it. remote.go has its methods
// for the occupants of other nodes.
type occupancy struct {
	cfg        *Config
	state      *state
	roster     *roster
	out        *outbox
	roles      *roles
	attendance *attendance
	relay      *relay
	announcer  *announcer
	acts       *acts

	deserted bool // the last occupant has left from this node, so the room is reset when the call ends
}

// departure describes how an occupant leaves.
type departure struct {
	cause     Cause
	id        string          // of the stanza that requested it, if any
	actor     string          // nick of whoever removed the occupant
	reason    string          // from the actor, or the occupant's own status text
	code      errcode.Code    // of the reason, where that is the node's
	extension *stanza.Element // added to the muc#user element of its own presence
	shutdown  bool            // the service is shutting down (status 332)
}

func departureOf(gone room.Removal) departure {
	return departure{cause: gone.Cause, actor: string(gone.Actor), reason: gone.Reason}
}

func destruction(reason, venue string) departure {
	destroy := stanza.New(nsUser, "destroy", "jid", venue)
	if reason != "" {
		destroy.With(stanza.New(nsUser, "reason").WithText(reason))
	}
	return departure{cause: Destroyed, extension: destroy, code: codeOf(reason)}
}

// add puts o into the roster and assigns the roles. It announces nothing.
func (oc *occupancy) add(now time.Time, o *occupant) {
	if at := o.joined.Clock(); oc.roster.created.IsZero() || at.Before(oc.roster.created) && oc.cfg.Created.IsZero() {
		oc.roster.created = at
	}
	oc.roster.add(o)
	oc.roster.version++
	oc.attendance.enter(now, o)
	oc.state.enrollSeat(o)
	oc.roles.assign(now)
}

// setPresence replaces the presence of o, and follows a change of its name or its hand.
func (oc *occupancy) setPresence(o *occupant, presence []byte) {
	renamed := !bytes.Equal(nickname(o.presence), nickname(presence))
	if hasRaisedHand(o.presence) != hasRaisedHand(presence) {
		oc.roster.version++
	}
	o.presence = presence
	o.check = checkOf(presence)
	if renamed {
		oc.attendance.rename(o)
		oc.roster.version++
	}
}

// remove drops o, and lets others take its nick and its role.
func (oc *occupancy) remove(now time.Time, o *occupant, d departure) {
	wasLocal := o.local
	oc.drop(now, o, d)
	oc.reveal(now)
	oc.announcer.updateOwner(now)
	oc.closeIfEmpty(wasLocal)
}

// turnOut reports that this node removes a local occupant whom the rules no longer admit.
func (oc *occupancy) turnOut(o *occupant, d departure) departure {
	oc.acts.emit(Act{Deed: Kick, Detail: d.reason}, nil, o)
	return d
}

// drop takes o out of the room and notifies the local occupants.
func (oc *occupancy) drop(now time.Time, o *occupant, d departure) {
	if o.local {
		oc.out.emit(Left{Occupant: oc.roles.snapshot(o), Cause: d.cause, Actor: d.actor, Reason: d.reason})
	}
	if d.cause == Moved {
		oc.roster.markMoved(o, now.Add(movedGrace))
		if h := oc.roster.hidden[o.nick]; h != nil && h.joined >= o.joined { // it has already appeared at its new node
			delete(oc.roster.hidden, o.nick)
			oc.update(now, o, Remote{Nick: h.nick, JID: h.jid, Joined: h.joined, Presence: h.presence})
		}
		return
	}
	if o.local && (!o.isAway() || d.cause == Kicked || d.cause == Banned) {
		oc.announcer.sendOwnDeparture(o, d)
	}
	oc.forget(now, o)
	oc.announceDeparture(now, o, d)
	if oc.state.isSequencer && d.cause != Gone && d.cause != Failed { // the moderators of a dead node may return
		oc.state.releaseRights(o, d.cause)
	}
}

// forget takes o out of the roster for good.
func (oc *occupancy) forget(now time.Time, o *occupant) {
	oc.roster.remove(o)
	oc.roster.noteDeparture(o)
	oc.roster.version++
	if len(oc.roster.bares[o.bare]) == 0 {
		oc.attendance.leave(now, o)
	}
}

// announceDeparture broadcasts the unavailable presence of o, and fails the IQs that o has not answered.
func (oc *occupancy) announceDeparture(now time.Time, o *occupant, d departure) {
	if !o.isAway() {
		oc.announcer.announceDeparture(o, d)
		oc.relay.failRequestsTo(now, o)
		oc.relay.failMessagesTo(o, d.cause)
	}
}

// expel drops an occupant whom the room state excludes. A remote one stays hidden, since its node may not know yet.
func (oc *occupancy) expel(now time.Time, o *occupant, d departure) {
	oc.drop(now, o, d)
	if !o.local {
		oc.roster.hidden[o.nick] = o
	}
}

// expelExcluded expels every occupant whom the room state bans or kicks.
func (oc *occupancy) expelExcluded(now time.Time) {
	for _, o := range slices.Clone(oc.roster.order) {
		if d, out := oc.state.expulsion(o); out {
			oc.expel(now, o, d)
		}
	}
}

// settle shows the occupants and announces the roles that the room state has now.
func (oc *occupancy) settle(now time.Time) {
	oc.reveal(now)
	oc.announcer.updateRoles(now)
}

// destroy removes every occupant who joined up to the time. Each of them receives only its own unavailable presence
// (XEP-0045 10.9); later joiners receive all of them.
func (oc *occupancy) destroy(now time.Time, at room.Time, reason string) {
	hadLocal, d := oc.roster.hasLocal(), destruction(reason, "")
	maps.DeleteFunc(oc.roster.hidden, func(_ string, o *occupant) bool { return o.joined <= at })
	gone := slices.DeleteFunc(slices.Clone(oc.roster.order), func(o *occupant) bool { return o.joined > at })
	if slices.ContainsFunc(gone, (*occupant).isLocal) {
		oc.announcer.modules.sendFinalAttendance(now)
	}
	for _, o := range gone {
		if o.local {
			oc.out.emit(Left{Occupant: oc.roles.snapshot(o), Cause: Destroyed, Reason: reason})
			oc.announcer.sendOwnDeparture(o, d)
		}
		oc.forget(now, o)
	}
	for _, o := range gone {
		oc.announceDeparture(now, o, d)
	}
	oc.settle(now)
	oc.closeIfEmpty(hadLocal)
}

// closeIfEmpty emits [Empty] if the room had a local occupant and has none now.
func (oc *occupancy) closeIfEmpty(hadLocal bool) {
	if hadLocal && !oc.roster.hasLocal() {
		oc.deserted = len(oc.roster.order) == 0
		oc.out.emit(Empty{})
	}
}

// Remove removes a local occupant. With the cause [Moved] no client is notified, and the occupant stays as a remote
// one; see [Room.Admit]. An unknown JID is ignored.
func (r *Room) Remove(now time.Time, jid string, cause Cause) []Effect {
	return r.removeLocal(now, r.roster.jids[jid], departure{cause: cause})
}

// Interrupt removes a local occupant and tells it that the service is restarting (status 332). The other occupants see
// the cause [Gone].
func (r *Room) Interrupt(now time.Time, jid string) []Effect {
	return r.removeLocal(now, r.roster.jids[jid], departure{cause: Gone, shutdown: true})
}

// Evict removes a local occupant for a reason that another node determined.
func (r *Room) Evict(now time.Time, gone room.Removal) []Effect {
	return r.removeLocal(now, r.roster.nicks[string(gone.Endpoint)], departureOf(gone))
}

// Dismiss removes a local occupant as if the room were destroyed. A venue tells its client where to go instead.
func (r *Room) Dismiss(now time.Time, jid, reason, venue string) []Effect {
	return r.removeLocal(now, r.roster.jids[jid], destruction(reason, venue))
}

// Readmit checks an occupant of this node against the restriction in a field, which this node did not know of when the
// occupant joined. An occupant whom the field's module refuses is removed (status 307).
func (r *Room) Readmit(now time.Time, nick, key string) []Effect {
	if o := r.roster.nicks[nick]; o.isLocal() {
		if d, out := r.admission.checkField(o, key); out {
			return r.removeLocal(now, o, r.occupancy.turnOut(o, d))
		}
	}
	return nil
}

func (r *Room) removeLocal(now time.Time, o *occupant, d departure) []Effect {
	if !o.isLocal() {
		return nil
	}
	r.occupancy.remove(now, o, d)
	return r.finish()
}

// Destroyed applies the destruction of the room by an owner at another node. It removes every local and remote occupant
// who joined up to the time.
func (r *Room) Destroyed(now time.Time, at room.Time, reason string) []Effect {
	r.occupancy.destroy(now, at, reason)
	return r.finish()
}
