package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/wire"
	"github.com/atoll-mesh/atoll/signaling/lobby"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// waitingRoom drives the room's lobby (signaling/lobby). Its guests keep the conference open, but are in no roster.
type waitingRoom struct {
	*env
	*lobby.Lobby
	muc      *muc.Room
	replica  *room.Replica
	roster   *roster
	peers    *peers
	streams  streamIndex
	access   interface{ mayEnter(jid string) bool }
	sessions interface{ isStopping() bool }
	state    interface{ register() }

	guests map[string]Session // by full JID
	users  map[string]string  // their [muc.Rights].User
}

// Status implements [lobby.Meeting].
func (w *waitingRoom) Status() lobby.Status {
	return lobby.Status{
		On: w.muc.Admission().HasLobby(), Occupied: w.muc.Admission().IsOpen() || w.muc.HasMedia(),
		Password: module.FieldPassword.Get(w.replica), Ended: room.FieldDestroyed.Get(w.replica).At,
	}
}

// Standing implements [lobby.Meeting].
func (w *waitingRoom) Standing(jid string) (s lobby.Standing) {
	o, present := w.muc.OccupantByJID(jid)
	s.Occupant, s.Moderator = present && o.Local, o.Local && o.Moderator()
	s.Member, s.Banned = w.muc.Admission().Standing(jid)
	s.Banned = s.Banned || w.muc.Admission().IsBanned(w.users[jid])
	return s
}

// handleStanza applies a stanza that a client sent to the lobby.
func (w *waitingRoom) handleStanza(now time.Time, from Session, st *stanza.Element) {
	w.roster.withCaller(from, func() {
		if isJoin(st) && !w.access.mayEnter(from.JID()) {
			refuse(from, st, "auth", "forbidden")
			return
		}
		if isJoin(st) && w.roster.byJID[from.JID()] == nil && w.guests[from.JID()] == nil {
			if refusal := w.muc.Admission().RefuseStranger(st); refusal != nil {
				from.Send(refusal.Bytes())
				return
			}
		}
		w.apply(w.Handle(now, from.JID(), st))
	})
}

func (w *waitingRoom) handleFrame(now time.Time, from identity.Name, f wire.Lobby) {
	w.apply(w.Receive(now, from, lobby.Publish{Guests: f.Guests, Denied: f.Denied}))
}

func (w *waitingRoom) closed(s Session) {
	if w.guests[s.JID()] == s {
		w.apply(w.Remove(s.JID()))
	}
}

// Next implements timer.
func (w *waitingRoom) Next(time.Time) time.Time { return w.Lobby.Next() }

// Tick implements timer.
func (w *waitingRoom) Tick(now time.Time) {
	if w.sessions.isStopping() {
		for _, s := range w.guests {
			w.closed(s)
		}
	}
	w.apply(w.Lobby.Tick(now))
}

// withdraw tells the other nodes that the last guest has gone, which the conference may not stay open for.
func (w *waitingRoom) withdraw() {
	if w.guests != nil {
		w.publish(lobby.Publish{})
	}
}

func (w *waitingRoom) publish(p lobby.Publish) {
	for _, node := range w.peers.holders {
		if w.peers.version(node) >= wire.ModulesVersion {
			w.peers.send(node, wire.Lobby{Room: w.jid, Guests: p.Guests, Denied: p.Denied})
		}
	}
}

func (w *waitingRoom) apply(effects []lobby.Effect) {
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
				w.guests, w.users = make(map[string]Session), make(map[string]string)
			}
			w.guests[e.JID] = w.roster.callers[e.JID]
			w.users[e.JID] = w.muc.Admission().UserOf(w.cfg.rightsOf(w.guests[e.JID].Person(), w.jid))
			w.streams.add(e.JID)
			w.state.register()
		case lobby.Left:
			delete(w.guests, e.JID)
			delete(w.users, e.JID)
			w.streams.remove(e.JID)
		case lobby.Publish:
			w.publish(e)
		}
	}
}
