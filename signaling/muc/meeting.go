package muc

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// isParticipant reports whether o is somebody whose presence keeps a meeting going, unlike a bot or an encoder.
func (r *Room) isParticipant(o *occupant) bool { return !o.chatOnly && !r.isEncoder(o.jid) }

// IsVacant reports whether the room has no occupants other than encoders and those who only chat.
func (r *Room) IsVacant() bool { return r.roster.first(r.isParticipant) == nil }

// HasMedia reports whether the room has a participant or an encoder.
func (r *Room) HasMedia() bool { return len(r.roster.order) > 0 && !r.hasOnlyChat() }

// IsOpen reports whether those may enter who may not open the room.
func (a *Admission) IsOpen() bool {
	return !a.r.IsVacant() || room.FieldIdle.Get(a.r.state.values) && a.r.roster.first(a.r.isOwner) != nil
}

// IsKnown reports whether the meeting knows a full JID as that of a member, an owner or an encoder.
func (a *Admission) IsKnown(jid string) bool {
	member, _ := a.Standing(jid)
	return member || a.r.isEncoder(jid)
}

// MayOpen reports whether a client's login lets it begin a meeting, and whether it would own that meeting.
func (a *Admission) MayOpen(jid string) (open, own bool) {
	rights := a.r.rights(jid)
	open = Decide(rights, Meeting{}) == nil
	return open, open && (rights.Host || !rights.Follower)
}

// CheckJoin returns the error reply that a join without a ticket would get, or nil. It admits nobody.
func (a *Admission) CheckJoin(now time.Time, from string, join *stanza.Element) []Effect {
	rights := a.r.rights(from)
	return a.r.checkAdmission(now, a.r.newOccupant(from, resource(join.Attr("to")), join.Child(nsMUC, "x"), serialize(sanitize(join)), rights), join, rights)
}

// Inheritance returns the fields that a meeting passes on to one that begins while it is interrupted.
func (r *Room) Inheritance(now time.Time) room.Values {
	return r.cfg.Modules.Inheritance(now, r.forModules(), r.HasMedia())
}

// SetMeeting is [Room.SetState] with the state of another meeting. The room drops its history, its attendance and its
// remote occupants, and removes the local ones whom that meeting would refuse before it tells anybody anything of it.
// Unless the meeting was founded at this node, its owners are awaited.
func (r *Room) SetMeeting(now time.Time, values room.Values, founded bool) []Effect {
	before := r.loadState(values)
	var effects []Effect
	wasSequencer, hadLocal := r.isSequencer, len(r.roster.local) > 0
	r.isSequencer = false // these departures revoke nothing in the other meeting
	for _, o := range slices.Clone(r.roster.order) {
		if !o.local {
			effects = r.drop(effects, now, o, departure{cause: Failed})
		}
	}
	for _, o := range slices.Clone(r.roster.local) {
		if d, out := r.checkAgain(o); out {
			effects = r.drop(effects, now, o, d)
		}
	}
	r.isSequencer, r.createdHere, r.created = wasSequencer, founded, r.cfg.Created
	r.history, r.attendance, r.removals, r.ownership = nil, attendance{}, removals{}, ownership{}
	r.encoderKickedAt = time.Time{}
	clear(r.hidden)
	for _, o := range r.roster.order {
		r.attendance.enter(now, o)
	}
	if !founded && !room.FieldIdle.Get(values) {
		r.ownership.await(now.Add(failoverWait))
	}
	effects = r.announceState(now, effects, before)
	if hadLocal && len(r.roster.local) == 0 {
		effects = append(effects, Empty{})
	}
	return r.finish(effects)
}

// SetReopened says that everybody had left the meeting of [Room.SetMeeting]. No owner is awaited, and the next client to
// join counts as the room's creator.
func (r *Room) SetReopened() { r.createdHere, r.ownership.deadline = true, time.Time{} }

// checkAgain returns the departure of an occupant whom the room state would not admit as a latecomer.
func (r *Room) checkAgain(o *occupant) (departure, bool) {
	if d, out := r.expulsion(o); out {
		return d, true
	}
	if r.isEncoder(o.jid) && o.jid != EncoderJID(r.cfg.Domain, module.StreamKey(r.state.values), o.nick) {
		return departure{cause: Kicked}, true
	}
	a := r.applicant(o)
	a.Ahead, a.HasPlace = 1, true
	if refusal := r.vetoAll(a); refusal != nil {
		return departure{cause: Kicked, reason: kickReason(refusal)}, true
	}
	return departure{}, false
}
