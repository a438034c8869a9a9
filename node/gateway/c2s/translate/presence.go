package translate

import (
	"slices"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// presenceToRoom translates a join, a departure, or a change of nick or status.
func (g *Gateway) presenceToRoom(st *stanza.Element, found mapper.Room, nick string) {
	r, x := g.rooms[found.JID.String()], st.Child(nsMUC, "x")
	switch kind := st.Attr("type"); {
	case kind == "unavailable" && r != nil:
		g.leave(r, st)
	case kind != "":
	case nick == "":
		g.refuse(st, "modify", "jid-malformed", "a room is joined with a nick")
	case nickFor(nick) != nick:
		g.refuse(st, "modify", "not-acceptable", "the nick is too long, or begins or ends with a space")
	case x != nil && (r == nil || r.join != nil):
		g.beginJoin(st, found, nick)
	case r == nil && slices.Contains(g.removedFrom, found.JID.String()): // a change of status does not undo a kick
		g.refuse(st, "cancel", "item-not-found", "not in the room")
	case r == nil: // the join of groupchat 1.0
		g.beginJoin(st.With(stanza.New(nsMUC, "x")), found, nick)
	case r.join != nil && nick == r.wanted:
	case r.join != nil:
		g.beginJoin(st.With(r.join.request.Child(nsMUC, "x")), found, nick)
	case r.freeNick(g.cfg.Endpoint, nick) != nick:
		g.refuse(st, "cancel", "conflict", "")
	default:
		if x != nil { // the client wants everybody's presence again (XEP-0045 7.2.1)
			for _, o := range r.occupants {
				o.presence = ""
			}
		}
		r.wanted = nick
		g.forward(g.ownPresence(r.jid, nick, st).With(x))
	}
}

// ownPresence returns the client's presence as a room or a lobby wants it.
func (g *Gateway) ownPresence(room, nick string, st *stanza.Element) *stanza.Element {
	return stanza.New(stanza.Client, "presence", "to", room+"/"+g.cfg.Endpoint, "id", st.Attr("id")).With(
		stanza.New(nsNick, "nick").WithText(nick), st.Child(stanza.Client, "show"), st.Child(stanza.Client, "status"))
}

func (g *Gateway) presenceFromRoom(r *room, endpoint string, st *stanza.Element) {
	x, own := st.Child(nsUser, "x"), endpoint == g.cfg.Endpoint
	switch kind := st.Attr("type"); {
	case endpoint == muc.FocusNick:
	case r.join != nil:
		g.presenceWhileJoining(r, endpoint, st)
	case kind == "error":
		g.deliverFrom(r.address(r.wanted), st.With(stanza.New(nsMUC, "x")))
	case x == nil, g.isRecorder(x):
	case kind == "":
		g.showOccupant(r, endpoint, st, x)
	case r.occupants[endpoint] != nil:
		g.deliverFrom(r.address(r.nickOf(endpoint)), g.plainPresence(r, st, x, own))
		r.remove(endpoint)
		if own {
			delete(g.rooms, r.jid)
			g.removedFrom = append(g.removedFrom[max(0, len(g.removedFrom)-maxRooms+1):], r.jid)
		}
	}
}

// isRecorder reports whether a muc#user element is that of an occupant who stands for a recording or a stream.
func (g *Gateway) isRecorder(x *stanza.Element) bool {
	item := x.Child(nsUser, "item")
	return item != nil && strings.HasSuffix(bare(item.Attr("jid")), "@"+recording.HiddenDomain(g.cfg.Domain))
}

// showOccupant tells the client of an occupant's arrival, or of what has changed.
func (g *Gateway) showOccupant(r *room, endpoint string, st, x *stanza.Element) {
	name, own := childText(st, nsNick, "nick"), endpoint == g.cfg.Endpoint
	presence := g.plainPresence(r, st, x, own)
	before := r.occupants[endpoint]
	o := before
	if before == nil || before.name != name {
		o = r.add(endpoint, name)
	}
	if item := x.Child(nsUser, "item"); item != nil {
		o.jid = strings.Clone(g.innerJID(item.Attr("jid")))
		o.role = strings.Clone(item.Attr("role"))
	}
	if before != nil && before.nick != o.nick {
		g.deliverFrom(r.address(before.nick), nickChange(x, o.nick, own))
	}
	if content := string(presence.Inner()); own || content != o.presence {
		o.presence = content
		g.deliverFrom(r.address(o.nick), presence)
	}
}

// nickChange returns the presence that ends an occupant's old nick (XEP-0045 7.6).
func nickChange(x *stanza.Element, nick string, own bool) *stanza.Element {
	item := stanza.New(nsUser, "item", "nick", nick)
	if old := x.Child(nsUser, "item"); old != nil {
		for _, name := range []string{"affiliation", "role", "jid"} {
			item.Set(name, old.Attr(name))
		}
	}
	change := stanza.New(nsUser, "x").With(item, status("303"))
	if own {
		change.With(status("110"))
	}
	return stanza.New(stanza.Client, "presence", "type", "unavailable").With(change)
}

// plainPresence returns an occupant's presence without what only a conference client understands.
func (g *Gateway) plainPresence(r *room, st, x *stanza.Element, own bool) *stanza.Element {
	presence := stanza.New(stanza.Client, "presence", "type", st.Attr("type"))
	if own {
		presence.Set("id", st.Attr("id"))
	}
	if item := x.Child(nsUser, "item"); item != nil {
		if own {
			item.Set("jid", g.cfg.Bound)
		}
		if actor := item.Child(nsUser, "actor"); actor != nil {
			actor.Set("nick", r.nickOf(actor.Attr("nick")))
		}
	}
	// Status 201 would tell the client that the room is locked until it has configured it.
	x.Keep(func(e *stanza.Element) bool { return e.Attr("code") != "201" })
	return presence.With(x, st.Child(stanza.Client, "show"), st.Child(stanza.Client, "status"), st.Child(nsOccupantID, "occupant-id"))
}
