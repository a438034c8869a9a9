package muc

import (
	"bytes"
	"cmp"
	"hash/crc32"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Export returns what another node needs to continue the occupancy of the full JID. It changes nothing; the caller
// follows it with [Room.Remove] and the cause [Moved].
func (r *Room) Export(jid string) (session.Occupancy, bool) {
	o := r.roster.jids[jid]
	if o == nil || !o.local {
		return session.Occupancy{}, false
	}
	return session.Occupancy{
		Nick: o.nick, Role: r.role(o), Affiliation: r.affiliation(o),
		Presence: bytes.Clone(o.presence), Joined: o.joined.Clock(), JoinedCounter: o.joined.Counter(),
		Moderator: room.EndpointID(r.Moderator()), Meeting: room.FieldMeeting.Get(r.state.values),
	}, true
}

// Admit takes over an occupancy that another node exported. Clients that already see the occupant are not notified.
// Those that do not, because it never appeared here or was reported gone, see it join. The occupant was admitted
// before, so Admit checks only the nick and that the room state has not ended the occupancy. An occupant who already
// has the nick or the JID is replaced. Admit returns [Joined] for an occupant who is new at this node, [Updated] for
// one that is replaced, and nothing when it refuses.
//
// The opposite direction is [Room.Remove] with [Moved], which makes the occupant a remote one. It is gone if
// [Room.Appear] has not confirmed the move within a minute.
func (r *Room) Admit(now time.Time, jid string, c session.Occupancy) []Effect {
	if !nickAllowed(jid, c.Nick) {
		return nil
	}
	st := r.parsePresence(jid, c.Nick, c.Presence)
	kept := sanitize(st)
	o := &occupant{
		nick: strings.Clone(c.Nick), jid: strings.Clone(jid), toAttr: toAttribute(jid), joined: room.At(c.Joined) + room.Time(c.JoinedCounter),
		presence: serialize(kept), local: true, announced: privileges{cmp.Or(c.Role, roleParticipant), cmp.Or(c.Affiliation, affNone)},
	}
	o.seat = seatOf(st)
	if placeOf(st) != "" { // a breakout room that serves it here says so
		o.place, o.transitSince, o.presence = module.InTransit, now, awayPresence(module.InTransit, o.presence)
	}
	o.bare, o.check = o.person(), checkOf(o.presence)
	o.applyRights(r.rights(o.jid))
	known := r.roster.nicks[o.nick]
	if known != nil && known.joined.Clock().Equal(o.joined.Clock()) { // older nodes export no counter
		o.joined = known.joined
		if o.announced != known.announced { // the occupant and the local clients saw different roles
			o.announced = privileges{}
		}
	}
	if known == nil && len(r.roster.local) > 0 {
		o.announced = privileges{}
	}
	if _, out := r.expulsion(o); out {
		return nil
	}
	for _, old := range []*occupant{known, r.roster.jids[jid]} {
		if old != nil && r.roster.nicks[old.nick] == old {
			r.roster.remove(old)
			if old.nick != o.nick {
				r.pending.removeOccupant(now, old.nick)
			}
		}
	}
	if !r.replicated && r.isSequencer { // the occupancy is the only source of its rights
		switch {
		case c.Affiliation == affMember && r.state.affiliation(o.bare) == affNone:
			r.putAffiliation(o.bare, affMember)
		case c.Affiliation != affOwner && c.Role == roleModerator:
			r.appoint(o.nick, true)
		}
	}
	if len(r.roster.local) == 0 && c.Moderator != "" && r.roster.nicks[string(c.Moderator)] == nil {
		r.ownership.awaited = strings.Clone(string(c.Moderator))
		r.ownership.await(now.Add(failoverWait))
	}
	delete(r.hidden, o.nick)
	r.addOccupant(now, o)
	r.assignRoles(now)
	r.ownership.unannounced = true
	if known != nil && known.local {
		return r.finish([]Effect{Updated{Occupant: r.export(o), Presence: visiblePresence(st, kept)}})
	}
	return r.finish([]Effect{Joined{Occupant: r.export(o), Presence: visiblePresence(st, kept)}})
}

// VisibleNicks returns the nicks that local occupants see, without the focus.
func (r *Room) VisibleNicks() []string {
	all := make([]string, 0, len(r.roster.order))
	for _, o := range r.roster.order {
		if !o.isAway() {
			all = append(all, o.nick)
		}
	}
	return all
}

// ModeratorSum returns a checksum of the nicks that local occupants see as moderators.
func (r *Room) ModeratorSum() (sum uint32) {
	for _, o := range r.roster.order {
		if r.role(o) == roleModerator && !o.isAway() {
			sum += crc32.ChecksumIEEE([]byte(o.nick))
		}
	}
	return sum
}

// CatchUp sends a local occupant who moved in from another node the presence of the occupants that pick selects, and
// the subject.
func (r *Room) CatchUp(_ time.Time, nick string, pick func(nick string) bool) []Effect {
	to := r.visible(nick)
	if to == nil || !to.local {
		return nil
	}
	var effects []Effect
	for _, o := range r.roster.order {
		if o.isAway() || !pick(o.nick) {
			continue
		}
		if o == to {
			effects = append(effects, r.selfPresence(o, ""))
			continue
		}
		v := r.envelope("presence", o.nick)
		v.To = to.jid
		effects = append(effects, deliver(v, append(r.mucUserElement(o).Bytes(), o.presence...)))
	}
	return append(effects, r.subjectFor(to))
}

// AnnounceDepartures sends a local occupant unavailable presence for each nick that it saw at its previous node and
// that has left since.
func (r *Room) AnnounceDepartures(_ time.Time, nick string, seen []string) []Effect {
	to := r.visible(nick)
	if to == nil || !to.local {
		return nil
	}
	var effects []Effect
	for _, n := range seen {
		if r.visible(n) != nil || n == nick {
			continue
		}
		v := r.envelope("presence", n)
		v.Type, v.To = "unavailable", to.jid
		x := stanza.New(nsUser, "x").With(stanza.New(nsUser, "item", "affiliation", affNone, "role", roleNone))
		effects = append(effects, deliver(v, x.Bytes()))
	}
	return effects
}

// ReplayGroupchat delivers to one local occupant a groupchat message that it missed while it moved here. The sender may
// have left since.
func (r *Room) ReplayGroupchat(_ time.Time, nick string, u room.Utterance) []Effect {
	to := r.visible(nick)
	if to == nil || !to.local || string(u.From) == nick || max(len(u.ID), len(u.Lang)) > r.cfg.Limits.ID {
		return nil
	}
	kept := r.parseRemoteMessage(r.envelope("message", string(u.From)), u.Inner)
	amendments := parseAmendments(kept)
	if len(kept) == 0 || r.checkModeration(r.roster.nicks[string(u.From)], amendments) != nil {
		return nil
	}
	u.Inner = serialize(kept)
	v, inner := r.groupchatStanza(u, amendments)
	v.To = to.jid
	return []Effect{deliver(v, inner)}
}

// parsePresence rebuilds the presence stanza of an occupancy from its serialized children. The stanza has no children
// when they cannot be parsed.
func (r *Room) parsePresence(jid, nick string, presence []byte) *stanza.Element {
	v := stanza.Envelope{Name: "presence", From: jid, To: r.cfg.JID + "/" + nick}
	maxBytes := r.cfg.Limits.Presence + maxSeatBytes + maxAwayBytes
	if r.cfg.Rights != nil {
		maxBytes += maxCredentialsBytes
	}
	if len(presence) <= maxBytes {
		if st, err := stanza.Parse(v.Append(nil, presence), relayedLimits); err == nil {
			return st
		}
	}
	return stanza.New(nsClient, "presence", "from", v.From, "to", v.To)
}
