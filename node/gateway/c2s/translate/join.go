package translate

import (
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// maxEarlyPresences exceeds the occupants that a room can list.
const maxEarlyPresences = 4096

// join is a join that the room has not accepted yet.
type join struct {
	request *stanza.Element // the client's presence
	// id is that of the presence to the room. It tells the answer from those to an earlier visit.
	id string
	// early are the presences that precede the client's own. They count only if the join succeeds.
	early   []*stanza.Element
	lobby   string // where the client waits; "" if it does not
	knocked bool
	overdue bool // the client's stanzas no longer wait for it
}

// beginJoin asks a room to admit the client. It replaces a join that is still pending.
func (g *Gateway) beginJoin(st *stanza.Element, found mapper.Room, nick string) {
	address := found.JID.String()
	if earlier := g.rooms[address]; earlier != nil {
		g.leaveLobby(earlier)
	} else if len(g.rooms) >= maxRooms {
		g.refuse(st, "wait", "resource-constraint", "too many rooms on one connection")
		return
	}
	r := &room{
		jid: address, as: found.As, wanted: nick, join: &join{request: st},
		occupants: make(map[string]*occupant), endpoints: make(map[string]string),
	}
	r.add(g.cfg.Endpoint, nick)
	g.rooms[address] = r
	g.removedFrom = slices.DeleteFunc(g.removedFrom, func(room string) bool { return room == address })
	g.sendJoin(r, "")
}

// sendJoin sends the client's join, with the password of an invitation if there is one.
func (g *Gateway) sendJoin(r *room, password string) {
	g.joins++
	r.join.id = "join-" + strconv.Itoa(g.joins)
	r.join.lobby = ""
	r.join.early = nil
	x := r.join.request.Child(nsMUC, "x")
	if password != "" {
		x = stanza.New(nsMUC, "x").With(x.Child(nsMUC, "history"), stanza.New(nsMUC, "password").WithText(password))
	}
	presence := g.ownPresence(r.jid, r.wanted, r.join.request).With(x)
	presence.Set("id", r.join.id)
	g.forward(presence)
}

// presenceWhileJoining waits for the room's answer to the join.
func (g *Gateway) presenceWhileJoining(r *room, endpoint string, st *stanza.Element) {
	j := r.join
	switch kind := st.Attr("type"); {
	case endpoint != g.cfg.Endpoint:
		if len(j.early) < maxEarlyPresences {
			j.early = append(j.early, st)
		}
	case kind == "unavailable": // what came so far belongs to an earlier visit
		j.early = nil
	case st.Attr("id") != j.id:
	case kind == "error":
		g.joinRefused(r, st)
	default:
		r.join = nil
		st.Set("id", j.request.Attr("id"))
		for _, p := range append(j.early, st) {
			_, endpoint, _ := strings.Cut(p.Attr("from"), "/")
			g.presenceFromRoom(r, endpoint, p)
		}
	}
}

func (g *Gateway) joinRefused(r *room, refusal *stanza.Element) {
	lobby := ""
	if e := refusal.Child(stanza.Client, "error"); e != nil {
		lobby = childText(e, "*", "lobbyroom")
	}
	if lobby == "" || r.join.knocked {
		g.failJoin(r, refusal)
		return
	}
	r.join.lobby = strings.Clone(lobby)
	r.join.knocked = true
	g.forward(g.ownPresence(lobby, r.wanted, r.join.request).With(stanza.New(nsMUC, "x")))
}

// failJoin passes the error of a stanza on as the answer to the client's join.
func (g *Gateway) failJoin(r *room, refusal *stanza.Element) {
	reply := stanza.New(stanza.Client, "presence", "type", "error", "id", r.join.request.Attr("id"))
	g.deliverFrom(r.address(r.wanted), reply.With(stanza.New(nsMUC, "x"), refusal.Child(stanza.Client, "error")))
	g.forward(g.unavailable(r.jid)) // a join that this one replaced may have succeeded
	delete(g.rooms, r.jid)
}

// presenceFromLobby follows the client's wait; see signaling/lobby.
func (g *Gateway) presenceFromLobby(lobby string, st *stanza.Element) {
	main, _ := g.mapper.FindLobby(lobby)
	r := g.rooms[main]
	if r == nil || r.join == nil || r.join.lobby == "" {
		return
	}
	x := st.Child(nsUser, "x")
	switch {
	case st.Attr("type") == "error":
		g.failJoin(r, st)
	case st.Attr("type") == "":
		for _, kind := range []string{"headline", "groupchat"} { // some clients hold a room's chat back until they are in it
			notice := stanza.New(stanza.Client, "body").WithText("This room has a lobby. You enter when a moderator admits you.")
			g.deliverFrom(r.as, stanza.New(stanza.Client, "message", "type", kind).With(notice))
		}
	case hasStatus(x, "307"):
		g.failJoin(r, stanza.ErrorReply(st, "auth", "registration-required", "a moderator has denied the request to join"))
	case x == nil || x.Child(nsUser, "destroy") == nil: // the answer to leaving it before
	case x.Child(nsUser, "destroy").Attr("jid") != "": // the lobby is off
		g.sendJoin(r, "")
	default:
		g.failJoin(r, stanza.ErrorReply(st, "cancel", "item-not-found", "the meeting has ended"))
	}
}

func (g *Gateway) leaveLobby(r *room) {
	if r.join != nil && r.join.lobby != "" {
		g.forward(g.unavailable(r.join.lobby))
	}
}

// leave confirms at once that the client has left, so that it can join again before the room has answered.
func (g *Gateway) leave(r *room, request *stanza.Element) {
	g.leaveLobby(r)
	g.forward(g.unavailable(r.jid).With(request.Child(stanza.Client, "status")))
	x := stanza.New(nsUser, "x").With(stanza.New(nsUser, "item", "affiliation", "none", "role", "none"), status("110"))
	g.deliverFrom(r.address(r.nickOf(g.cfg.Endpoint)), stanza.New(stanza.Client, "presence", "type", "unavailable", "id", request.Attr("id")).With(x))
	delete(g.rooms, r.jid)
}

func (g *Gateway) unavailable(room string) *stanza.Element {
	return stanza.New(stanza.Client, "presence", "to", room+"/"+g.cfg.Endpoint, "type", "unavailable")
}

func status(code string) *stanza.Element { return stanza.New(nsUser, "status", "code", code) }

func hasStatus(x *stanza.Element, code string) bool {
	return x != nil && slices.ContainsFunc(x.Children, func(e *stanza.Element) bool { return e.Local == "status" && e.Attr("code") == code })
}
