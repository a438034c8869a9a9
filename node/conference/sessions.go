package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const nsMUC = "http://jabber.org/protocol/muc"

// sessions follows the XMPP sessions of local clients: it passes their stanzas to the MUC, and creates and removes
// their participants.
type sessions struct {
	*env
	muc     *muc.Room
	roster  *roster
	effects effectSink
	caps    *focus.CapsCache
	streams interface {
		add(jid string)
		remove(jid string)
	}
	access interface {
		reportDenied(Session, *stanza.Element)
	}
	jingle interface {
		discoverFeatures(now time.Time, p *participant, presence *stanza.Element)
		terminate(now time.Time, p *participant, reason string)
	}
	headcount interface {
		update(time.Time)
		participantJoined()
	}
	departures interface {
		releaseSuspended(time.Time)
		streamResumed(*participant)
	}
	standby interface{ pushRecords(time.Time, *participant) }
	state   interface {
		publish(time.Time, *participant)
		admit(time.Time, room.EndpointID)
		register()
	}
	tickets interface {
		redeem(now time.Time, jid string, join *stanza.Element) (muc.Claim, bool)
		spend(time.Time, *participant, muc.Cause)
	}
	meeting interface {
		prepareJoin(now time.Time, jid string, join *stanza.Element) bool
	}
	commands interface{ cancel(jid string) }
	lobby    interface {
		SetSuspended(jid string, suspended bool)
		closed(Session)
	}
	breakouts interface {
		setPlace(now time.Time, p *participant, place string)
		leaving(*participant, muc.Left)
	}
	visitors interface {
		presenceUpdated(muc.Occupant)
		membership(*participant) *session.Membership
		left(jid string, cause muc.Cause)
	}

	empty    bool // the MUC has no local occupant
	stopping bool // the node is shutting down
}

func (s *sessions) isEmpty() bool    { return s.empty }
func (s *sessions) markEmpty()       { s.empty = true }
func (s *sessions) isStopping() bool { return s.stopping }

// congested reports whether further joins should wait.
func (s *sessions) congested() bool {
	return s.cfg.Busy != nil && !s.stopping && len(s.roster.local) >= minPacedRoomSize && s.cfg.Busy()
}

// handleStanza applies a stanza that a client sent to the room or to an occupant.
func (s *sessions) handleStanza(now time.Time, from Session, st *stanza.Element) {
	jid := from.JID()
	s.confirmByStanza(now, jid)
	s.roster.withCaller(from, func() {
		if s.roster.byJID[jid] == nil && isJoin(st) {
			s.join(now, jid, st)
		} else {
			s.effects.applyMUC(now, s.muc.Handle(now, jid, st))
		}
		s.access.reportDenied(from, st)
	})
}

func (s *sessions) join(now time.Time, jid string, st *stanza.Element) {
	claim, holdsTickets := s.tickets.redeem(now, jid, st)
	switch {
	case claim.Joined == 0 && !s.meeting.prepareJoin(now, jid, st):
	case holdsTickets:
		s.effects.applyMUC(now, s.muc.Redeem(now, jid, st, claim))
	default:
		s.effects.applyMUC(now, s.muc.Handle(now, jid, st))
	}
}

func (s *sessions) suspended(now time.Time, stream Session) {
	s.lobby.SetSuspended(stream.JID(), true)
	if p := s.roster.byJID[stream.JID()]; p != nil && p.session == stream {
		p.suspendedAt = now
		s.departures.releaseSuspended(now)
	}
}

func (s *sessions) resumed(now time.Time, stream Session) {
	s.lobby.SetSuspended(stream.JID(), false)
	p := s.roster.byJID[stream.JID()]
	if p == nil {
		return
	}
	p.session = stream
	p.suspendedAt, p.lastReceived = time.Time{}, now
	s.confirmByResumption(now, p)
	s.departures.streamResumed(p)
	s.effects.applyMUC(now, s.muc.RefreshRights(now, stream.JID())) // it may have resumed with another login
	s.headcount.update(now)
}

func (s *sessions) closed(now time.Time, stream Session, byClient bool) {
	s.lobby.closed(stream)
	p := s.roster.byJID[stream.JID()]
	if p == nil || p.session != stream {
		return
	}
	cause := muc.Gone
	if byClient {
		cause = muc.ByItself
	}
	s.effects.applyMUC(now, s.muc.Remove(now, stream.JID(), cause))
}

// stop removes all local occupants. Each is sent only its own unavailable presence: those of the others would take one
// stanza per pair of occupants, and the streams are about to end.
func (s *sessions) stop(now time.Time) {
	s.stopping = true
	for jid := range s.roster.byJID {
		s.effects.applyMUC(now, slices.DeleteFunc(s.muc.Interrupt(now, jid), func(e muc.Effect) bool {
			d, ok := e.(muc.Deliver)
			return ok && d.To != jid
		}))
	}
	s.empty = true
}

func (s *sessions) joined(now time.Time, e muc.Joined) {
	stream := s.roster.callers[e.Occupant.JID]
	if stream == nil {
		return
	}
	s.headcount.participantJoined()
	p := s.newParticipant(now, stream, e.Occupant)
	if m := s.visitors.membership(p); m != nil { // it outranks what a stalled node has of an earlier visit
		p.epoch = m.Epoch
	}
	s.add(p)
	s.state.publish(now, p)
	s.state.register()
	s.jingle.discoverFeatures(now, p, e.Presence)
	s.headcount.update(now)
	s.standby.pushRecords(now, p)
	s.visitors.presenceUpdated(e.Occupant)
}

func (s *sessions) presenceUpdated(now time.Time, e muc.Updated) {
	p := s.roster.byJID[e.Occupant.JID]
	if p == nil {
		return
	}
	s.jingle.discoverFeatures(now, p, e.Presence)
	s.state.publish(now, p)
	s.visitors.presenceUpdated(e.Occupant)
	if e.Rejoined && p.transport == nil { // some clients repeat the join element in every presence
		p.ended = false
		s.headcount.update(now)
	}
}

// leaving ends the media of a participant that has left the MUC. It stays in the roster until remove is called.
func (s *sessions) leaving(now time.Time, p *participant, e muc.Left) {
	if e.Cause == muc.Moved && p.transport != nil {
		p.transport.Abandon()
	}
	s.jingle.terminate(now, p, "gone")
	s.tickets.spend(now, p, e.Cause)
	s.breakouts.leaving(p, e)
	s.visitors.left(p.jid, e.Cause)
}

// readmit checks a participant against the restriction with the given key.
func (s *sessions) readmit(now time.Time, id room.EndpointID, key string) {
	s.effects.applyMUC(now, s.muc.Readmit(now, string(id), key))
	if s.roster.local[id] != nil {
		s.state.admit(now, id)
	}
}

// evict removes a local participant at the replica's request.
func (s *sessions) evict(now time.Time, removal room.Removal) {
	p := s.roster.local[removal.Endpoint]
	if p == nil {
		return
	}
	s.effects.applyMUC(now, s.muc.Evict(now, removal))
	// A breakout room finds out for itself which node serves its visitor.
	if removal.Cause == room.Moved && p.visit == nil || removal.Cause == room.Gone {
		p.session.Close("") // otherwise its client could resume the stale session here
	}
}

// enforceBinding closes all streams if a new rule binds the room to other regions. The clients reconnect and are told
// the reason.
func (s *sessions) enforceBinding() {
	if s.cfg.refusal(s.jid) == "" {
		return
	}
	for _, p := range s.roster.byJID {
		p.session.Close("policy-violation")
	}
}

func (s *sessions) newParticipant(now time.Time, stream Session, o muc.Occupant) *participant {
	p := &participant{
		jid:             stream.JID(),
		endpoint:        room.EndpointID(o.Nick),
		session:         stream,
		lastReceived:    now,
		channelPassword: randomHex(16),
		epoch:           1,
		focus: focus.NewParticipant(focus.Config{
			Room:     s.jid,
			Domain:   s.cfg.Domain,
			JID:      stream.JID(),
			Endpoint: room.EndpointID(o.Nick),
			Roster:   focusRoster{s.muc},
			Codecs:   s.cfg.Codecs,
			Caps:     s.caps,

			ICERestart: s.cfg.Renew != nil,
		}),
	}
	s.breakouts.setPlace(now, p, o.Place)
	return p
}

func (s *sessions) add(p *participant) {
	s.empty = false
	s.roster.byJID[p.jid], s.roster.local[p.endpoint] = p, p
	s.streams.add(p.jid)
}

func (s *sessions) remove(p *participant) {
	if s.roster.byJID[p.jid] != p {
		return
	}
	delete(s.roster.byJID, p.jid)
	delete(s.roster.local, p.endpoint)
	s.commands.cancel(p.jid)
	s.streams.remove(p.jid)
}

// focusRoster shows the MUC's occupants to the Jingle sessions.
type focusRoster struct{ muc *muc.Room }

// Standing reports whether the nick belongs to an occupant, and whether that is a moderator.
func (r focusRoster) Standing(nick string) (present, moderator bool) {
	o, ok := r.muc.Occupant(nick)
	return ok && o.Place == "", o.Moderator()
}
