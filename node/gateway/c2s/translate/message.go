package translate

import (
	"strings"

	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// sendToRoom passes a message or a request to a room, or to one of its occupants.
func (g *Gateway) sendToRoom(st *stanza.Element, found mapper.Room, nick string) {
	to := found.JID.String()
	r := g.rooms[to]
	switch {
	case r == nil && (nick != "" || st.Local == "message"):
		g.refuse(st, "cancel", "not-acceptable", "not in the room")
		return
	case nick != "" && r.endpointOf(nick) == "":
		g.refuse(st, "cancel", "item-not-found", "")
		return
	case nick != "":
		to += "/" + r.endpointOf(nick)
	}
	if query := st.Child(nsAdmin, "query"); query != nil && r != nil {
		for _, item := range query.Children {
			name := item.Attr("nick")
			if name != "" && r.endpointOf(name) == "" {
				g.refuse(st, "cancel", "item-not-found", "")
				return
			}
			item.Set("nick", r.endpointOf(name))
		}
	}
	g.aliases.Learn(found)
	st.Set("to", to)
	g.forward(st)
}

func (g *Gateway) messageFromRoom(r *room, endpoint string, st *stanza.Element) {
	kind := st.Attr("type")
	if r.join != nil && kind != "error" {
		if x := st.Child(nsUser, "x"); x != nil && x.Child(nsUser, "invite") != nil && endpoint == "" && r.join.lobby != "" {
			g.sendJoin(r, childText(x, nsUser, "password"))
		}
		return
	}
	nick := r.nickOf(endpoint)
	switch {
	case endpoint == "", endpoint == muc.FocusNick:
		nick = ""
	case r.occupants[endpoint] == nil: // the history names those who have left
		nick = r.freeNick(endpoint, childText(st, nsNick, "nick"))
	}
	st.Keep(func(e *stanza.Element) bool {
		return e.Space != nsNick && !strings.HasPrefix(e.Space, "http://jitsi.org/") && !strings.HasPrefix(e.Space, "urn:atoll:")
	})
	if !hasContent(st) {
		return
	}
	if delay := st.Child(nsDelay, "delay"); delay != nil {
		delay.Set("from", r.as)
	}
	if id := st.Child(nsStanzaID, "stanza-id"); id != nil {
		id.Set("by", r.as)
	}
	if nick != "" && kind != "groupchat" && kind != "error" {
		st.With(stanza.New(nsUser, "x")) // XEP-0045 7.5
	}
	g.deliverFrom(r.address(nick), st)
}

// hasContent reports whether a message has more than what the room adds to all.
func hasContent(st *stanza.Element) bool {
	for _, e := range st.Children {
		if e.Space != nsDelay && !e.Is(nsStanzaID, "stanza-id") {
			return true
		}
	}
	return false
}
