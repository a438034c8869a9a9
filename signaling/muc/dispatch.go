package muc

import (
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxType is the longest type attribute of a message that other nodes accept.
const maxType = 64

// request is a stanza that a client sent to the room, to one of its occupants or to a module.
type request struct {
	*stanza.Element
	now    time.Time
	from   string    // real full JID
	sender *occupant // nil unless from is in the room
	nick   string    // of the recipient, "" for the room itself
	kind   string    // the type attribute
	claim  *Claim    // nil unless the client holds tickets
}

// Handle applies a stanza that the full JID from sent to the room, to one of its occupants or to a module. It retains
// st only inside the returned effects. If from is a remote occupant, only a [Command] is applied, and the stanza
// delivered to it is the answer.
func (r *Room) Handle(now time.Time, from string, st *stanza.Element) []Effect {
	return r.handle(request{Element: st, now: now, from: from})
}

// Redeem is [Room.Handle] for the join of a client that holds tickets. The caller has checked that the claim is for
// this meeting.
func (r *Room) Redeem(now time.Time, from string, join *stanza.Element, claim Claim) []Effect {
	return r.handle(request{Element: join, now: now, from: from, claim: &claim})
}

func (r *Room) handle(req request) []Effect {
	req.sender = r.roster.jids[req.from]
	req.nick = resource(req.Attr("to"))
	req.kind = req.Attr("type")
	if refusal := r.dispatch(req); refusal != nil {
		r.out.emit(errorReply(req.from, req.Element, refusal)...)
	} else if req.sender == nil && req.Local == "presence" {
		r.sequencer.redeemGrant(req)
	}
	return r.finish()
}

func (r *Room) dispatch(req request) *module.Refusal {
	o, m := req.sender, r.cfg.Modules.At(req.Attr("to"), r.cfg.Domain)
	if m == nil && req.nick == FocusNick && o != nil && !o.isAway() {
		m = r.cfg.Modules.ForFocus(req.Element)
	}
	switch {
	case m != nil:
		return r.sequencer.handleModule(m, req)
	case o != nil && !o.local && (!r.state.isSequencer || !req.isCommand()):
		if req.Local == "presence" && req.kind != "" {
			return nil
		}
		return servedElsewhere()
	case o != nil && o.local && o.isAway() && !req.isAllowedWhileAway():
		if req.Local == "presence" {
			return nil
		}
		return notInRoom()
	case req.Local == "presence":
		return r.entrance.handlePresence(req)
	case req.Local == "message":
		return r.dispatchMessage(req)
	case req.Local == "iq":
		return r.dispatchIQ(req)
	}
	return nil
}

func (r *Room) dispatchMessage(req request) *module.Refusal {
	switch {
	case req.kind == "error":
		return nil
	case req.sender == nil:
		return notInRoom()
	case r.cfg.isFocusNick(req.nick):
		r.relay.toFocus(req)
		return nil
	case len(req.kind) > maxType:
		return refuse("modify", "bad-request", "unknown type")
	case req.isInvitation():
		return r.admin.invite(req)
	case req.nick == "" && req.kind != "groupchat":
		return refuse("cancel", "feature-not-implemented", "only groupchat is sent to a room")
	case req.nick != "" && req.kind == "groupchat":
		return refuse("modify", "bad-request", "groupchat is sent to the room")
	}
	return r.chat.handle(req)
}

func (r *Room) dispatchIQ(req request) *module.Refusal {
	switch id := req.Attr("id"); {
	case req.isResponse():
		r.relay.handleResponse(req)
		return nil
	case req.kind != "get" && req.kind != "set":
		return refuse("modify", "bad-request", "unknown type")
	case id == "" || len(id) > r.cfg.Limits.ID:
		return refuse("modify", "bad-request", "an id is needed, and a short one")
	case req.nick != "":
		return r.relay.handleRequest(req)
	case len(req.Children) == 0:
		return refuse("modify", "bad-request", "nothing is asked")
	}
	switch q, get := req.Children[0], req.kind == "get"; {
	case get && q.Is(nsPing, "ping"):
		r.out.result(req, nil)
	case get && (q.Is(nsDiscoInfo, "query") || q.Is(nsDiscoItems, "query")) && q.Attr("node") != "":
		return refuse("cancel", "item-not-found", "no such node")
	case get && q.Is(nsDiscoInfo, "query"):
		r.out.result(req, r.disco.info(req.sender != nil))
	case get && q.Is(nsDiscoItems, "query"):
		r.out.result(req, r.disco.items(req.sender != nil))
	case get && q.Is(module.NSChat, "history"):
		return r.history.handlePage(req, q)
	case IsAdministration(req.Element):
		return r.admin.handle(req, q)
	default:
		return unavailable()
	}
	return nil
}

// IsAdministration reports whether st is a muc#admin or muc#owner request to a room.
func IsAdministration(st *stanza.Element) bool {
	q := st.Child("*", "*")
	return st.Local == "iq" && resource(st.Attr("to")) == "" && q != nil && (q.Is(nsAdmin, "query") || q.Is(nsOwner, "query"))
}

// isInvitation reports whether req is a mediated invitation (XEP-0045 7.8.2).
func (req request) isInvitation() bool {
	x := req.Child(nsUser, "x")
	return req.Local == "message" && (req.kind == "" || req.kind == "normal") && req.nick == "" && x != nil && x.Child(nsUser, "invite") != nil
}

func (req request) isSubjectChange() bool {
	return req.Local == "message" && req.kind == "groupchat" && req.nick == "" && req.Child(nsClient, "subject") != nil && req.Child(nsClient, "body") == nil
}

func (req request) isResponse() bool {
	return req.Local == "iq" && (req.kind == "result" || req.kind == "error")
}

// isCommand reports whether a node forwards req to the sequencer's room as a [Command].
func (req request) isCommand() bool {
	return req.isInvitation() || req.isSubjectChange() || req.kind == "set" && IsAdministration(req.Element)
}

// isAllowedWhileAway reports whether req is about the whole meeting, a join, or the answer to what the focus asked
// before the occupant left this room.
func (req request) isAllowedWhileAway() bool {
	return IsAdministration(req.Element) || req.isInvitation() || req.isResponse() && req.nick == FocusNick ||
		req.Local == "presence" && req.kind == "" && req.Child(nsMUC, "x") != nil
}

// FailCommand answers a local client's [Command] that no other node accepted. A conference client's message gets no
// answer: it sees that the subject has not changed.
func (r *Room) FailCommand(_ time.Time, jid string, st *stanza.Element) []Effect {
	if o := r.roster.jids[jid]; st.Local != "iq" && (o == nil || !o.chatOnly) {
		return nil
	}
	return errorReply(jid, st, refuse("wait", "remote-server-timeout", "the node that decides cannot be reached"))
}

func refuse(kind, condition, text string) *module.Refusal {
	return &module.Refusal{Type: kind, Condition: condition, Text: text}
}

func notInRoom() *module.Refusal   { return refuse("cancel", "not-acceptable", "not in the room") }
func unavailable() *module.Refusal { return refuse("cancel", "service-unavailable", "") }

func forbidden(text string) *module.Refusal { return refuse("auth", "forbidden", text) }

func tooLarge(what string) *module.Refusal {
	return refuse("modify", "policy-violation", what+" too large")
}

func servedElsewhere() *module.Refusal {
	return refuse("cancel", "conflict", "in the room at another node")
}
