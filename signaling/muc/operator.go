package muc

import "time"

// End destroys the room for the operator, as an owner would. Only the sequencer may call it, with a reason within
// [Limits].Reason.
func (r *Room) End(now time.Time, reason string) []Effect { return r.finish(r.end(now, reason)) }

func (r *Room) end(now time.Time, reason string) []Effect {
	at := r.stamp(now)
	for _, o := range r.roster.order {
		at = max(at, o.joined)
	}
	return append([]Effect{Destroy{At: at, Reason: reason}}, r.applyDestroy(now, at, reason)...)
}

// Kick removes a local or remote occupant for the operator, as a moderator would, but names no actor and spares no
// owner. Only the sequencer may call it, with a reason within [Limits].Reason. An unknown nick is ignored.
func (r *Room) Kick(now time.Time, nick, reason string) []Effect {
	o := r.roster.nicks[nick]
	if o == nil {
		return nil
	}
	effects, left := r.applyAdminItem(nil, now, "", adminItem{target: o, role: roleNone, reason: reason}, false)
	effects = r.updateRoles(now, r.reveal(now, effects))
	if left {
		effects = r.closeIfEmpty(effects)
	}
	return r.finish(effects)
}
