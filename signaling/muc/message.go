package muc

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxType is the longest type attribute of a message that other nodes accept.
const maxType = 64

func (r *Room) handleMessage(now time.Time, from string, o *occupant, nick string, st *stanza.Element) []Effect {
	kind := st.Attr("type")
	switch {
	case kind == "error":
		return nil
	case o == nil:
		return refuse(from, st, "cancel", "not-acceptable", "not in the room")
	case nick == FocusNick && r.cfg.Focus != "":
		return []Effect{FocusIQ{From: r.export(o), IQ: st}}
	case len(kind) > maxType:
		return refuse(from, st, "modify", "bad-request", "unknown type")
	case isInvitation(st):
		return r.handleInvitation(now, o, st)
	case (nick == "") != (kind == "groupchat"):
		if nick == "" {
			return refuse(from, st, "cancel", "feature-not-implemented", "only groupchat is sent to a room")
		}
		return refuse(from, st, "modify", "bad-request", "groupchat is sent to the room")
	}
	target := r.visible(nick)
	if nick != "" && target == nil {
		return refuse(from, st, "cancel", "item-not-found", "")
	}
	kept := sanitize(st)
	subject := st.Child(nsClient, "subject")
	setsSubject := kind == "groupchat" && subject != nil && st.Child(nsClient, "body") == nil
	if setsSubject { // nothing else is checked on this path
		kept = slices.DeleteFunc(kept, func(e *stanza.Element) bool { return e != subject })
	}
	if subject != nil && !setsSubject {
		kept = slices.DeleteFunc(kept, func(e *stanza.Element) bool { return e.Space == nsClient && e.Local == "subject" })
	}
	if kind == "groupchat" { // the sender's name comes from its presence, as in Jitsi
		kept = slices.DeleteFunc(kept, func(e *stanza.Element) bool { return e.Is(nsNick, "nick") })
	}
	if len(kept) == 0 {
		return nil
	}
	inner := serialize(kept)
	if len(inner) > r.cfg.Limits.Payload || len(st.Attr("id")) > r.cfg.Limits.ID {
		return refuse(from, st, "modify", "policy-violation", "message too large")
	}
	if setsSubject {
		if !r.isSequencer {
			return []Effect{Command{From: r.export(o), Stanza: st}}
		}
		if refusal := r.setSubject(now, o, subject.Text, st); refusal != nil {
			return refusal
		}
	}
	v := r.relayEnvelope("message", o, st)
	if target != nil {
		if refusal := r.vetoMessage(o, target, kept); refusal != nil {
			return refuseWith(from, st, refusal)
		}
		return []Effect{r.relay(o, target, v, inner)}
	}
	if r.cfg.StanzaID != nil {
		inner = stanza.New(nsStanzaID, "stanza-id", "by", r.cfg.JID, "id", r.cfg.StanzaID()).Append(inner)
	}
	if setsSubject { // the other nodes learn the subject from the room state
		return r.broadcast(nil, v, inner)
	}
	amendments := parseAmendments(kept)
	if refusal := r.checkGroupchat(o, kept, amendments); refusal != nil {
		return refuseWith(from, st, refusal)
	}
	u := room.Utterance{From: room.EndpointID(o.nick), ID: strings.Clone(v.ID), Lang: strings.Clone(v.Lang), Inner: inner}
	if u.ID == "" && hasBody(kept) { // otherwise each client would make one up, and reactions could not name the message
		u.ID = o.nick + "-" + strconv.FormatUint(uint64(r.stamp(now)), 36)
	}
	return append(r.publishGroupchat(now, o, u, amendments), Groupchat{u})
}

// publishGroupchat delivers a message of o to the local occupants, and updates the history.
func (r *Room) publishGroupchat(now time.Time, o *occupant, u room.Utterance, amendments []amendment) []Effect {
	if len(amendments) == 0 {
		r.addToHistory(now, o, u)
	}
	for _, a := range amendments {
		r.amendHistory(o, a)
	}
	v, inner := r.groupchatStanza(u, amendments)
	return r.broadcast(nil, v, inner)
}

func hasBody(children []*stanza.Element) bool {
	return slices.ContainsFunc(children, func(e *stanza.Element) bool { return e.Local == "body" })
}

// setSubject writes the subject and returns nil, or returns the error reply.
func (r *Room) setSubject(now time.Time, o *occupant, text string, st *stanza.Element) []Effect {
	switch {
	case r.role(o) != roleModerator && !room.FieldOpenSubject.Get(r.state.values):
		return refuse(o.jid, st, "auth", "forbidden", "only moderators change the subject")
	case len(text) > r.cfg.Limits.Subject:
		return refuse(o.jid, st, "modify", "policy-violation", "subject too long")
	}
	r.put(room.FieldSubject.Set(room.Subject{By: o.nick, At: r.stamp(now), Text: text}))
	return nil
}

// subjectFor returns the subject message that ends the join burst (XEP-0045 7.2.15).
func (r *Room) subjectFor(o *occupant) Deliver {
	subject := room.FieldSubject.Get(r.state.values)
	v := r.envelope("message", r.nickIfPresent(subject.By))
	v.To, v.Type = o.jid, "groupchat"
	inner := subjectElement(subject.Text)
	if subject.At != 0 {
		stamp := subject.At.Clock().UTC().Format(time.RFC3339)
		inner = stanza.New(nsDelay, "delay", "from", r.cfg.JID, "stamp", stamp).Append(inner)
	}
	return deliver(v, inner)
}

func subjectElement(text string) []byte {
	return stanza.New(nsClient, "subject").WithText(text).Bytes()
}

// nickIfPresent returns the nick, or "" (the room itself) when no occupant has it any more.
func (r *Room) nickIfPresent(nick string) string {
	if r.visible(nick) == nil {
		return ""
	}
	return nick
}
