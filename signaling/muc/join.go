package muc

import (
	"bytes"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/breakout"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// entrance handles the presence of local clients: their joins, updates and departures.
type entrance struct {
	cfg       *Config
	state     *state
	roster    *roster
	out       *outbox
	roles     *roles
	modules   *modules
	admission *Admission
	chat      *chat
	announcer *announcer
	occupancy *occupancy

	createdHere bool // see [Room.SetCreatedHere]
}

func (e *entrance) handlePresence(req request) *module.Refusal {
	switch o := req.sender; {
	case req.kind == "unavailable" && o != nil:
		e.leave(req)
		return nil
	case req.kind != "": // a room ignores probes, subscriptions and errors
		return nil
	case req.nick == "":
		return refuse("modify", "jid-malformed", "a room is joined with a nick")
	case o != nil && req.nick != o.nick:
		return refuse("modify", "not-acceptable", "the nick is fixed")
	case o == nil && req.Child(nsMUC, "x") == nil:
		return refuse("cancel", "item-not-found", "not in the room")
	case len(req.Attr("id")) > e.cfg.Limits.ID:
		return refuse("modify", "policy-violation", "the id is too long")
	}
	kept := sanitize(req.Element)
	payload := serialize(kept)
	if excess := len(payload) - e.cfg.Limits.Presence; excess > 0 {
		kept = dropLargest(kept, excess)
		payload = serialize(kept)
	}
	if req.sender == nil {
		return e.join(req, visiblePresence(req.Element, kept), payload)
	}
	return e.update(req, visiblePresence(req.Element, kept), payload)
}

// join admits a client, or refuses it. visible is its presence as others see it, and payload the children of that.
func (e *entrance) join(req request, visible *stanza.Element, payload []byte) *module.Refusal {
	o, refusal := e.admission.consider(req, payload)
	if refusal != nil {
		if isOverflow(refusal) {
			e.out.emit(Overflowed{At: req.now})
		}
		return refusal
	}
	created := len(e.roster.order) == 0 && e.createdHere
	if o.joined == 0 {
		o.joined = max(e.cfg.Stamp(req.now), e.state.kicks[o.nick].At+1) // the kick must not apply again when the clock is behind
	}
	e.occupancy.add(req.now, o)
	if created {
		e.relock(req, o)
	}
	o.announced = e.roles.privileges(o)
	var codes []string
	if created && !e.cfg.QuietCreation {
		codes = append(codes, "201")
	}
	e.welcome(req, o, req.now, codes...)
	e.out.emit(Joined{Occupant: e.roles.snapshot(o), Presence: visible})
	e.announcer.acts.joined(o)
	e.announcer.updateOwner(req.now, o)
	return nil
}

// relock sets the password with which an owner creates the room just after a restart: the client was in a locked
// meeting. It could lock the room by hand too.
func (e *entrance) relock(join request, o *occupant) {
	restarted := e.cfg.Restarted != nil && e.cfg.Restarted(join.now)
	if !restarted || !e.state.isSequencer || o.isReturning() || e.roles.affiliation(o) != affOwner || module.FieldPassword.Get(e.state.values) != "" {
		return
	}
	form := module.Form{module.FormSecret: childText(join.Child(nsMUC, "x"), nsMUC, "password")}
	writes, _ := e.cfg.Modules.Configure(e.modules.room(), form) // no meeting had a password that is refused
	for _, w := range e.state.changes(writes) {
		e.state.put(w)
	}
}

// welcome sends a client that enters the room all that it needs. It may have missed what happened after since.
func (e *entrance) welcome(join request, o *occupant, since time.Time, codes ...string) {
	g := module.Greeting{Occasion: module.Entered, Now: join.now, Since: since}
	e.announcer.introduce(join.now, o, join.Attr("id"))
	e.modules.greet(o, g, func(m *module.Module) bool { return m.GreetsEarly })
	e.announcer.sendOwn(o, join.Attr("id"), append(codes, "100")...)
	e.chat.history.replay(join.now, o, join.Child(nsMUC, "x"))
	e.chat.sendSubject(o)
	e.modules.greet(o, g, func(m *module.Module) bool { return !m.GreetsEarly })
}

// update applies the presence of an occupant. One who was away enters this room again, without a new admission.
func (e *entrance) update(req request, visible *stanza.Element, payload []byte) *module.Refusal {
	o, id := req.sender, req.Attr("id")
	if o.chatOnly && !bytes.Equal(nickname(payload), nickname(o.presence)) && e.roster.isNameTaken(o, payload) {
		return refuse("cancel", "conflict", "")
	}
	if o.isAway() {
		if refusal := e.admission.checkEncryption(req.Element); refusal != nil {
			return refusal
		}
	}
	encrypted := Encrypts(o.presence)
	e.occupancy.setPresence(o, append(payload, o.elements...))
	if o.isAway() {
		since := o.missedSince(req.now)
		o.place = ""
		e.roster.version++
		e.welcome(req, o, since)
		e.out.emit(Relocated{Occupant: e.roles.snapshot(o), Presence: visible})
		return nil
	}
	if encrypted != Encrypts(o.presence) {
		e.modules.sendersChanged()
	}
	rejoined := req.Child(nsMUC, "x") != nil
	if rejoined { // without history: some clients rejoin in every presence, and show a message as often as it arrives
		e.announcer.introduce(req.now, o, id)
		e.announcer.sendOwn(o, id, "100")
		e.chat.sendSubject(o)
	} else {
		e.announcer.announce(o, id)
	}
	e.out.emit(Updated{Occupant: e.roles.snapshot(o), Presence: visible, Rejoined: rejoined})
	return nil
}

// leave removes an occupant. In a meeting with breakout rooms it leaves only this room, since it may be on its way to
// another, where a client without media cannot go.
func (e *entrance) leave(req request) {
	o, d := req.sender, departure{cause: ByItself, id: req.Attr("id")}
	if status := childText(req.Element, nsClient, "status"); len(status) <= e.cfg.Limits.Reason { // XEP-0045 7.14
		d.reason = strings.Clone(status)
	}
	if o.chatOnly || !breakout.HadRooms(e.state.values) {
		e.occupancy.remove(req.now, o, d)
		return
	}
	e.announcer.sendOwnDeparture(o, d)
	e.occupancy.announceDeparture(req.now, o, d)
	e.occupancy.setPlace(req.now, o, module.InTransit, o.presence)
	e.out.prepend(Relocated{Occupant: e.roles.snapshot(o)})
}
