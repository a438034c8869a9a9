package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/lobby"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// waitingRoom drives the room's lobby (signaling/lobby). Its guests keep the conference open, but are in no roster.
type waitingRoom struct {
	*core
	part.Base
	*lobby.Lobby
	access *access

	guests map[string]Session   // by full JID
	users  map[string]string    // their [muc.Rights].User
	grace  map[string]time.Time // when the [lobbyGrace] of former guests ends
}

// Status implements [lobby.Meeting].
func (w *waitingRoom) Status() lobby.Status {
	return lobby.Status{
		On: w.MUC.Admission().HasLobby(), Occupied: w.MUC.Admission().IsOpen() || w.MUC.HasMedia(),
		Password: module.FieldPassword.Get(w.Replica), Ended: room.FieldDestroyed.Get(w.Replica).At,
	}
}

// Standing implements [lobby.Meeting].
func (w *waitingRoom) Standing(jid string) (s lobby.Standing) {
	o, present := w.MUC.OccupantByJID(jid)
	s.Occupant = present && o.Local
	s.Moderator = o.Local && o.Moderator()
	s.Member, s.Banned = w.MUC.Admission().Standing(jid)
	s.Banned = s.Banned || w.MUC.Admission().IsBanned(w.users[jid])
	return s
}

func (w *waitingRoom) isLoggedIn(jid string) bool {
	s := w.roster.session(jid)
	return s != nil && w.cfg.rightsOf(s.Person(), w.JID).Identity != nil
}

// handleStanza applies a stanza that a client sent to the lobby.
func (w *waitingRoom) handleStanza(now time.Time, from Session, st *stanza.Element) {
	if w.refuseLapsed(from, st) {
		return
	}
	w.roster.withAsker(from, func() {
		if isJoin(st) && !w.access.mayEnter(from.JID()) {
			refuse(from, st, "auth", "forbidden")
			return
		}
		if isJoin(st) && w.roster.byJID[from.JID()] == nil && w.guests[from.JID()] == nil {
			if w.access.refuseRetired(now, from.JID(), st) {
				return
			}
			if refusal := w.MUC.Admission().RefuseStranger(st); refusal != nil {
				from.Send(refusal.Bytes())
				return
			}
		}
		w.apply(now, w.Handle(now, from.JID(), st))
	})
}

func (w *waitingRoom) handleFrame(now time.Time, from identity.Name, f wire.Lobby) {
	w.apply(now, w.Receive(now, from, lobby.Publish{Guests: f.Guests, Denied: f.Denied}))
}

func (w *waitingRoom) closed(now time.Time, s Session) {
	if w.guests[s.JID()] == s {
		w.apply(now, w.Remove(s.JID()))
	}
}

func (w *waitingRoom) IsHolding() bool { return w.Waiting() > 0 || len(w.grace) > 0 }

func (w *waitingRoom) Next(time.Time) time.Time { return w.Lobby.Next() }

func (w *waitingRoom) Tick(now time.Time) {
	if w.stopping {
		for _, s := range w.guests {
			w.closed(now, s)
		}
	}
	w.apply(now, w.Lobby.Tick(now))
	w.endGrace(now)
	w.Effects.ApplyMUC(now, w.MUC.Admission().SetCallersWait(w.HasCallers()))
}

// withdraw tells the other nodes that the last guest has gone, which the conference may not stay open for.
func (w *waitingRoom) withdraw() {
	if w.guests != nil {
		w.publish(lobby.Publish{})
	}
}

func (w *waitingRoom) publish(p lobby.Publish) {
	w.Peers.Broadcast(wire.Lobby{Room: w.JID, Guests: p.Guests, Denied: p.Denied})
}

func (w *waitingRoom) apply(now time.Time, effects []lobby.Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case lobby.Deliver:
			if s := w.roster.session(e.To); s != nil {
				s.Send(e.Stanza)
			} else if s := w.guests[e.To]; s != nil {
				s.Send(e.Stanza)
			}
		case lobby.Knocked:
			if w.guests == nil {
				w.guests = make(map[string]Session)
				w.users = make(map[string]string)
				w.grace = make(map[string]time.Time)
			}
			w.guests[e.JID] = w.roster.askers[e.JID]
			w.users[e.JID] = w.MUC.Admission().UserOf(w.cfg.rightsOf(w.guests[e.JID].Person(), w.JID))
			w.streams.add(e.JID)
			w.Register()
		case lobby.Left:
			w.beginGrace(now, e.JID)
			delete(w.guests, e.JID)
			delete(w.users, e.JID)
			w.streams.remove(e.JID)
		case lobby.Denied:
			for o := range part.All[part.LobbyObserver](&w.Room) {
				o.Denied(e)
			}
		case lobby.Publish:
			w.publish(e)
		}
	}
}
