package muc

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// chat checks and delivers groupchat messages, private messages and the subject. amendment.go has its rules for edits,
// retractions and moderation, and private.go those for private messages that do not arrive.
type chat struct {
	cfg     *Config
	state   *state
	roster  *roster
	out     *outbox
	roles   *roles
	modules *modules
	history *history
	relay   *relay

	pinned pinAmendments
}

// handle applies an occupant's groupchat message to the room, or its private message to another occupant.
func (c *chat) handle(req request) *module.Refusal {
	o, target := req.sender, c.roster.visible(req.nick)
	if req.nick != "" && target == nil {
		return recipientAbsent()
	}
	subject, setsSubject := req.Child(nsClient, "subject"), req.isSubjectChange()
	kept := slices.DeleteFunc(sanitize(req.Element), func(e *stanza.Element) bool {
		if setsSubject { // nothing else is checked on this path
			return e != subject
		}
		return e.Is(nsClient, "subject") || target == nil && e.Is(nsNick, "nick") // the name comes from the presence, as in Jitsi
	})
	inner, v := serialize(kept), c.relay.envelope(req)
	switch {
	case len(kept) == 0:
		return nil
	case len(inner) > c.cfg.Limits.Payload || len(v.ID) > c.cfg.Limits.ID:
		return tooLarge("message")
	case setsSubject:
		return c.setSubject(req, subject.Text, inner)
	case target != nil:
		refusal := c.checkPrivate(o, target, kept)
		if refusal == nil {
			c.relay.forward(o, target, v, inner)
		}
		if refusal == nil && hasBody(kept) {
			target.doubts.add(req.now, o.nick, v.ID)
		}
		return refusal
	}
	u := room.Utterance{From: room.EndpointID(o.nick), ID: strings.Clone(v.ID), Lang: strings.Clone(v.Lang), Inner: c.withStanzaID(inner)}
	amendments := parseAmendments(kept)
	if refusal := c.checkGroupchat(o, kept, amendments); refusal != nil {
		return refusal
	}
	if u.ID == "" && hasBody(kept) { // otherwise each client would make one up, and reactions could not name the message
		u.ID = o.nick + "-" + strconv.FormatUint(uint64(c.cfg.Stamp(req.now)), 36)
	}
	c.publish(req.now, o, u, amendments)
	c.out.emit(Groupchat{u})
	return nil
}

func hasBody(children []*stanza.Element) bool {
	return slices.ContainsFunc(children, func(e *stanza.Element) bool { return e.Local == "body" })
}

func (c *chat) withStanzaID(inner []byte) []byte {
	if c.cfg.StanzaID == nil {
		return inner
	}
	return stanza.New(nsStanzaID, "stanza-id", "by", c.cfg.JID, "id", c.cfg.StanzaID()).Append(inner)
}

// publish delivers a message of o to the local occupants, and updates the history. The pins follow at the next tick.
func (c *chat) publish(now time.Time, o *occupant, u room.Utterance, amendments []amendment) {
	if len(amendments) == 0 {
		c.history.add(now, o, module.Mark{Person: o.id(), Moderator: c.roles.isModerator(o), LoggedIn: o.loggedIn}, u)
	}
	for _, a := range amendments {
		c.history.amend(o, a)
		c.pinned.add(c.state.values, o, a)
	}
	c.out.broadcast(c.groupchatStanza(u, amendments))
}

// checkRestrictions returns why moderators have forbidden a message, or nil. The recipient is nil for a message to all.
func (c *chat) checkRestrictions(from, to *occupant, children []*stanza.Element) *module.Refusal {
	amendments := parseAmendments(children)
	has := func(kind amendmentKind) bool {
		return slices.ContainsFunc(amendments, func(a amendment) bool { return a.kind == kind })
	}
	if len(amendments) <= maxAmendments && !has(edit) && (!hasBody(children) && !containsBody(serialize(children)) || has(retraction)) { // clients do not show the body of a retraction
		return nil
	}
	if to == nil && c.roles.privileges(from).role == roleVisitor {
		return noVoice()
	}
	var recipient *module.Occupant
	if to != nil {
		recipient = new(c.modules.occupant(to))
	}
	return c.modules.room().MaySay(c.modules.occupant(from), recipient)
}

// handleRemoteGroupchat checks the message again, because the sender's node may not know of a restriction yet.
func (c *chat) handleRemoteGroupchat(now time.Time, o *occupant, u room.Utterance) {
	kept := parseRemoteMessage(c.cfg, u.Inner)
	if amendments := parseAmendments(kept); len(kept) > 0 && c.checkGroupchat(o, kept, amendments) == nil {
		c.publish(now, o, room.Utterance{From: u.From, ID: u.ID, Lang: u.Lang, Inner: serialize(kept)}, amendments)
	}
}

func noVoice() *module.Refusal { return forbidden("a moderator has revoked your voice") }

// repeat sends one occupant a groupchat message that the others have had.
func (c *chat) repeat(to *occupant, u room.Utterance) {
	kept := parseRemoteMessage(c.cfg, u.Inner)
	if amendments := parseAmendments(kept); len(kept) > 0 && c.checkModeration(c.roster.nicks[string(u.From)], amendments) == nil {
		u.Inner = serialize(kept)
		v, inner := c.groupchatStanza(u, amendments)
		c.out.send(to, v, inner)
	}
}

// setSubject writes the subject. The other nodes learn it from the room state.
func (c *chat) setSubject(req request, text string, inner []byte) *module.Refusal {
	switch {
	case !c.state.isSequencer:
		c.out.emit(Command{From: c.roles.snapshot(req.sender), Stanza: req.Element})
		return nil
	case !c.roles.isModerator(req.sender) && !room.FieldOpenSubject.Get(c.state.values):
		return forbidden("only moderators change the subject")
	case c.roles.privileges(req.sender).role == roleVisitor:
		return noVoice()
	case !c.roles.isModerator(req.sender) && c.modules.room().MaySay(c.modules.occupant(req.sender), nil) != nil:
		return forbidden("only moderators may write to everybody")
	case len(text) > c.cfg.Limits.Subject:
		return refuse("modify", "policy-violation", "subject too long")
	}
	c.state.put(room.FieldSubject.Set(room.Subject{By: req.sender.nick, At: c.cfg.Stamp(req.now), Text: text}))
	c.out.broadcast(c.relay.envelope(req), c.withStanzaID(inner))
	return nil
}

// subjectStanza returns the message with the subject. It comes from the room if its author has left.
func (c *chat) subjectStanza() (stanza.Envelope, []byte) {
	subject := room.FieldSubject.Get(c.state.values)
	if c.roster.visible(subject.By) == nil {
		subject.By = ""
	}
	return c.cfg.envelope("message", "groupchat", subject.By), stanza.New(nsClient, "subject").WithText(subject.Text).Bytes()
}

// announceSubject tells the local occupants of a subject that the room state did not have before.
func (c *chat) announceSubject(before room.Values) {
	if room.FieldSubject.Get(c.state.values) != room.FieldSubject.Get(before) {
		c.out.broadcast(c.subjectStanza())
	}
}

// sendSubject ends the burst of a join (XEP-0045 7.2.15).
func (c *chat) sendSubject(to *occupant) {
	v, inner := c.subjectStanza()
	if at := room.FieldSubject.Get(c.state.values).At; at != 0 {
		inner = stanza.New(nsDelay, "delay", "from", c.cfg.JID, "stamp", at.Clock().UTC().Format(time.RFC3339)).Append(inner)
	}
	c.out.send(to, v, inner)
}

// DeliverGroupchat delivers a remote occupant's groupchat message.
func (r *Room) DeliverGroupchat(now time.Time, u room.Utterance) []Effect {
	if o := r.roster.nicks[string(u.From)]; o.isRemote() && max(len(u.ID), len(u.Lang)) <= r.cfg.Limits.ID {
		r.chat.handleRemoteGroupchat(now, o, u)
	}
	return r.out.take()
}
