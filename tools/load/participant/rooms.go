package participant

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const nsJitmeet = "http://jitsi.org/jitmeet"

// InRoom reports whether the participant is in the room that [Participant.RoomJID] names, and not on its way out.
func (p *Participant) InRoom() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.inRoom
}

// isLeaving reports whether the participant waits for its room to confirm that it has left.
func (p *Participant) isLeaving() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.leaving
}

// Switch changes to another room of the meeting as Jitsi Meet does: it leaves, waits for the confirmation, and joins.
// It does not wait itself.
func (p *Participant) Switch(room string) {
	p.mu.Lock()
	p.nextRoom = room
	leaves := p.inRoom && room != p.RoomJID()
	if leaves {
		p.inRoom, p.switching, p.leaving = false, true, true
	} else if p.inRoom {
		p.nextRoom = ""
	}
	p.mu.Unlock()
	if leaves {
		p.endSession()
		p.stream.Send(`<presence to="` + p.RoomJID() + `/` + p.Endpoint() + `" type="unavailable" xmlns="jabber:client"><status>switch_room</status></presence>`)
	}
}

// follow handles the stanzas that lead the participant into a room, and reports whether st needs nothing more.
func (p *Participant) follow(st *stanza.Element) bool {
	kind := st.Attr("type")
	switch x := st.Child(nsMUCUser, "x"); {
	case st.Local == "message" && x != nil && x.Child(nsMUCUser, "invite") != nil && !p.InRoom():
		password := ""
		if e := x.Child(nsMUCUser, "password"); e != nil {
			password = e.Text
		}
		p.sendPresence("{}", true, password)
		return true
	case st.Local == "message":
		p.followMove(st)
	case st.Local != "presence" || st.Attr("from") != p.RoomJID()+"/"+p.Endpoint():
	case kind == "error":
		return p.knock(st) || p.returnToMain()
	case kind == "unavailable":
		return p.enterNext()
	case p.isLeaving():
		return true
	default:
		p.presence(st)
		p.mu.Lock()
		next := p.nextRoom
		p.mu.Unlock()
		if next != "" { // it was asked to go elsewhere while it entered
			p.Switch(next)
		}
		return true
	}
	return false
}

func (p *Participant) followMove(st *stanza.Element) {
	e := st.Child(nsJitmeet, "json-message")
	if e == nil || !p.cfg.FollowMoves || st.Attr("from") != "breakout."+p.cfg.Domain || !strings.Contains(e.Text, "/move-to-room") {
		return
	}
	var move struct{ Event, RoomJID string }
	if json.Unmarshal([]byte(e.Text), &move) == nil && strings.HasSuffix(move.Event, "/move-to-room") {
		p.Switch(move.RoomJID)
	}
}

// knock joins the lobby that a refusal names.
func (p *Participant) knock(errorPresence *stanza.Element) bool {
	e := errorPresence.Child(stanza.Client, "error")
	if e == nil || !p.cfg.Knock || e.Child(nsJitmeet, "lobbyroom") == nil {
		return false
	}
	p.JoinLobby(e.Child(nsJitmeet, "lobbyroom").Text)
	return true
}

// JoinLobby enters a lobby, as a guest or as a moderator.
func (p *Participant) JoinLobby(lobby string) {
	p.stream.Send(fmt.Sprintf(`<presence to="%s/%s" xmlns="jabber:client"><x xmlns="%s"/><nick xmlns="http://jabber.org/protocol/nick">%s</nick></presence>`,
		lobby, p.Endpoint(), nsMUC, escape(p.cfg.Name)))
}

// returnToMain answers the refusal of a breakout room.
func (p *Participant) returnToMain() bool {
	main := p.cfg.Room + "@conference." + p.cfg.Domain
	if p.RoomJID() == main {
		return false
	}
	p.mu.Lock()
	p.nextRoom, p.switching = main, true
	p.mu.Unlock()
	return p.enterNext()
}

// enterNext joins the room that the participant has left the last one for.
func (p *Participant) enterNext() bool {
	p.mu.Lock()
	next := p.nextRoom
	enters := p.switching && next != ""
	if enters {
		p.nextRoom, p.declared, p.leaving = "", true, false
		p.room.Store(&next)
		clear(p.occupants)
	}
	p.mu.Unlock()
	if enters {
		p.endSession()
		p.stream.Send(fmt.Sprintf(`<iq id="%s" to="focus.%s" type="set" xmlns="jabber:client"><conference room="%s" xmlns="%s"/></iq>`, p.stream.NewID(), p.cfg.Domain, next, nsFocus))
		p.sendPresence(cmp.Or(p.sourceInfo(), "{}"), true, "") // as the page does
	}
	return enters
}
