package lobby

import (
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	nsMUC     = "http://jabber.org/protocol/muc"
	nsUser    = "http://jabber.org/protocol/muc#user"
	nsAdmin   = "http://jabber.org/protocol/muc#admin"
	nsNick    = "http://jabber.org/protocol/nick"
	nsJitmeet = "http://jitsi.org/jitmeet"
)

// Handle applies a stanza that a local client sent to the lobby. The caller has checked that the login rules let the
// client enter the room.
func (l *Lobby) Handle(now time.Time, from string, st *stanza.Element) []Effect {
	kind := st.Attr("type")
	switch query := st.Child(nsAdmin, "query"); {
	case st.Local == "presence":
		return l.handlePresence(now, from, st)
	case kind == "error", st.Local == "iq" && kind == "result":
		return nil
	case st.Local == "iq" && kind == "set" && query != nil:
		if item := query.Child(nsAdmin, "item"); item != nil && item.Attr("role") == "none" {
			return l.deny(from, st, item)
		}
	}
	return refuse(from, st, "cancel", "service-unavailable", "")
}

func (l *Lobby) handlePresence(now time.Time, from string, st *stanza.Element) []Effect {
	_, resource, _ := strings.Cut(st.Attr("to"), "/")
	nick, err := room.ParseEndpointID(strings.Clone(resource))
	kind, joins := st.Attr("type"), st.Child(nsMUC, "x") != nil
	switch standing := l.cfg.Meeting.Standing(from); {
	case kind == "unavailable" && err == nil: // always answered, because Jitsi's client waits for that
		return append([]Effect{l.ownDeparture(from, nick, nil)}, l.Remove(from)...)
	case kind != "", !joins && l.guests[from] == nil:
		return nil
	case err != nil:
		return refuse(from, st, "modify", "not-acceptable", "a nick has eight hexadecimal digits")
	case joins && !l.cfg.Meeting.Status().On && !l.isCaller(from) && (!standing.Moderator || !l.HasCallers()):
		return refuse(from, st, "cancel", "not-allowed", "the room has no lobby", stanza.New(nsJitmeet, "room-does-not-exist"))
	case standing.Moderator:
		l.hosts = put(l.hosts, strings.Clone(from), &host{nick: nick})
		l.version++
		return []Effect{l.ownPresence(from, nick, "owner", "moderator")}
	case standing.Occupant, standing.Banned:
		return refuse(from, st, "auth", "forbidden", "")
	}
	return l.knock(now, from, nick, st)
}

func (l *Lobby) presence(to string, nick room.EndpointID, kind string, children ...*stanza.Element) Deliver {
	p := stanza.New(stanza.Client, "presence", "from", l.cfg.JID+"/"+string(nick), "to", to, "type", kind)
	return Deliver{To: to, Stanza: p.With(children...).Bytes()}
}

func mucUser(affiliation, role, jid string, more ...*stanza.Element) *stanza.Element {
	return stanza.New(nsUser, "x").With(stanza.New(nsUser, "item", "affiliation", affiliation, "role", role, "jid", jid)).With(more...)
}

func self() *stanza.Element   { return stanza.New(nsUser, "status", "code", "110") }
func kicked() *stanza.Element { return stanza.New(nsUser, "status", "code", "307") }

func destroy(reason, venue string) *stanza.Element {
	return stanza.New(nsUser, "destroy", "jid", venue).With(stanza.New(nsUser, "reason").WithText(reason))
}

func (l *Lobby) ownPresence(jid string, nick room.EndpointID, affiliation, role string) Deliver {
	return l.presence(jid, nick, "", mucUser(affiliation, role, jid, self()))
}

func (l *Lobby) ownDeparture(jid string, nick room.EndpointID, why *stanza.Element) Deliver {
	return l.presence(jid, nick, "unavailable", mucUser("none", "none", jid, why, self()))
}

func (l *Lobby) guestPresence(to string, g room.Guest) Deliver {
	children := []*stanza.Element{mucUser("none", "participant", g.JID), stanza.New(nsNick, "nick").WithText(g.Name)}
	if g.Email != "" {
		children = append(children, stanza.New(stanza.Client, "email").WithText(g.Email))
	}
	if g.LoggedIn { // as in the room, but without saying as whom
		children = append(children, stanza.New(stanza.Client, "identity"))
	}
	return l.presence(to, g.Nick, "", children...)
}

func (l *Lobby) guestDeparture(to string, nick room.EndpointID) Deliver {
	return l.presence(to, nick, "unavailable", mucUser("none", "none", ""))
}

// invitation is the message that tells a guest to join (XEP-0045 7.8.2).
func (l *Lobby) invitation(to, password string) Deliver {
	x := stanza.New(nsUser, "x").With(stanza.New(nsUser, "invite", "from", l.cfg.Venue))
	if password != "" {
		x.With(stanza.New(nsUser, "password").WithText(password))
	}
	return Deliver{To: to, Stanza: stanza.New(stanza.Client, "message", "from", l.cfg.Room, "to", to).With(x).Bytes()}
}

func refuse(from string, st *stanza.Element, kind, condition, text string, extra ...*stanza.Element) []Effect {
	return answer(from, stanza.ErrorReply(st, kind, condition, text, extra...))
}

func answer(to string, reply *stanza.Element) []Effect {
	reply.Set("to", to)
	return []Effect{Deliver{To: to, Stanza: reply.Bytes()}}
}
