package muc

import (
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// departure describes how an occupant leaves.
type departure struct {
	cause     Cause
	id        string          // of the stanza that requested it, if any
	actor     string          // nick of whoever removed the occupant
	reason    string          // from the actor, or the occupant's own status text
	extension *stanza.Element // added to the muc#user element

	shutdown bool // the service is shutting down (status 332)
}

// movedGrace is how long a moving occupant may take to appear at its new node. It equals the lifetime of a session
// whose node has died.
const movedGrace = 60 * time.Second

// remove removes a local occupant and updates the roles.
func (r *Room) remove(now time.Time, o *occupant, d departure) []Effect {
	effects := r.reveal(now, r.drop(nil, now, o, d))
	return r.closeIfEmpty(r.updateOwner(now, effects))
}

// drop removes o from the room and notifies the local occupants.
func (r *Room) drop(effects []Effect, now time.Time, o *occupant, d departure) []Effect {
	if o.local {
		effects = append(effects, Left{Occupant: r.export(o), Cause: d.cause, Actor: d.actor, Reason: d.reason})
	}
	if d.cause == Moved {
		r.markMoved(now, o)
		if h := r.hidden[o.nick]; h != nil && h.joined >= o.joined { // it has already appeared at its new node
			delete(r.hidden, o.nick)
			effects = append(effects, r.updateRemote(now, o, Remote{Nick: h.nick, JID: h.jid, Joined: h.joined, Presence: h.presence})...)
		}
		return effects
	}
	if o.local && (!o.isAway() || d.cause == Kicked || d.cause == Banned) {
		effects = append(effects, r.ownDeparture(o, d))
	}
	r.removeOccupant(now, o)
	effects = r.announceDeparture(effects, now, o, d)
	if r.isSequencer && d.cause != Gone && d.cause != Failed { // the moderators of a dead node may return
		r.releaseRights(o)
	}
	return effects
}

// removeOccupant takes o out of the roster for good.
func (r *Room) removeOccupant(now time.Time, o *occupant) {
	r.roster.remove(o)
	r.removals.noteDeparture(o)
	if len(r.roster.bares[o.bare]) == 0 {
		r.attendance.leave(now, o)
	}
	r.summaries.outdate()
}

// ownDeparture returns the unavailable presence that a local occupant gets of itself.
func (r *Room) ownDeparture(o *occupant, d departure) Deliver {
	v := r.envelope("presence", o.nick)
	v.Type, v.To, v.ID = "unavailable", o.jid, d.id
	codes := append(d.cause.codes(), "110")
	if d.shutdown {
		codes = []string{"332", "110"}
	}
	return deliver(v, r.unavailablePayload(o, d, codes))
}

// announceDeparture broadcasts the unavailable presence of o, and fails the IQs that o has not answered.
func (r *Room) announceDeparture(effects []Effect, now time.Time, o *occupant, d departure) []Effect {
	if o.isAway() {
		return effects
	}
	v := r.envelope("presence", o.nick)
	v.Type = "unavailable"
	effects = r.broadcast(effects, v, r.unavailablePayload(o, departure{cause: d.cause, actor: d.actor, reason: d.reason}, d.cause.codes()), o)
	for _, lost := range r.pending.removeOccupant(now, o.nick) {
		effects = append(effects, r.failRequest(lost)...)
	}
	return effects
}

// Evict removes a local occupant for a reason that another node determined.
func (r *Room) Evict(now time.Time, gone room.Removal) []Effect {
	o := r.roster.nicks[string(gone.Endpoint)]
	if o == nil || !o.local {
		return nil
	}
	return r.finish(r.remove(now, o, departureOf(gone)))
}

// Dismiss removes a local occupant as if the room were destroyed. A venue tells its client where to go instead.
func (r *Room) Dismiss(now time.Time, jid, reason, venue string) []Effect {
	o := r.roster.jids[jid]
	if o == nil || !o.local {
		return nil
	}
	return r.finish(r.remove(now, o, departure{cause: Destroyed, extension: destroyElement(reason, venue)}))
}

func destroyElement(reason, venue string) *stanza.Element {
	destroy := stanza.New(nsUser, "destroy", "jid", venue)
	if reason != "" {
		destroy.With(stanza.New(nsUser, "reason").WithText(reason))
	}
	return destroy
}

func departureOf(gone room.Removal) departure {
	return departure{cause: Cause(gone.Cause), actor: string(gone.Actor), reason: gone.Reason}
}

// markMoved turns o into a remote occupant. Its pending IQs stay, because it answers them from its new node.
func (r *Room) markMoved(now time.Time, o *occupant) {
	r.roster.remove(o)
	o.local, o.toAttr, o.password = false, nil, nil
	o.moveDeadline = now.Add(movedGrace)
	r.roster.add(o)
	r.movers = append(r.movers, o)
}

// leaveStatus returns the status text of an unavailable presence (XEP-0045 7.14), or "" when the text is too long.
func (r *Room) leaveStatus(st *stanza.Element) string {
	text := childText(st, nsClient, "status")
	if len(text) > r.cfg.Limits.Reason {
		return ""
	}
	return strings.Clone(text)
}

// unavailablePayload returns the children of an occupant's unavailable presence.
func (r *Room) unavailablePayload(o *occupant, d departure, codes []string) []byte {
	item := stanza.New(nsUser, "item", "affiliation", r.state.affiliationOf(o), "role", roleNone, "jid", o.jid)
	if d.actor != "" {
		item.With(stanza.New(nsUser, "actor", "nick", d.actor))
	}
	if d.reason != "" && d.cause != ByItself {
		item.With(stanza.New(nsUser, "reason").WithText(d.reason))
	}
	x := stanza.New(nsUser, "x").With(item)
	if d.extension != nil {
		x.With(d.extension)
	}
	inner := withStatus(x, codes...).Bytes()
	if d.reason != "" && d.cause == ByItself {
		inner = stanza.New(nsClient, "status").WithText(d.reason).Append(inner)
	}
	return inner
}

// failRequest tells the requester of a relayed IQ that the responder has left.
func (r *Room) failRequest(lost requestKey) []Effect {
	requester := r.roster.nicks[lost.requester]
	if requester == nil || !requester.local {
		return nil
	}
	request := stanza.New(nsClient, "iq", "type", "get", "id", lost.id, "to", r.cfg.JID+"/"+lost.responder)
	return refuse(requester.jid, request, "wait", "recipient-unavailable", "")
}

// closeIfEmpty emits [Empty] if no local occupant is left, and resets a room without any occupant.
func (r *Room) closeIfEmpty(effects []Effect) []Effect {
	if len(r.roster.local) > 0 {
		return effects
	}
	if len(r.roster.order) == 0 {
		r.reset()
	}
	return append(effects, Empty{})
}
