package conference

import (
	"maps"
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// lobbyGrace is how long a guest whose token has expired in the lobby may take to join after it is let in.
const lobbyGrace = 2 * time.Minute

func (cfg *Config) recheck(person string) *module.Refusal {
	if cfg.Login == nil {
		return nil
	}
	return cfg.Login.CheckJoin(person)
}

// refuseLapsed refuses a join or a knock if the client's token is no longer valid, and reports whether it has. Whoever
// is in the meeting or comes from its lobby has passed this check before.
func (w *waitingRoom) refuseLapsed(from Session, st *stanza.Element) bool {
	jid := from.JID()
	_, hasGrace := w.grace[jid]
	isInside := w.IsBreakout || w.roster.byJID[jid] != nil || w.guests[jid] != nil
	if !isJoin(st) || isInside || hasGrace {
		return false
	}
	refusal := w.cfg.recheck(from.Person())
	if refusal == nil {
		return false
	}
	w.cfg.Login.Denied(from.Person(), localPart(w.JID))
	from.Send(refusal.Reply(st).Bytes())
	return true
}

// beginGrace is called for a guest who leaves the lobby.
func (w *waitingRoom) beginGrace(now time.Time, jid string) {
	isLetIn := w.Standing(jid).Member || !w.MUC.Admission().HasLobby()
	if !isLetIn || w.guests[jid] == nil || w.cfg.recheck(w.guests[jid].Person()) == nil {
		return
	}
	w.grace[jid] = now.Add(lobbyGrace)
}

func (w *waitingRoom) endGrace(now time.Time) {
	maps.DeleteFunc(w.grace, func(jid string, until time.Time) bool {
		isOver := w.stopping || !w.Status().Occupied
		return isOver || now.After(until) || w.roster.byJID[jid] != nil
	})
}
