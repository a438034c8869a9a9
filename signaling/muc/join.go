package muc

import (
	"crypto/sha256"
	"crypto/subtle"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// join admits the JID from under the nick, or refuses it.
func (r *Room) join(now time.Time, from, nick string, st, x *stanza.Element, kept []*stanza.Element, payload []byte) []Effect {
	rights := r.rights(from)
	o := r.newOccupant(from, nick, x, payload, rights)
	if refusal := r.checkAdmission(now, o, st, rights); refusal != nil {
		return refusal
	}
	created := len(r.roster.order) == 0
	if o.joined == 0 {
		o.joined = max(r.stamp(now), r.state.kicks[nick].At+1) // the kick must not apply again when the clock is behind
	}
	r.addOccupant(now, o)
	r.assignRoles(now)
	if created {
		r.reopen(now, o, childText(x, nsMUC, "password"))
	}
	o.announced = r.privileges(o)
	var codes []string
	if created && r.createdHere && !r.cfg.QuietCreation {
		codes = append(codes, "201")
	}
	effects := r.welcome(now, now, o, st, x, codes...)
	effects = append(effects, Joined{Occupant: r.export(o), Presence: visiblePresence(st, kept)})
	return r.updateOwner(now, effects, o)
}

func (r *Room) newOccupant(from, nick string, x *stanza.Element, payload []byte, rights Rights) *occupant {
	o := &occupant{jid: strings.Clone(from), nick: strings.Clone(nick), toAttr: toAttribute(from), presence: payload, local: true}
	o.setPassword(childText(x, nsMUC, "password"))
	o.seat, o.check = rights.Seat, checkOf(payload)
	r.applyClaim(o)
	o.applyRights(rights)
	return o
}

// addOccupant adds o to the roster.
func (r *Room) addOccupant(now time.Time, o *occupant) {
	if at := o.joined.Clock(); r.created.IsZero() || at.Before(r.created) && r.cfg.Created.IsZero() {
		r.created = at
	}
	r.roster.add(o)
	r.attendance.enter(now, o)
	r.summaries.outdate()
}

// checkAdmission returns the error reply for a join, or nil when the join is allowed.
func (r *Room) checkAdmission(now time.Time, o *occupant, st *stanza.Element, rights Rights) []Effect {
	from, nick := o.jid, o.nick
	switch {
	case nick == FocusNick || !nickAllowed(from, nick):
		return refuse(from, st, "modify", "not-acceptable", "the nick is the endpoint id")
	case r.cfg.Focus != "" && bareJID(from) == bareJID(r.cfg.Focus):
		return refuse(from, st, "cancel", "not-allowed", "the focus is here already")
	}
	if refusal := r.decideJoin(now, o, st, rights); refusal != nil {
		return refuseWith(from, st, refusal)
	}
	switch {
	case r.roster.nicks[nick] != nil || r.roster.jids[from] != nil || r.isNameTaken(o, o.presence):
		return refuse(from, st, "cancel", "conflict", "")
	case len(r.roster.order) >= r.cfg.Limits.Occupants:
		return refuse(from, st, "wait", "service-unavailable", "the room is full")
	}
	return nil
}

// welcome sends a client that enters the room all that it needs. It may have missed what happened after since.
func (r *Room) welcome(now, since time.Time, o *occupant, st, x *stanza.Element, codes ...string) []Effect {
	g := module.Greeting{Occasion: module.Entered, Now: now, Since: since}
	early := r.greet(nil, o, g, func(m *module.Module) bool { return m.GreetsEarly })
	effects := r.sendJoinBurst(nil, o, st.Attr("id"), early, r.historyFor(now, o, x), codes...)
	return r.greet(effects, o, g, func(m *module.Module) bool { return !m.GreetsEarly })
}

// sendJoinBurst announces o to the others, and sends o the occupants' presence, the history and the subject.
func (r *Room) sendJoinBurst(effects []Effect, o *occupant, id string, early, history []Effect, codes ...string) []Effect {
	effects = slices.Grow(r.announceOthers(effects, o, id), len(r.roster.order)+2)
	if r.cfg.Focus != "" {
		v := r.envelope("presence", FocusNick)
		v.To = o.jid
		effects = append(effects, deliver(v, r.focusPayload()))
	}
	for _, other := range r.roster.order {
		if other == o || other.isAway() {
			continue
		}
		effects = append(effects, withRecipient(o, "presence", r.presenceStanza(other)))
	}
	effects = r.greetWithPresences(effects, o, module.Greeting{Occasion: module.Entered}) // they may name an occupant
	effects = append(append(effects, early...), r.selfPresence(o, id, append(codes, "100")...))
	effects = append(effects, history...)
	return append(effects, r.subjectFor(o))
}

// Readmit checks an occupant of this node against the restriction in a field, which this node did not know of when the
// occupant joined. An occupant whom the field's module refuses is removed (status 307).
func (r *Room) Readmit(now time.Time, nick, key string) []Effect {
	o := r.roster.nicks[nick]
	if o == nil || !o.local {
		return nil
	}
	if r.state.isBanned(o) {
		return r.finish(r.remove(now, o, departure{cause: Banned}))
	}
	if refusal := r.vetoStay(o, key, true); refusal != nil {
		return r.finish(r.remove(now, o, departure{cause: Kicked, reason: kickReason(refusal)}))
	}
	return nil
}

// knowsPassword reports whether o gave the password when it joined. That is unknown, and so false, for an occupant who
// moved in from another node.
func (o *occupant) knowsPassword(password string) bool {
	sum := sha256.Sum256([]byte(password))
	return o.password != nil && subtle.ConstantTimeCompare(sum[:], o.password[:]) == 1
}

// setPassword records the hash of a password that o knows.
func (o *occupant) setPassword(password string) {
	if password != "" {
		sum := sha256.Sum256([]byte(password))
		o.password = &sum
	}
}

func childText(e *stanza.Element, space, local string) string {
	if c := e.Child(space, local); c != nil {
		return c.Text
	}
	return ""
}
