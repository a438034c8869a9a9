package muc

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module/outputs"
)

// SetState replaces the room state with the values of all fields after a merge or a write; a missing field is not set.
// It notifies the local occupants of the differences, in this order: kicks and bans, remote occupants who become hidden
// or visible again, roles and affiliations, settings, subject. It returns nothing when nothing has changed.
func (r *Room) SetState(now time.Time, values room.Values) []Effect {
	r.announceState(now, r.state.load(values))
	return r.finish()
}

func (r *Room) announceState(now time.Time, before room.Values) {
	r.state.replicated = true
	hadLocal := r.roster.hasLocal()
	if restored := room.FieldRestored.Get(r.state.values); restored != room.FieldRestored.Get(before) {
		r.roles.await(earlier(restored.At.Clock(), now).Add(restartWait))
	}
	r.occupancy.expelExcluded(now)
	r.occupancy.settle(now)
	r.modules.notifyChanges(before)
	r.chat.announceSubject(before)
	r.chat.pinned.dropSettled(r.state.values)
	r.occupancy.closeIfEmpty(hadLocal)
}

// SetMeeting is [Room.SetState] with the state of another meeting. The room drops its history, its attendance and its
// remote occupants, and removes the local ones whom that meeting would refuse before it tells anybody anything of it.
// Unless the meeting was founded at this node, its owners are awaited.
func (r *Room) SetMeeting(now time.Time, values room.Values, founded bool) []Effect {
	before, wasSequencer, hadLocal := r.state.load(values), r.state.isSequencer, r.roster.hasLocal()
	r.state.isSequencer = false // these departures revoke nothing in the other meeting
	for _, o := range slices.Clone(r.roster.order) {
		if !o.local {
			r.occupancy.drop(now, o, departure{cause: Failed})
		}
	}
	var changed []*occupant
	for _, o := range slices.Clone(r.roster.local) {
		rights := r.logins.rights(o.jid) // the other meeting may be one of another stored room
		hasNewRights := o.applyRights(rights)
		d, out := r.admission.checkAsLatecomer(o)
		if !out {
			d, out = kickFor(r.admission.checkRights(rights))
		}
		if out {
			r.occupancy.drop(now, o, r.occupancy.turnOut(o, d))
		} else if hasNewRights {
			changed = append(changed, o)
		}
	}
	r.state.isSequencer = wasSequencer
	r.entrance.createdHere = founded
	r.sequencer.encoderKickedAt = time.Time{}
	r.forgetMeeting()
	for _, o := range r.roster.order {
		r.attendance.enter(now, o)
	}
	if !founded && !room.FieldIdle.Get(values) {
		r.roles.await(now.Add(failoverWait))
	}
	r.announceState(now, before)
	for _, o := range changed {
		if r.roster.nicks[o.nick] == o {
			r.announceRights(o)
		}
	}
	if hadLocal && !r.roster.hasLocal() { // the other meeting goes on, so the room is not reset
		r.out.emit(Empty{})
	}
	return r.finish()
}

// SetReopened says that everybody had left the meeting of [Room.SetMeeting]. No owner is awaited, and the next client to
// join counts as the room's creator.
func (r *Room) SetReopened() {
	r.entrance.createdHere = true
	r.roles.deadline = time.Time{}
}

// Inheritance returns the fields that a meeting passes on to one that begins while it is interrupted. jid is the
// client who begins that, or "".
func (r *Room) Inheritance(now time.Time, jid string) room.Values {
	return outputs.Inheritance(r.cfg.Modules, now, r.modules.room(), r.roster.hasMedia(), r.logins.rights(jid).User)
}
