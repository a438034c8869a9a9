package muc

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/outputs"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxJID is the longest JID of RFC 7622 3.1.
const maxJID = 3071

// maxAbsentVisitors is how many who have left are remembered to have no voice.
const maxAbsentVisitors = 256

// admin checks and applies what moderators and owners ask of the room: muc#admin here, muc#owner in owner.go, and
// invitations in invitation.go.
type admin struct {
	cfg       *Config
	state     *state
	roster    *roster
	out       *outbox
	roles     *roles
	modules   *modules
	acts      *acts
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

func (c adminItem) promotes() bool {
	return c.role == roleModerator || c.affiliation == affOwner || c.affiliation == affAdmin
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
		shown[o.bare], shown[bareJID(o.jid)] = true, true
		if p := a.roles.privileges(o); role == p.role || affiliation == p.affiliation {
			q.With(stanza.New(nsAdmin, "item", "nick", o.nick, "jid", o.jid, "role", p.role, "affiliation", p.affiliation))
		}
	}
	for _, bare := range slices.Sorted(maps.Keys(a.state.affiliations)) {
		if !shown[bare] && a.state.shownAffiliation(bare) == affiliation {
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
	defer a.acts.onBehalfOf(req.sender)()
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
	c.bare = bareJID(jid)
	c.target = a.roster.nicks[nick]
	c.interim = a.roles.isInterim(o)
	if c.target == nil {
		c.target = a.roster.find(jid)
	}
	if c.target != nil {
		c.bare = c.target.bare
	} else if c.bare != "" {
		c.bare = a.whoIs(c).Person
	}
	switch {
	case c.target == nil && (c.bare == "" || c.role != ""):
		return c, refuse("cancel", "item-not-found", "")
	case c.promotes() && a.cfg.isGateway(c.bare):
		return c, refuse("cancel", "not-allowed", "an encoder or a caller cannot moderate")
	case c.interim && a.affectsOwner(c):
		return c, refuse("cancel", "not-allowed", "a stand-in cannot demote or remove the host")
	case c.bare != o.bare && c.role != roleModerator && a.affectsAdmin(c) && (c.interim || a.roles.affiliation(o) != affOwner):
		return c, refuse("cancel", "not-allowed", "only an owner may demote or remove an admin")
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
	case roleNone, roleVisitor, roleParticipant:
		switch affiliation := a.roles.affiliation(c.target); {
		case affiliation == affOwner && (a.roles.affiliation(o) != affOwner || c.role != roleNone):
			return refuse("cancel", "not-allowed", "an owner is a moderator")
		case affiliation == affAdmin && c.role != roleNone:
			return refuse("cancel", "not-allowed", "an admin is a moderator")
		case c.role == roleVisitor && a.isFull(len(a.state.visitors), earlier):
			return module.OverLimit("too many visitors")
		}
	default:
		return refuse("modify", "bad-request", "no such role")
	}
	return nil
}

func (a *admin) checkAffiliation(o *occupant, c adminItem, earlier []adminItem) *module.Refusal {
	isOtherOwner := func(other *occupant) bool { return other.bare != c.bare && a.roles.affiliation(other) == affOwner }
	own := a.roles.affiliation(o)
	switch {
	case !slices.Contains([]string{affOwner, affAdmin, affMember, affNone, affOutcast}, c.affiliation):
		return refuse("modify", "bad-request", "no such affiliation")
	case own != affOwner && (c.affiliation == affOwner || c.affiliation == affAdmin):
		return forbidden("only owners may")
	case own != affOwner && own != affAdmin:
		return forbidden("only owners and admins may")
	case own == affAdmin && (a.affectsOwner(c) || a.state.affiliation(c.bare) == affOwner):
		return refuse("cancel", "not-allowed", "an admin cannot demote or ban an owner")
	case !strings.Contains(c.bare, "@"):
		return refuse("modify", "jid-malformed", "an affiliation is that of a person")
	case c.bare == o.bare && c.affiliation == affOutcast:
		return refuse("cancel", "conflict", "nobody bans himself")
	case own == affOwner && c.affiliation != affOwner && a.roster.first(isOtherOwner) == nil:
		return refuse("cancel", "conflict", "a room has an owner")
	case c.target != nil && c.target.host && c.affiliation != affOwner && c.affiliation != affOutcast:
		return refuse("cancel", "not-allowed", "the login makes this person an owner")
	case c.affiliation == affAdmin && a.isFull(len(a.state.moderators), earlier):
		return module.OverLimit("too many moderators")
	case a.state.affiliation(c.bare) == affNone && c.affiliation != affNone && a.isFull(len(a.state.affiliations), earlier):
		return module.OverLimit("too many affiliations")
	}
	return nil
}

// isFull reports whether a family of n per-person fields has no space for one more after the pending ones.
func (a *admin) isFull(n int, pending []adminItem) bool {
	size := a.state.size() + maxJID + fieldOverhead
	for _, c := range pending {
		size += 2*len(c.bare) + 3*fieldOverhead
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

// affectsAdmin reports whether an item applies to an admin, other than one whom a stand-in has appointed.
func (a *admin) affectsAdmin(c adminItem) bool {
	isAdmin := func(bare string) bool {
		return a.state.shownAffiliation(bare) == affAdmin && (!c.interim || a.state.lasting(room.FieldModerator.Of(bare).Key) != "")
	}
	user := a.whoIs(c).User
	return isAdmin(c.bare) || c.affiliation == affOutcast && user != "" &&
		a.roster.first(func(o *occupant) bool { return o.user == user && isAdmin(o.bare) }) != nil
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
	c.reason = asTyped(c.reason)
	target, by, outcast := a.whoIs(c), a.roster.nicks[actor], ""
	if c.affiliation == affNone && c.target != nil && a.roles.affiliation(c.target) == affMember && module.HasLobby(a.modules.room()) {
		c.role = roleNone
		c.affiliation = ""
		c.reason = reasonNoMember
	}
	switch {
	case target.Host && c.promotes() && a.state.affiliation(c.bare) != affOutcast:
		return // a grant would outlast the right by which it hosts
	case c.role == "":
		if c.affiliation == affOutcast && a.state.affiliation(c.bare) != affOutcast {
			outcast = c.bare
		}
		a.acts.applying(c)
		a.setAffiliation(now, actor, c)
	case a.roster.jids[c.target.jid] == c.target:
		a.acts.applying(c)
		a.setRole(now, actor, c)
	default: // an earlier item has removed the target
		return
	}
	if isOwnDevice := by != nil && by.user != "" && by.user == target.User; isOwnDevice || outcast == "" && c.role != roleNone {
		return
	}
	before := a.state.clone()
	for _, w := range outputs.Withdraw(now, a.modules.room(), target, outcast) {
		a.state.put(w)
	}
	a.acts.committed(before, a.modules.base.Stored)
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
		a.appoint(c.target, c.interim)
	case roleParticipant, roleVisitor:
		a.state.demote(c.target)
		a.state.setVisitor(c.target.id(), c.role == roleVisitor)
		a.forgetAbsentVisitors()
	}
}

func (a *admin) appoint(o *occupant, interim bool) {
	for _, nick := range o.nicks() {
		a.state.putGrant(room.FieldModerator.Of(nick).Set(true), interim)
	}
	a.state.setVisitor(o.id(), false)
}

func (a *admin) forgetAbsentVisitors() {
	absent := maps.Clone(a.state.visitors)
	for _, o := range a.roster.order {
		delete(absent, o.id())
	}
	if len(absent) > maxAbsentVisitors {
		for _, nick := range slices.Sorted(maps.Keys(absent)) {
			a.state.setVisitor(nick, false)
		}
	}
}

func (a *admin) setAffiliation(now time.Time, actor string, c adminItem) {
	affiliate := func(bare string) {
		switch c.affiliation {
		case affOwner:
			a.state.putGrant(room.FieldAffiliation.Of(bare).Set(affOwner), c.interim)
		case affAdmin:
			a.state.putAffiliation(bare, affMember)
		default:
			a.state.putAffiliation(bare, c.affiliation)
		}
	}
	affiliate(c.bare)
	switch {
	case c.affiliation == affAdmin:
		a.state.putGrant(room.FieldModerator.Of(c.bare).Set(true), c.interim)
	case c.affiliation != affOwner || !c.interim:
		a.state.appoint(c.bare, false)
	}
	for _, o := range a.roster.departed {
		if o.Person == c.bare && c.affiliation != affOutcast && a.state.affiliation(bareJID(o.JID)) == affOutcast { // the ban has named both JIDs
			a.state.putAffiliation(bareJID(o.JID), affNone)
		}
	}
	if c.target == nil && c.affiliation != affOwner && c.affiliation != affAdmin && validSeat(c.bare) {
		a.state.appoint(c.bare[:8], false) // a seat keeps its grant while it is absent
	}
	for _, o := range slices.Clone(a.roster.bares[c.bare]) {
		affiliate(bareJID(o.jid)) // for releases without seats
		switch c.affiliation {
		case affOwner:
		case affAdmin:
			a.appoint(o, c.interim) // for releases without admins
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
	defer r.acts.onBehalfOf(nil)()
	r.admin.apply(now, "", adminItem{target: o, role: roleNone, reason: reason})
	r.occupancy.settle(now)
	r.occupancy.closeIfEmpty(hadLocal)
	return r.finish()
}
