package muc

import (
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const tooManyPending = "too many requests without an answer"

// relay passes stanzas from one occupant to another, and lets a response pass only for a pending request.
type relay struct {
	cfg     *Config
	roster  *roster
	out     *outbox
	roles   *roles
	pending pendingRequests
}

func (r *relay) toFocus(req request) {
	r.out.emit(FocusIQ{From: r.roles.snapshot(req.sender), IQ: req.Element})
}

// handleRequest relays a local client's IQ get or set.
func (r *relay) handleRequest(req request) *module.Refusal {
	o, target := req.sender, r.roster.visible(req.nick)
	switch {
	case o == nil:
		return notInRoom()
	case r.cfg.isFocusNick(req.nick):
		r.toFocus(req)
		return nil
	case target == nil:
		return refuse("cancel", "item-not-found", "")
	case target == o && req.kind == "get" && req.Child(nsPing, "ping") != nil:
		r.out.result(req, nil)
		return nil
	}
	inner := req.Inner()
	switch {
	case len(inner) > r.cfg.Limits.Payload:
		return tooLarge("request")
	case !r.pending.add(req.now, requestKey{o.nick, target.nick, strings.Clone(req.Attr("id"))}):
		return refuse("wait", "resource-constraint", tooManyPending)
	}
	r.forward(o, target, r.envelope(req), inner)
	return nil
}

// handleResponse relays a local client's IQ result or error.
func (r *relay) handleResponse(req request) {
	switch o, target := req.sender, r.roster.nicks[req.nick]; {
	case o == nil:
	case r.cfg.isFocusNick(req.nick):
		r.toFocus(req)
	case target != nil:
		if inner := req.Inner(); len(inner) <= r.cfg.Limits.Payload && r.pending.take(req.now, requestKey{target.nick, o.nick, req.Attr("id")}) {
			r.forward(o, target, r.envelope(req), inner)
		}
	}
}

// handleRemote delivers the IQ of a remote occupant to a local one.
func (r *relay) handleRemote(now time.Time, from, to *occupant, v stanza.Envelope, inner []byte) {
	if v.ID == "" || len(inner) > r.cfg.Limits.Payload {
		return
	}
	st, err := stanza.Parse(v.Append(nil, inner), relayedLimits)
	if err != nil {
		return
	}
	isRequest, isResponse := v.Type == "get" || v.Type == "set", v.Type == "result" || v.Type == "error"
	switch {
	case isRequest && !r.pending.add(now, requestKey{from.nick, to.nick, strings.Clone(v.ID)}):
		busy := stanza.ErrorReply(st, "wait", "resource-constraint", tooManyPending)
		r.forward(to, from, stanza.Envelope{Name: "iq", Type: "error", ID: v.ID}, busy.Inner())
	case isRequest, isResponse && r.pending.take(now, requestKey{to.nick, from.nick, v.ID}):
		r.forward(from, to, v, st.Inner())
	}
}

// failRequestsTo tells the local occupants who wait for a response of o that it has left.
func (r *relay) failRequestsTo(now time.Time, o *occupant) {
	for _, lost := range r.pending.removeOccupant(now, o.nick) {
		if requester := r.roster.nicks[lost.requester]; requester.isLocal() {
			st := stanza.New(nsClient, "iq", "type", "get", "id", lost.id, "to", r.cfg.JID+"/"+lost.responder)
			r.out.emit(errorReply(requester.jid, st, refuse("wait", "recipient-unavailable", ""))...)
		}
	}
}

// envelope returns the envelope with which an occupant's stanza is passed on, without a recipient.
func (r *relay) envelope(req request) stanza.Envelope {
	v := r.cfg.envelope(req.Local, req.kind, req.sender.nick)
	v.ID = req.Attr("id")
	if lang := req.Attr("xml:lang"); len(lang) <= r.cfg.Limits.ID {
		v.Lang = lang
	}
	return v
}

// forward passes a stanza to a single local or remote occupant.
func (r *relay) forward(from, to *occupant, v stanza.Envelope, inner []byte) {
	if to.local {
		r.out.send(to, v, inner)
		return
	}
	r.out.emit(DirectedToRemote{
		From: r.roles.snapshot(from), To: r.roles.snapshot(to), Name: v.Name,
		Type: strings.Clone(v.Type), ID: strings.Clone(v.ID), Lang: strings.Clone(v.Lang), Inner: inner,
	})
}

// Directed is a stanza from a remote occupant to a local one. Name is "message" or "iq".
type Directed struct {
	From, To             room.EndpointID
	Name, Type, ID, Lang string
	Inner                []byte
}

// Directed delivers a remote occupant's stanza to a local one. An IQ request becomes pending; a response passes only if
// its request is pending. The error for a private message is a [Deliver] to its sender, for [Room.Bounce] at that node.
func (r *Room) Directed(now time.Time, m Directed) []Effect {
	from, to := r.roster.visible(string(m.From)), r.roster.visible(string(m.To))
	if !from.isRemote() || max(len(m.ID), len(m.Lang)) > r.cfg.Limits.ID {
		return nil
	}
	v := r.cfg.envelope(m.Name, m.Type, from.nick)
	v.ID = m.ID
	v.Lang = m.Lang
	switch {
	case m.Name == "message":
		r.chat.handleRemotePrivate(from, string(m.To), v, m.Inner)
	case m.Name == "iq" && to.isLocal():
		r.relay.handleRemote(now, from, to, v, m.Inner)
	}
	return r.out.take()
}
