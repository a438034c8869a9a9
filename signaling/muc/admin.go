package muc

import (
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxJID is the longest JID of RFC 7622 3.1.
const maxJID = 3071

// adminItem is one validated item of a muc#admin request.
type adminItem struct {
	target      *occupant // nil when the item names somebody who is not in the room
	bare        string
	role        string // empty when the item changes the affiliation
	affiliation string
	reason      string
	interim     bool // see [Room.isInterim]
}

// refusal is the stanza error for an item that is not allowed.
type refusal struct{ kind, condition, text string }

// handleAdminSet applies a muc#admin request from o atomically: all of its items or none.
func (r *Room) handleAdminSet(now time.Time, o *occupant, st, q *stanza.Element) []Effect {
	var changes []adminItem
	for _, item := range q.Children {
		if item.Space != nsAdmin || item.Local != "item" {
			continue
		}
		c, refused := r.parseAdminItem(o, item, changes)
		if refused == nil && len(changes) == r.cfg.Limits.Items {
			refused = &refusal{"modify", "policy-violation", "too many items"}
		}
		if refused != nil {
			return refuse(o.jid, st, refused.kind, refused.condition, refused.text)
		}
		changes = append(changes, c)
	}
	if len(changes) == 0 {
		return refuse(o.jid, st, "modify", "bad-request", "no item")
	}
	actor := o.nick
	effects, left := []Effect(nil), false
	for _, c := range changes {
		effects, left = r.applyAdminItem(effects, now, actor, c, left)
	}
	effects = r.updateRoles(now, r.reveal(now, effects))
	effects = append(effects, answer(o.jid, stanza.Result(st))...)
	if left {
		effects = r.closeIfEmpty(effects)
	}
	return effects
}

// parseAdminItem parses an item of a request and checks that o may apply it.
func (r *Room) parseAdminItem(o *occupant, item *stanza.Element, earlier []adminItem) (adminItem, *refusal) {
	c := adminItem{role: item.Attr("role"), affiliation: item.Attr("affiliation"), reason: childText(item, nsAdmin, "reason")}
	nick, jid := item.Attr("nick"), item.Attr("jid")
	if len(jid) > maxJID {
		return c, &refusal{"modify", "jid-malformed", ""}
	}
	if len(c.reason) > r.cfg.Limits.Reason {
		return c, &refusal{"modify", "policy-violation", "reason too long"}
	}
	if bareJID(jid) == r.cfg.JID {
		nick, jid = resource(jid), ""
	}
	switch {
	case r.role(o) != roleModerator:
		return c, &refusal{"auth", "forbidden", "only moderators may"}
	case (c.role == "") == (c.affiliation == ""):
		return c, &refusal{"modify", "bad-request", "a role or an affiliation is needed"}
	case nick == "" && jid == "":
		return c, &refusal{"modify", "bad-request", "a nick or a jid is needed"}
	case r.cfg.Focus != "" && (nick == FocusNick || bareJID(jid) == bareJID(r.cfg.Focus)):
		return c, &refusal{"cancel", "not-allowed", "the focus stays what it is"}
	}
	c.bare = bareJID(jid)
	c.target = r.roster.nicks[nick]
	if c.target == nil {
		c.target = r.findByJID(jid)
	}
	if c.target != nil {
		c.bare = c.target.bare
	} else if c.bare == "" || c.role != "" {
		return c, &refusal{"cancel", "item-not-found", ""}
	}
	if (c.role == roleModerator || c.affiliation == affOwner) && r.isEncoder(c.bare) {
		return c, &refusal{"cancel", "not-allowed", "an encoder cannot moderate"}
	}
	c.interim = r.isInterim(o)
	if c.interim && r.affectsOwner(c) {
		return c, &refusal{"cancel", "not-allowed", "a stand-in cannot demote or remove the host"}
	}
	if c.role != "" {
		return c, r.checkRoleChange(o, c, earlier)
	}
	return c, r.checkAffiliationChange(o, c, earlier)
}

// findByJID returns the first occupant with the full or bare JID.
func (r *Room) findByJID(jid string) *occupant {
	if jid == "" {
		return nil
	}
	if o := r.roster.jids[jid]; o != nil {
		return o
	}
	for _, o := range r.roster.order {
		if o.bare == bareJID(jid) || bareJID(o.jid) == bareJID(jid) {
			return o
		}
	}
	return nil
}

func (r *Room) checkRoleChange(o *occupant, c adminItem, earlier []adminItem) *refusal {
	switch c.role {
	case roleModerator:
		if !r.state.appointed(c.target) && (len(r.state.moderators)+len(earlier) >= r.cfg.Limits.Affiliations || r.stateFull(earlier)) {
			return &refusal{"wait", "resource-constraint", "too many moderators"}
		}
		return nil
	case roleNone, roleParticipant:
		if r.affiliation(c.target) == affOwner && (r.affiliation(o) != affOwner || c.role == roleParticipant) {
			return &refusal{"cancel", "not-allowed", "an owner is a moderator"}
		}
		return nil
	}
	return &refusal{"cancel", "feature-not-implemented", "no such role here"}
}

func (r *Room) checkAffiliationChange(o *occupant, c adminItem, earlier []adminItem) *refusal {
	switch c.affiliation {
	case affOwner, affMember, affNone, affOutcast:
	default:
		return &refusal{"cancel", "feature-not-implemented", "no such affiliation here"}
	}
	_, known := r.state.affiliations[c.bare]
	switch {
	case r.affiliation(o) != affOwner:
		return &refusal{"auth", "forbidden", "only owners may"}
	case !strings.Contains(c.bare, "@"):
		return &refusal{"modify", "jid-malformed", "an affiliation is that of a person"}
	case c.bare == o.bare && c.affiliation == affOutcast:
		return &refusal{"cancel", "conflict", "nobody bans himself"}
	case c.affiliation != affOwner && r.isLastOwner(c.bare):
		return &refusal{"cancel", "conflict", "a room has an owner"}
	case !known && c.affiliation != affNone && (len(r.state.affiliations)+len(earlier) >= r.cfg.Limits.Affiliations || r.stateFull(earlier)):
		return &refusal{"wait", "resource-constraint", "too many affiliations"}
	}
	return nil
}

// stateFull reports whether the room state has no space for one more per-person field after the pending ones.
func (r *Room) stateFull(pending []adminItem) bool {
	size := r.state.size() + maxJID + fieldOverhead
	for _, c := range pending {
		size += len(c.bare) + 2*fieldOverhead
	}
	return size > r.cfg.Limits.State
}

// isLastOwner reports whether every owner in the room has the bare JID.
func (r *Room) isLastOwner(bare string) bool {
	for _, o := range r.roster.order {
		if o.bare != bare && r.affiliation(o) == affOwner {
			return false
		}
	}
	return true
}

// changePrivileges applies one item, whose target an earlier item may have removed. It also returns whether a local
// occupant has left.
func (r *Room) changePrivileges(effects []Effect, now time.Time, actor string, c adminItem, left bool) ([]Effect, bool) {
	expel := func(o *occupant, cause Cause) {
		left = left || o.local
		effects = r.drop(effects, now, o, departure{cause: cause, actor: actor, reason: c.reason})
		if !o.local { // its node does not know yet
			r.hidden[o.nick] = o
		}
	}
	if c.role != "" {
		if r.roster.jids[c.target.jid] != c.target {
			return effects, left
		}
		switch c.role {
		case roleNone:
			r.putKick(now, c.target, actor, c.reason)
			for _, o := range slices.Clone(r.roster.bares[c.target.bare]) {
				if _, out := r.expulsion(o); out { // the target, and any other occupant of its seat
					expel(o, Kicked)
				}
			}
		case roleModerator:
			for _, nick := range c.target.nicks() {
				r.putGrant(room.FieldModerator.Of(nick).Set(true), c.interim)
			}
		case roleParticipant:
			r.demote(c.target)
		}
		return effects, left
	}
	affiliate := func(bare string) {
		if c.affiliation == affOwner {
			r.putGrant(room.FieldAffiliation.Of(bare).Set(affOwner), c.interim)
		} else {
			r.putAffiliation(bare, c.affiliation)
		}
	}
	affiliate(c.bare)
	for _, o := range slices.Clone(r.roster.order) {
		if o.bare != c.bare {
			continue
		}
		affiliate(bareJID(o.jid)) // for releases without seats
		switch c.affiliation {
		case affOwner:
		case affOutcast:
			expel(o, Banned)
		default:
			r.demote(o)
		}
	}
	return effects, left
}

// handleAdminList answers a request for the occupants with a role or the people with an affiliation.
func (r *Room) handleAdminList(o *occupant, st, q *stanza.Element) []Effect {
	item := q.Child(nsAdmin, "item")
	switch {
	case item == nil || (item.Attr("role") == "") == (item.Attr("affiliation") == ""):
		return refuse(o.jid, st, "modify", "bad-request", "a role or an affiliation is needed")
	case r.role(o) != roleModerator:
		return refuse(o.jid, st, "auth", "forbidden", "only moderators may")
	}
	list := stanza.New(nsAdmin, "query")
	role, affiliation := item.Attr("role"), item.Attr("affiliation")
	shown := make(map[string]bool)
	for _, other := range r.roster.order {
		if role == r.role(other) || affiliation == r.affiliation(other) {
			shown[other.bare] = true
			list.With(stanza.New(nsAdmin, "item", "nick", other.nick, "jid", other.jid,
				"role", r.role(other), "affiliation", r.affiliation(other)))
		}
	}
	for _, bare := range r.state.withAffiliation(affiliation) {
		if !shown[bare] {
			list.With(stanza.New(nsAdmin, "item", "jid", bare, "affiliation", affiliation))
		}
	}
	return answer(o.jid, stanza.Result(st, list))
}
