package conference

import (
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const nsMUC = "http://jabber.org/protocol/muc"

// sessions follows the XMPP sessions of local clients: it passes their stanzas to the MUC, and serves who has joined.
type sessions struct {
	*core
	access     *access
	locals     *locals
	jingle     *jingle
	departures *departures
	standby    *standby
	tickets    *tickets
	meeting    *meeting
	lobby      *waitingRoom
	visitors   *visitors
}

// handleStanza applies a stanza that a client sent to the room or to an occupant.
func (s *sessions) handleStanza(now time.Time, from Session, st *stanza.Element) {
	if s.lobby.refuseLapsed(from, st) {
		return
	}
	jid := from.JID()
	s.roster.withAsker(from, func() {
		if s.access.hidesRoom(jid, st) {
			refuse(from, st, "cancel", "item-not-found")
			return
		}
		hasNewKey := isJoin(st) && s.access.stored.noteHostKey(jid, st)
		if s.roster.byJID[jid] == nil && isJoin(st) {
			s.join(now, jid, st)
		} else {
			if hasNewKey { // the occupant has stored the room
				s.roster.byJID[jid].recorded = nil
				s.Effects.ApplyMUC(now, s.MUC.RefreshRights(now, jid))
			}
			s.Effects.ApplyMUC(now, s.MUC.Handle(now, jid, st))
		}
		s.access.reportDenied(from, st)
	})
}

func (s *sessions) join(now time.Time, jid string, st *stanza.Element) {
	s.access.followStoredRoom(now)
	claim, holdsTickets := s.tickets.redeem(now, jid, st)
	isReturning := claim.Joined != 0
	if holdsTickets && !isReturning {
		if seat := s.tickets.redeemSeat(now, st); seat != "" {
			claim, isReturning = muc.Claim{Seat: seat}, true
		}
	}
	switch {
	case isReturning:
		s.access.admitReturning(now, func() { s.Effects.ApplyMUC(now, s.MUC.Redeem(now, jid, st, claim)) })
	case s.access.refuseRetired(now, jid, st):
	case !s.meeting.prepareJoin(now, jid, st):
	case holdsTickets:
		s.Effects.ApplyMUC(now, s.MUC.Redeem(now, jid, st, claim))
	default:
		s.Effects.ApplyMUC(now, s.MUC.Handle(now, jid, st))
	}
}

func (s *sessions) suspended(now time.Time, stream Session) {
	s.lobby.SetSuspended(stream.JID(), true)
	if p := s.roster.byJID[stream.JID()]; p != nil && p.session == stream {
		p.setSuspended(now)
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
	p.setSuspended(time.Time{})
	p.lastReceived = now
	if p.hangingChannel != nil { // the client may reopen it now
		p.channelDeadline = now.Add(max(p.channelDeadline.Sub(now), reinviteDelay))
	}
	s.jingle.replaceStaleSSRCs(now, p)
	s.departures.streamResumed(p)
	s.Effects.ApplyMUC(now, s.MUC.RefreshRights(now, stream.JID())) // it may have resumed with another login
	s.jingle.recount(now)
}

func (s *sessions) closed(now time.Time, stream Session, byClient bool) {
	cause := muc.Gone
	if byClient {
		cause = muc.ByItself
	}
	s.remove(now, stream, cause)
}

// remove takes the client of a stream out of the room or its lobby.
func (s *sessions) remove(now time.Time, stream Session, cause muc.Cause) {
	s.lobby.closed(now, stream)
	if p := s.roster.byJID[stream.JID()]; p != nil && p.session == stream {
		s.Effects.ApplyMUC(now, s.MUC.Remove(now, stream.JID(), cause))
	}
}

// stop removes all local occupants. Each is sent only its own unavailable presence: those of the others would take one
// stanza per pair of occupants, and the streams are about to end.
func (s *sessions) stop(now time.Time) {
	s.stopping = true
	for jid := range s.roster.byJID {
		s.Effects.ApplyMUC(now, slices.DeleteFunc(s.MUC.Interrupt(now, jid), func(e muc.Effect) bool {
			d, ok := e.(muc.Deliver)
			return ok && d.To != jid
		}))
	}
	s.roster.isEmpty = true
}

func (s *sessions) joined(now time.Time, e muc.Joined) {
	stream := s.roster.askers[e.Occupant.JID]
	if stream == nil {
		return
	}
	s.jingle.participantJoined()
	p := s.locals.newParticipant(now, stream, e.Occupant)
	if v := s.visitors.byJID[p.jid]; v != nil { // its epoch outranks what a stalled node has of an earlier visit
		p.owner = v.owner
	}
	s.locals.add(p)
	s.publish(now, p)
	s.Register()
	s.jingle.discoverFeatures(now, p, e.Presence)
	s.jingle.recount(now)
	s.standby.pushRecords(now, p)
}

func (s *sessions) presenceUpdated(now time.Time, e muc.Updated) {
	p := s.roster.byJID[e.Occupant.JID]
	if p == nil {
		return
	}
	s.jingle.discoverFeatures(now, p, e.Presence)
	s.publish(now, p)
	if e.Rejoined && p.transport == nil { // some clients repeat the join element in every presence
		p.ended = false
		s.jingle.recount(now)
	}
}

// leaving ends the media of a participant that has left the MUC. It stays in the roster until remove is called.
func (s *sessions) leaving(now time.Time, p *participant, e muc.Left) {
	if e.Cause == muc.Moved && p.transport != nil {
		p.transport.Abandon()
	}
	if o := p.occupant(); o != nil {
		o.left(e.Cause)
	}
	s.jingle.terminate(now, p, "gone")
	s.tickets.spend(now, p, e.Cause)
}

// readmit checks a participant against the restriction with the given key.
func (s *sessions) readmit(now time.Time, id room.EndpointID, key string) {
	s.Effects.ApplyMUC(now, s.MUC.Readmit(now, string(id), key))
	if s.roster.local[id] != nil {
		s.admit(now, id)
	}
}

// evict removes a local participant at the replica's request.
func (s *sessions) evict(now time.Time, removal room.Removal) {
	p := s.roster.local[removal.Endpoint]
	if p == nil {
		return
	}
	if removal.Cause == room.Moved {
		s.yield(p)
	}
	s.Effects.ApplyMUC(now, s.MUC.Evict(now, removal))
	if removal.Cause == room.Moved || removal.Cause == room.Gone {
		p.session.Close("") // otherwise its client could resume the stale session here
	}
}

// yield cuts the socket of a client whose session another node has, before it is told anything. It then resumes there.
func (s *sessions) yield(p *participant) {
	stream, canYield := p.session.(interface{ Yield() })
	if !canYield {
		return
	}
	if m, ok := s.Replica.Occupant(p.endpoint); ok && s.cfg.OnHandOver != nil {
		s.cfg.OnHandOver(p.jid, m.Node)
	}
	stream.Yield()
}

// enforceBinding closes all streams if a new rule binds the room to other regions. The clients reconnect and are told
// the reason.
func (s *sessions) enforceBinding() {
	if s.cfg.refusal(s.JID) == "" {
		return
	}
	for _, p := range s.roster.byJID {
		p.session.Close("policy-violation")
	}
}
