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
)

// maxResumeGap is how far back a client whose session came from another node may have missed events.
const maxResumeGap = 10 * time.Second

// handover exports the occupancies that move to another node, and imports those that move here.
type handover struct {
	cfg       *Config
	state     *state
	roster    *roster
	out       *outbox
	roles     *roles
	logins    *logins
	relay     *relay
	occupancy *occupancy
}

func (h *handover) export(o *occupant) session.Occupancy {
	p := h.roles.privileges(o)
	return session.Occupancy{
		Nick: o.nick, Role: p.role, Affiliation: p.affiliation,
		Presence: bytes.Clone(o.presence), Joined: o.joined.Clock(), JoinedCounter: o.joined.Counter(),
		Moderator: room.EndpointID(h.roles.moderatorNick()), Meeting: room.FieldMeeting.Get(h.state.values),
	}
}

// adopt reports whether it accepted the occupancy.
func (h *handover) adopt(now time.Time, jid string, c session.Occupancy) bool {
	if !nickAllowed(jid, c.Nick) || !isFullJID(jid) {
		return false
	}
	st := parsePresence(h.cfg, jid, c.Nick, c.Presence)
	kept := sanitize(st)
	o := &occupant{
		nick: strings.Clone(c.Nick), jid: strings.Clone(jid), toAttr: toAttribute(jid), joined: room.At(c.Joined) + room.Time(c.JoinedCounter),
		presence: serialize(kept), local: true, announced: privileges{cmp.Or(c.Role, roleParticipant), cmp.Or(c.Affiliation, affNone)},
	}
	o.seat = seatOf(st)
	if placeOf(st) != "" { // a breakout room that serves it here says so
		o.place = module.InTransit
		o.transitSince = now
		o.presence = awayPresence(module.InTransit, o.presence)
	}
	o.bare = o.person()
	o.check = checkOf(o.presence)
	o.applyRights(h.logins.rights(o.jid))
	known := h.roster.nicks[o.nick]
	if known != nil && known.joined.Clock().Equal(o.joined.Clock()) { // the same occupancy
		o.joined = known.joined
		if o.announced != known.announced { // the occupant and the local clients saw different roles
			o.announced = privileges{}
		}
	}
	if known == nil && h.roster.hasLocal() {
		o.announced = privileges{}
	}
	if _, out := h.state.expulsion(o); out {
		return false
	}
	for _, old := range []*occupant{known, h.roster.jids[jid]} {
		if old != nil && h.roster.nicks[old.nick] == old {
			h.roster.remove(old)
			if old.nick != o.nick {
				h.relay.pending.removeOccupant(now, old.nick)
			}
		}
	}
	if !h.state.replicated && h.state.isSequencer { // the occupancy is the only source of its rights
		switch {
		case c.Affiliation == affMember && h.state.affiliation(o.bare) == affNone:
			h.state.putAffiliation(o.bare, affMember)
		case c.Affiliation != affOwner && c.Role == roleModerator:
			h.state.appoint(o.nick, true)
		}
	}
	if !h.roster.hasLocal() && c.Moderator != "" && h.roster.nicks[string(c.Moderator)] == nil {
		h.roles.awaited = strings.Clone(string(c.Moderator))
		h.roles.await(now.Add(failoverWait))
	}
	delete(h.roster.hidden, o.nick)
	h.occupancy.add(now, o)
	h.roles.unannounced = true
	if known.isLocal() {
		h.out.emit(Updated{Occupant: h.roles.snapshot(o), Presence: visiblePresence(st, kept)})
	} else {
		h.out.emit(Joined{Occupant: h.roles.snapshot(o), Presence: visiblePresence(st, kept)})
	}
	return true
}

// Export returns what another node needs to continue the occupancy of the full JID. It changes nothing; the caller
// follows it with [Room.Remove] and the cause [Moved].
func (r *Room) Export(jid string) (session.Occupancy, bool) {
	if o := r.roster.jids[jid]; o.isLocal() {
		return r.handover.export(o), true
	}
	return session.Occupancy{}, false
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
	if !r.handover.adopt(now, jid, c) {
		return nil
	}
	return r.finish()
}

// ModeratorSum returns a checksum of the nicks that local occupants see as moderators.
func (r *Room) ModeratorSum() (sum uint32) {
	for _, o := range r.roster.order {
		if r.roles.isModerator(o) && !o.isAway() {
			sum += crc32.ChecksumIEEE([]byte(o.nick))
		}
	}
	return sum
}

// CatchUp sends a local occupant who moved in from another node the presence of the occupants that pick selects, and
// the subject.
func (r *Room) CatchUp(_ time.Time, nick string, pick func(nick string) bool) []Effect {
	if to := r.roster.visible(nick); to.isLocal() {
		r.announcer.repeat(to, pick)
		r.chat.sendSubject(to)
	}
	return r.out.take()
}

// AnnounceDepartures sends a local occupant unavailable presence for each nick that it saw at its previous node and
// that has left since.
func (r *Room) AnnounceDepartures(_ time.Time, nick string, seen []string) []Effect {
	if to := r.roster.visible(nick); to.isLocal() {
		r.announcer.repeatDepartures(to, seen)
	}
	return r.out.take()
}

// ReplayGroupchat delivers to one local occupant a groupchat message that it missed while it moved here. The sender may
// have left since.
func (r *Room) ReplayGroupchat(_ time.Time, nick string, u room.Utterance) []Effect {
	if to := r.roster.visible(nick); to.isLocal() && string(u.From) != nick && max(len(u.ID), len(u.Lang)) <= r.cfg.Limits.ID {
		r.chat.repeat(to, u)
	}
	return r.out.take()
}

// Greet sends a local occupant who moved in from another node what the modules may have told it in the meantime.
func (r *Room) Greet(now time.Time, nick string) []Effect {
	if o := r.roster.nicks[nick]; o.isLocal() {
		g := module.Greeting{Occasion: module.Resumed, Now: now, Since: now.Add(-maxResumeGap)}
		r.modules.greetWithPresences(o, g)
		r.modules.greet(o, g, nil)
	}
	return r.out.take()
}
