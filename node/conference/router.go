package conference

import (
	"errors"
	"slices"
	"strings"
	"time"

	"mellium.im/xmpp/jid"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/conference/preview"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Answerer answers IQs to the domain itself.
type Answerer interface {
	Answer(iq *stanza.Element) *stanza.Element
}

// Router routes the stanzas of all client streams to the domain, the conference focus, a room, its lobby or a room module.
type Router struct {
	rooms    *Rooms
	domain   Answerer
	requests focus.RequestHandler

	previews *preview.Service // nil if the node answers none
}

// NewRouter returns a router into rooms.
func NewRouter(rooms *Rooms, domain Answerer, requests focus.RequestHandler) *Router {
	return &Router{rooms: rooms, domain: domain, requests: requests}
}

// Stanza routes one stanza of s. Its from attribute is the session's JID already.
func (r *Router) Stanza(s Session, st *stanza.Element) {
	defer r.contain(s)
	to, domain := st.Attr("to"), r.rooms.cfg.Domain
	names := mapper.Mapper{Domain: domain}
	found, ok, err := names.Find(to)
	switch main, isLobby := names.FindLobby(to); {
	case err != nil:
		refuse(s, st, "modify", "jid-malformed")
	case ok:
		s.Call(found)
		st.Set("to", found.JID.String())
		r.routeToMeeting(s, st, found.JID.Bare().String(), names)
	case isLobby:
		r.post(s, st, main, func(c *Conference, now time.Time) { c.lobby.handleStanza(now, s, st) })
	case to == "focus."+domain || strings.HasPrefix(to, "focus."+domain+"/"):
		if r.refuseRequest(s, st) || r.handlePreview(s, st) {
			return
		}
		if r.rooms.cfg.Login == nil || !r.handleLogin(s, st) {
			r.answer(s, st, r.requests.HandleIQ)
		}
	case r.rooms.cfg.Modules.At(to, domain) != nil:
		r.routeToModule(s, st, names)
	default:
		r.routeToDomain(s, st, to, names)
	}
}

// routeToDomain answers stanzas without a recipient, and those to the domain, the MUC domain or the client itself. No
// other recipient exists.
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

// routeToModule passes a stanza for the address of a module to the sender's room. Jitsi clients name the room in some
// requests only, which is enough as long as a stream that is in several rooms does so.
func (r *Router) routeToModule(s Session, st *stanza.Element, names mapper.Mapper) {
	if st.Local == "presence" {
		return
	}
	if st.Local == "iq" && st.Child("http://jabber.org/protocol/disco#info", "query") != nil {
		r.answer(s, st, r.domain.Answer)
		return
	}
	rooms := r.rooms.RoomsOf(s.JID())
	if request := st.Child("*", "*"); request != nil && request.Attr("room") != "" {
		named, ok, err := names.Find(request.Attr("room"))
		rooms = slices.DeleteFunc(rooms, func(room string) bool { return !ok || err != nil || room != named.JID.Bare().String() })
	}
	switch len(rooms) {
	case 0:
		refuse(s, st, "cancel", "item-not-found")
	case 1:
		if r.rooms.cfg.Modules.At(st.Attr("to"), names.Domain).Meeting {
			rooms[0], _ = names.Main(rooms[0])
		}
		r.routeToRoom(s, st, rooms[0])
	default:
		refuse(s, st, "modify", "bad-request")
	}
}

// routeToMeeting passes a stanza to a room. The main room decides who enters a breakout room, and roles, kicks and the
// configuration are those of the whole meeting.
func (r *Router) routeToMeeting(s Session, st *stanza.Element, room string, names mapper.Mapper) {
	switch main, place := names.Main(room); {
	case place != "" && isJoin(st):
		r.post(s, st, main, func(c *Conference, now time.Time) {
			c.confirm(now, s.JID(), (*session.Ownership).OnStanza)
			c.breakouts.enter(now, s, st, place)
		})
	case place != "" && muc.IsAdministration(st):
		r.routeToRoom(s, st, main)
	default:
		r.routeToRoom(s, st, room)
	}
}

func (r *Router) routeToRoom(s Session, st *stanza.Element, room string) {
	r.post(s, st, room, func(c *Conference, now time.Time) {
		c.confirm(now, s.JID(), (*session.Ownership).OnStanza)
		if !c.offerStanza(now, s, st) {
			c.sessions.handleStanza(now, s, st)
		}
	})
}

// post queues the event that handles a stanza, or refuses the stanza.
func (r *Router) post(s Session, st *stanza.Element, room string, handle event) {
	apply := streamEvent(s, handle)
	var err error
	if isJoin(st) && r.rooms.refuseJoin(s, st, room) {
		return
	}
	if isJoin(st) {
		err = r.rooms.postJoin(s, room, apply)
	} else {
		err = r.rooms.post(room, false, apply)
	}
	switch {
	case err == nil:
	case errors.Is(err, part.ErrNoRoom):
		if st.Local == "iq" {
			refuse(s, st, "cancel", "item-not-found")
		} else if st.Local == "message" && isChatOnly(s) {
			refuse(s, st, "cancel", "not-acceptable")
		}
	case st.Local == "presence" && !isJoin(st): // Jitsi's client would treat an error as the end of its conference
	default:
		refuse(s, st, "wait", "resource-constraint")
	}
}

func (r *Router) answer(s Session, st *stanza.Element, handler func(*stanza.Element) *stanza.Element) {
	if st.Local != "iq" || !isRequest(st) {
		return
	}
	if reply := handler(st); reply != nil {
		s.Send(reply.Bytes())
	}
}

// Suspended tells the rooms of s that its socket is lost.
func (r *Router) Suspended(s Session) {
	r.rooms.postToRoomsOf(s.JID(), streamEvent(s, func(c *Conference, now time.Time) { c.sessions.suspended(now, s) }))
}

// Resumed tells the rooms of s that it has resumed.
func (r *Router) Resumed(s Session) {
	r.rooms.postToRoomsOf(s.JID(), streamEvent(s, func(c *Conference, now time.Time) { c.resumed(now, s) }))
}

// Closed tells the rooms of s that it has ended for good, and whether the client asked for that.
func (r *Router) Closed(s Session, byClient bool) {
	r.rooms.postToRoomsOf(s.JID(), streamEvent(s, func(c *Conference, now time.Time) { c.sessions.closed(now, s, byClient) }))
}

func isJoin(st *stanza.Element) bool {
	return st.Local == "presence" && st.Attr("type") == "" && st.Child(nsMUC, "x") != nil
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
