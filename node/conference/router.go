package conference

import (
	"errors"
	"strings"
	"time"

	"mellium.im/xmpp/jid"

	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Answerer answers IQs to the domain itself.
type Answerer interface {
	Answer(iq *stanza.Element) *stanza.Element
}

// Router takes the stanzas of every client stream to where they belong: the domain, the conference focus or a room.
type Router struct {
	rooms  *Rooms
	domain Answerer
	desk   focus.Desk
}

// NewRouter returns a router into rooms.
func NewRouter(rooms *Rooms, domain Answerer, desk focus.Desk) *Router {
	return &Router{rooms: rooms, domain: domain, desk: desk}
}

// Stanza routes one stanza of s. Its from is the session's JID already.
func (r *Router) Stanza(s Session, st *stanza.Element) {
	defer r.contain(s)
	to, domain := st.Attr("to"), r.rooms.cfg.Domain
	names := mapper.Mapper{Domain: domain}
	found, ok, err := names.Find(to)
	switch {
	case err != nil:
		refuse(s, st, "modify", "jid-malformed")
	case ok:
		s.Call(found)
		st.Set("to", found.JID.String())
		r.routeToRoom(s, st, found.JID.Bare().String())
	case to == "focus."+domain || strings.HasPrefix(to, "focus."+domain+"/"):
		if r.refuseRequest(s, st) {
			return
		}
		if r.rooms.cfg.Login == nil || !r.handleLogin(s, st) {
			r.answer(s, st, r.desk.IQ)
		}
	default:
		r.routeToDomain(s, st, to, names)
	}
}

// routeToDomain answers what is said to nobody, to the domain, to the rooms' domain, or to the client itself. There is nobody else.
func (r *Router) routeToDomain(s Session, st *stanza.Element, to string, names mapper.Mapper) {
	if names.Serves(to) || to == "" || to == names.Domain {
		r.answer(s, st, r.domain.Answer)
		return
	}
	switch addr, err := jid.Parse(to); {
	case err != nil:
		refuse(s, st, "modify", "jid-malformed")
	case addr.Bare().String() == bare(s.JID()):
		r.answer(s, st, r.domain.Answer)
	default:
		refuse(s, st, "cancel", "service-unavailable")
	}
}

func (r *Router) routeToRoom(s Session, st *stanza.Element, room string) {
	apply := func(c *Conference, now time.Time) { c.stanza(now, s, st) }
	var err error
	joins := st.Local == "presence" && st.Attr("type") == "" && st.Child("http://jabber.org/protocol/muc", "x") != nil
	if joins && r.rooms.refuseJoin(s, st, room) {
		return
	}
	if joins {
		err = r.rooms.postJoin(s, room, apply)
	} else {
		err = r.rooms.post(room, false, apply)
	}
	switch {
	case err == nil:
	case errors.Is(err, errNoRoom):
		if st.Local == "iq" {
			refuse(s, st, "cancel", "item-not-found")
		}
	case st.Local == "presence" && !joins: // Jitsi's client takes an error for the end of its conference
	default:
		refuse(s, st, "wait", "resource-constraint")
	}
}

func (r *Router) answer(s Session, st *stanza.Element, by func(*stanza.Element) *stanza.Element) {
	if st.Local != "iq" || !isRequest(st) {
		return
	}
	if reply := by(st); reply != nil {
		s.Send(reply.Bytes())
	}
}

// Suspended tells the rooms of s that its socket is lost.
func (r *Router) Suspended(s Session) {
	r.rooms.postToRoomsOf(s.JID(), func(c *Conference, now time.Time) { c.suspended(now, s) })
}

// Resumed tells the rooms of s that its socket is back.
func (r *Router) Resumed(s Session) {
	r.rooms.postToRoomsOf(s.JID(), func(c *Conference, now time.Time) { c.resumed(now, s) })
}

// Closed tells the rooms of s that it is gone for good; asked says that the client wanted it.
func (r *Router) Closed(s Session, asked bool) {
	r.rooms.postToRoomsOf(s.JID(), func(c *Conference, now time.Time) { c.closed(now, s, asked) })
}

func isRequest(iq *stanza.Element) bool {
	t := iq.Attr("type")
	return t == "get" || t == "set"
}

func refuse(s Session, st *stanza.Element, kind, condition string) {
	t := st.Attr("type")
	if t == "error" || st.Local == "iq" && !isRequest(st) {
		return
	}
	s.Send(stanza.ErrorReply(st, kind, condition, "").Bytes())
}

func bare(full string) string {
	b, _, _ := strings.Cut(full, "/")
	return b
}
