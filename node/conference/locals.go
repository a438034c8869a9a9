package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// locals creates and removes the participants of this node.
type locals struct {
	*core
	commands *commands
}

func (l *locals) newParticipant(now time.Time, stream Session, o muc.Occupant) *participant {
	p := &participant{
		jid:             stream.JID(),
		endpoint:        room.EndpointID(o.Nick),
		session:         stream,
		lastReceived:    now,
		channelPassword: randomHex(16),
		owner:           session.NewOwnership(),
		focus: focus.NewParticipant(focus.Config{
			Room:     l.JID,
			Domain:   l.cfg.Domain,
			JID:      stream.JID(),
			Endpoint: room.EndpointID(o.Nick),
			Roster:   focusRoster{l.MUC},
			Codecs:   l.cfg.Codecs,
			NoDTX:    l.cfg.NoDTX != nil && l.cfg.NoDTX(),
			Caps:     &l.rooms.caps,

			ICERestart: l.cfg.Renew != nil,
		}),
	}
	p.setPlace(now, o.Place)
	return p
}

func (l *locals) add(p *participant) {
	if l.roster.byJID[p.jid] == nil { // otherwise it replaces a stale copy
		l.streams.add(p.jid)
	}
	l.roster.isEmpty = false
	l.roster.byJID[p.jid], l.roster.local[p.endpoint] = p, p
	l.roster.noteAway(p)
}

func (l *locals) remove(p *participant) {
	if l.roster.byJID[p.jid] != p {
		return
	}
	delete(l.roster.byJID, p.jid)
	delete(l.roster.local, p.endpoint)
	delete(l.roster.away, p.jid)
	delete(l.roster.hostKeys, p.jid)
	l.commands.cancel(p.jid)
	l.streams.remove(p.jid)
}

// focusRoster shows the MUC's occupants to the Jingle sessions.
type focusRoster struct{ muc *muc.Room }

// Standing reports whether the nick belongs to an occupant, and whether that is a moderator.
func (r focusRoster) Standing(nick string) (present, moderator bool) {
	o, ok := r.muc.Occupant(nick)
	return ok && o.Place == "", o.Moderator()
}
