package muc

import (
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxJID is the longest JID of RFC 7622 3.1.
const maxJID = 3071

// admin checks and applies what moderators and owners ask of the room: muc#admin here, muc#owner in owner.go, and
// invitations in invitation.go.
type admin struct {
	cfg       *Config
	state     *state
	roster    *roster
	out       *outbox
	roles     *roles
	modules   *modules
	occupancy *occupancy
	sequencer *sequencer

	invited map[string]time.Time // when this node admitted the guests who may still be on their way in
}

// adminItem is one validated item of a muc#admin request.
type adminItem struct {
	target      *occupant // nil when the item names somebody who is not in the room
	bare        string
	role        string // empty when the item changes the affiliation
	affiliation string
	reason      string
	interim     bool // see [roles.isInterim]
}

// handle answers an IQ with the muc#admin or muc#owner query q.
func (a *admin) handle(req request, q *stanza.Element) *module.Refusal {
	switch get := req.kind == "get"; {
	case req.sender == nil:
		return forbidden("not in the room")
	case q.Space == nsAdmin && get:
		return a.list(req, q.Child(nsAdmin, "item"))
	case !get && !a.state.isSequencer && len(req.Inner()) > a.cfg.Limits.Payload:
		return tooLarge("request")
	case !get && !a.state.isSequencer:
		a.out.emit(Command{From: a.roles.snapshot(req.sender), Stanza: req.Element})
	case q.Space == nsAdmin:
		return a.set(req, q)
	case a.roles.affiliation(req.sender) != affOwner:
		return forbidden("only owners configure a room")
	case get:
		a.out.result(req, a.configuration())
	default:
		return a.configure(req, q)
	}
	return nil
}

// list answers a request for the occupants with a role or the people with an affiliation.
func (a *admin) list(req request, item *stanza.Element) *module.Refusal {
	switch {
	case item == nil || (item.Attr("role") == "") == (item.Attr("affiliation") == ""):
		return refuse("modify", "bad-request", "a role or an affiliation is needed")
	case !a.roles.isModerator(req.sender):
		return forbidden("only moderators may")
	}
	q, shown := stanza.New(nsAdmin, "query"), make(map[string]bool)
	role, affiliation := item.Attr("role"), item.Attr("affiliation")
	for _, o := range a.roster.order {
		if p := a.roles.privileges(o); role == p.role || affiliation == p.affiliation {
			shown[o.bare] = true
			q.With(stanza.New(nsAdmin, "item", "nick", o.nick, "jid", o.jid, "role", p.role, "affiliation", p.affiliation))
		}
	}
	for _, bare := range a.state.withAffiliation(affiliation) {
		if !shown[bare] {
			q.With(stanza.New(nsAdmin, "item", "jid", bare, "affiliation", affiliation))
		}
	}
	a.out.result(req, q)
	return nil
}

// set applies a muc#admin request atomically: all of its items or none.
func (a *admin) set(req request, q *stanza.Element) *module.Refusal {
	var items []adminItem
	for _, e := range q.Children {
		if !e.Is(nsAdmin, "item") {
			continue
		}
		c, refusal := a.parseItem(req.sender, e, items)
		switch {
		case refusal != nil:
			return refusal
		case len(items) == a.cfg.Limits.Items:
			return refuse("modify", "policy-violation", "too many items")
		}
		items = append(items, c)
	}
	if len(items) == 0 {
		return refuse("modify", "bad-request", "no item")
	}
	hadLocal := a.roster.hasLocal()
	for _, c := range items {
		a.apply(req.now, req.sender.nick, c)
	}
	a.occupancy.settle(req.now)
	a.out.result(req, nil)
	a.occupancy.closeIfEmpty(hadLocal)
	return nil
}

// parseItem parses an item of a request and checks that o may apply it.
func (a *admin) parseItem(o *occupant, item *stanza.Element, earlier []adminItem) (adminItem, *module.Refusal) {
	c := adminItem{role: item.Attr("role"), affiliation: item.Attr("affiliation"), reason: childText(item, nsAdmin, "reason")}
	nick, jid := item.Attr("nick"), item.Attr("jid")
	if len(jid) > maxJID {
		return c, refuse("modify", "jid-malformed", "")
	}
	if bareJID(jid) == a.cfg.JID {
		nick, jid = resource(jid), ""
	}
	switch {
	case len(c.reason) > a.cfg.Limits.Reason:
		return c, refuse("modify", "policy-violation", "reason too long")
	case !a.roles.isModerator(o):
		return c, forbidden("only moderators may")
	case (c.role == "") == (c.affiliation == ""):
		return c, refuse("modify", "bad-request", "a role or an affiliation is needed")
	case nick == "" && jid == "":
		return c, refuse("modify", "bad-request", "a nick or a jid is needed")
	case a.cfg.isFocusNick(nick) || a.cfg.isFocusJID(jid):
		return c, refuse("cancel", "not-allowed", "the focus stays what it is")
	}
	c.bare, c.target, c.interim = bareJID(jid), a.roster.nicks[nick], a.roles.isInterim(o)
	if c.target == nil {
		c.target = a.roster.find(jid)
	}
	if c.target != nil {
		c.bare = c.target.bare
	}
	switch {
	case c.target == nil && (c.bare == "" || c.role != ""):
		return c, refuse("cancel", "item-not-found", "")
	case (c.role == roleModerator || c.affiliation == affOwner) && a.cfg.isEncoder(c.bare):
		return c, refuse("cancel", "not-allowed", "an encoder cannot moderate")
	case c.interim && a.affectsOwner(c):
		return c, refuse("cancel", "not-allowed", "a stand-in cannot demote or remove the host")
	case c.role != "":
		return c, a.checkRole(o, c, earlier)
	}
	return c, a.checkAffiliation(o, c, earlier)
}

func (a *admin) checkRole(o *occupant, c adminItem, earlier []adminItem) *module.Refusal {
	switch c.role {
	case roleModerator:
		if !a.state.appointed(c.target) && a.isFull(len(a.state.moderators), earlier) {
			return module.OverLimit("too many moderators")
		}
	case roleNone, roleParticipant:
		if a.roles.affiliation(c.target) == affOwner && (a.roles.affiliation(o) != affOwner || c.role == roleParticipant) {
			return refuse("cancel", "not-allowed", "an owner is a moderator")
		}
	default:
		return refuse("cancel", "feature-not-implemented", "no such role here")
	}
	return nil
}

func (a *admin) checkAffiliation(o *occupant, c adminItem, earlier []adminItem) *module.Refusal {
	isOtherOwner := func(other *occupant) bool { return other.bare != c.bare && a.roles.affiliation(other) == affOwner }
	switch {
	case !slices.Contains([]string{affOwner, affMember, affNone, affOutcast}, c.affiliation):
		return refuse("cancel", "feature-not-implemented", "no such affiliation here")
	case a.roles.affiliation(o) != affOwner:
		return forbidden("only owners may")
	case !strings.Contains(c.bare, "@"):
		return refuse("modify", "jid-malformed", "an affiliation is that of a person")
	case c.bare == o.bare && c.affiliation == affOutcast:
		return refuse("cancel", "conflict", "nobody bans himself")
	case c.affiliation != affOwner && a.roster.first(isOtherOwner) == nil:
		return refuse("cancel", "conflict", "a room has an owner")
	case a.state.affiliation(c.bare) == affNone && c.affiliation != affNone && a.isFull(len(a.state.affiliations), earlier):
		return module.OverLimit("too many affiliations")
	}
	return nil
}

// isFull reports whether a family of n per-person fields has no space for one more after the pending ones.
func (a *admin) isFull(n int, pending []adminItem) bool {
	size := a.state.size() + maxJID + fieldOverhead
	for _, c := range pending {
		size += len(c.bare) + 2*fieldOverhead
	}
	return n+len(pending) >= a.cfg.Limits.Affiliations || size > a.cfg.Limits.State
}

// affectsOwner reports whether an item applies to a present or former owner. A ban extends to every device of a user, and
// a kick to the seat that begins with the nick.
func (a *admin) affectsOwner(c adminItem) bool {
	owns := func(bare string) bool { return a.state.lasting(room.FieldAffiliation.Of(bare).Key) == affOwner }
	target := a.whoIs(c)
	applies := func(person, user string) bool {
		return person == target.Person || c.affiliation == affOutcast && user != "" && user == target.User ||
			c.role == roleNone && strings.HasPrefix(person, target.Nick+"-")
	}
	return a.roster.first(func(o *occupant) bool { return applies(o.bare, o.user) && a.roles.isOwner(o) }) != nil ||
		slices.ContainsFunc(a.state.withAffiliation(affOwner), func(bare string) bool { return applies(bare, "") && owns(bare) }) ||
		slices.ContainsFunc(a.roster.departed, func(o module.Occupant) bool { return applies(o.Person, o.User) && (o.Host || owns(o.Person)) })
}

// whoIs returns the present or former occupant whom an item names.
func (a *admin) whoIs(c adminItem) module.Occupant {
	if c.target != nil {
		return a.modules.occupant(c.target)
	}
	for _, o := range slices.Backward(a.roster.departed) {
		if o.Person == c.bare || bareJID(o.JID) == c.bare {
			return o
		}
	}
	return module.Occupant{Person: c.bare}
}

// apply applies one item, and withdraws what a person was given if the item removes that person (module/removal.go).
func (a *admin) apply(now time.Time, actor string, c adminItem) {
	target, by, outcast := a.whoIs(c), a.roster.nicks[actor], ""
	switch {
	case c.role == "":
		if c.affiliation == affOutcast && a.state.affiliation(c.bare) != affOutcast {
			outcast = c.bare
		}
		a.setAffiliation(now, actor, c)
	case a.roster.jids[c.target.jid] == c.target:
		a.setRole(now, actor, c)
	default: // an earlier item has removed the target
		return
	}
	if isOwnDevice := by != nil && by.user != "" && by.user == target.User; isOwnDevice || outcast == "" && c.role != roleNone {
		return
	}
	before := a.state.clone()
	for _, w := range module.Withdraw(now, a.modules.room(), target, outcast) {
		a.state.put(w)
	}
	a.occupancy.expelExcluded(now) // the user's other devices go before the new keys are sent
	a.modules.notifyChanges(before)
}

func (a *admin) setRole(now time.Time, actor string, c adminItem) {
	switch c.role {
	case roleNone:
		a.sequencer.kick(now, c.target, actor, c.reason)
		for _, o := range slices.Clone(a.roster.bares[c.target.bare]) {
			if _, out := a.state.expulsion(o); out { // the target, and any other occupant of its seat
				a.occupancy.expel(now, o, departure{cause: Kicked, actor: actor, reason: c.reason})
			}
		}
	case roleModerator:
		for _, nick := range c.target.nicks() {
			a.state.putGrant(room.FieldModerator.Of(nick).Set(true), c.interim)
		}
	case roleParticipant:
		a.state.demote(c.target)
	}
}

func (a *admin) setAffiliation(now time.Time, actor string, c adminItem) {
	affiliate := func(bare string) {
		if c.affiliation == affOwner {
			a.state.putGrant(room.FieldAffiliation.Of(bare).Set(affOwner), c.interim)
		} else {
			a.state.putAffiliation(bare, c.affiliation)
		}
	}
	affiliate(c.bare)
	for _, o := range slices.Clone(a.roster.bares[c.bare]) {
		affiliate(bareJID(o.jid)) // for releases without seats
		switch c.affiliation {
		case affOwner:
		case affOutcast:
			a.occupancy.expel(now, o, departure{cause: Banned, actor: actor, reason: c.reason})
		default:
			a.state.demote(o)
		}
	}
}

// Kick removes a local or remote occupant for the operator, as a moderator would, but names no actor and spares no
// owner. Only the sequencer may call it, with a reason within [Limits].Reason. An unknown nick is ignored.
func (r *Room) Kick(now time.Time, nick, reason string) []Effect {
	o, hadLocal := r.roster.nicks[nick], r.roster.hasLocal()
	if o == nil {
		return nil
	}
	r.admin.apply(now, "", adminItem{target: o, role: roleNone, reason: reason})
	r.occupancy.settle(now)
	r.occupancy.closeIfEmpty(hadLocal)
	return r.finish()
}
