package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/muc"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	// transitTimeout is how long a participant keeps its place in the meeting while it is in none of its rooms.
	transitTimeout = 15 * time.Second
	// closingTimeout is how long a client may take to leave a breakout room that was removed.
	closingTimeout = 10 * time.Second
)

// visit is one stay of a client in a breakout room. The two conferences tell it from an earlier one by its address.
type visit struct {
	session Session
	place   string    // the id of the breakout room
	timeout time.Time // of the transit that led here, which goes on if the join fails
	// isPending says that the breakout room has not answered the join yet. It belongs to the main room's loop.
	isPending bool
}

// standing is what the main room tells a breakout room about a visitor. It is immutable.
type standing struct {
	visit      *visit
	membership *session.Membership
	lobby      bool // the main room's lobby is on
}

// breakouts is the main room's side of its breakout rooms. It serves the local participants who are away: they have no
// media here, but keep their role, and the room's restrictions keep applying to them.
type breakouts struct {
	*core
	part.Base
	lobby      *waitingRoom
	departures *departures
	sessions   *sessions
	arrivals   *arrivals
	jingle     *jingle

	told versions // of what the standings were last made from
	// roleChanges counts the changes of roles, which need not change the room state.
	roleChanges uint64
}

type versions struct{ state, lobby, roles uint64 }

// enter handles a join of a breakout room. Whoever is in the meeting may enter, and nobody else.
func (b *breakouts) enter(now time.Time, s Session, st *stanza.Element, place string) {
	b.sessions.confirmByStanza(now, s.JID())
	p, refusal := b.roster.byJID[s.JID()], b.MUC.Admission().RefuseStranger(st)
	switch {
	case p == nil || !module.HasBreakoutRoom(b.Replica, place):
		s.Send(stanza.ErrorReply(st, "cancel", "not-allowed", "a breakout room is entered from its meeting").Bytes())
		return
	case refusal != nil:
		s.Send(refusal.Bytes())
		return
	case p.place == "":
		s.Send(stanza.ErrorReply(st, "cancel", "conflict", "leave the main room first").Bytes())
		return
	case p.place != place:
		b.endVisit(p, nil)
	}
	p.visit = &visit{session: s, place: place, isPending: true}
	if p.place == module.InTransit {
		p.visit.timeout = p.placeDeadline
	}
	b.Effects.ApplyMUC(now, b.MUC.Relocate(now, p.jid, place, nil))
	told := b.standingOf(p)
	err := b.rooms.postJoin(s, b.names().Breakout(b.JID, place), func(c *Conference, now time.Time) {
		c.visitors.enter(now, told, st)
	})
	if err != nil {
		refuse(s, st, "wait", "resource-constraint")
		b.left(now, p.visit, muc.Failed)
	}
}

// relocated follows a change of a local participant's place.
func (b *breakouts) relocated(now time.Time, e muc.Relocated) {
	p := b.roster.byJID[e.Occupant.JID]
	if p == nil {
		return
	}
	wasAway := p.isAway()
	p.setPlace(now, e.Occupant.Place)
	b.roster.noteAway(p)
	switch {
	case !p.isAway():
		b.endVisit(p, nil)
		p.ended, p.failed, p.preferences = false, false, receiverPreferences{}
		p.lastReceived = now
		b.jingle.discoverFeatures(now, p, e.Presence)
	case !wasAway:
		b.jingle.terminate(now, p, "gone")
		p.failed, p.backlog = false, nil
	}
	b.publish(now, p)
	if wasAway != p.isAway() {
		b.jingle.recount(now)
	}
}

// leaving ends the visit of a participant that leaves the meeting, or that another node has taken over.
func (b *breakouts) leaving(p *participant, e muc.Left) {
	switch {
	case p.visit == nil, b.stopping: // the breakout room tells its clients of a shutdown itself
	case e.Cause == muc.Moved:
		b.post(p.visit, (*visitors).reclaim)
	default:
		b.endVisit(p, &e)
	}
}

// endVisit removes p from its breakout room, if it is in one, for the reason for which it has left the meeting.
func (b *breakouts) endVisit(p *participant, why *muc.Left) {
	if p.visit == nil {
		return
	}
	if why == nil {
		why = &muc.Left{Cause: muc.ByItself}
	}
	b.post(p.visit, func(vs *visitors, now time.Time, v *visit) { vs.dismiss(now, v, *why, "") })
	p.visit = nil
}

// post runs f at the breakout room of a visit.
func (b *breakouts) post(v *visit, f func(*visitors, time.Time, *visit)) {
	b.rooms.postToRoom(b.names().Breakout(b.JID, v.place), streamEvent(v.session, func(c *Conference, now time.Time) {
		f(c.visitors, now, v)
	}))
}

func (b *breakouts) visitor(v *visit) *participant {
	if p := b.roster.byJID[v.session.JID()]; p != nil && p.visit == v {
		return p
	}
	return nil
}

// left is called when a visit has ended at the breakout room.
func (b *breakouts) left(now time.Time, v *visit, cause muc.Cause) {
	p := b.visitor(v)
	if p == nil {
		return
	}
	p.visit = nil
	if cause != muc.Moved {
		b.Effects.ApplyMUC(now, b.MUC.Relocate(now, p.jid, module.InTransit, nil))
		if cause == muc.Failed {
			p.placeDeadline = part.Earliest(p.placeDeadline, v.timeout)
		}
		return
	}
	b.departures.holdRoom(now)
	b.Effects.ApplyMUC(now, b.MUC.Remove(now, p.jid, muc.Moved))
}

// renamed is called with a visitor's presence in the breakout room.
func (b *breakouts) renamed(now time.Time, v *visit, presence []byte) {
	if p := b.visitor(v); p != nil {
		b.Effects.ApplyMUC(now, b.MUC.Relocate(now, p.jid, v.place, presence))
	}
}

// entered is called when the breakout room has admitted a visitor.
func (*breakouts) entered(_ time.Time, v *visit) { v.isPending = false }

// raiseEpoch keeps a visitor's epoch up with the one in the breakout room, because its next visit starts from it.
func (b *breakouts) raiseEpoch(now time.Time, v *visit, epoch room.Epoch) {
	if p := b.visitor(v); p != nil && p.epoch < epoch {
		p.epoch = epoch
		b.publish(now, p)
	}
}

// closeIfStale ends the session of a visitor who has gone on to another room at another node. The breakout room cannot
// tell, and the client might resume the stale session here.
func (b *breakouts) closeIfStale(_ time.Time, v *visit) {
	if o, ok := b.MUC.OccupantByJID(v.session.JID()); ok && !o.Local && o.Place != v.place {
		v.session.Close("")
	}
}

// arrived takes over the occupancy of a visitor whom the breakout room has adopted from another node, in an epoch. A
// copy that is behind the known one may be a stalled node's, so it has to wait until its client connects.
func (b *breakouts) arrived(now time.Time, s standing, epoch room.Epoch, suspended bool) {
	v, id := s.visit, room.EndpointID(s.membership.Occupancy.Nick)
	if b.roster.byJID[v.session.JID()] == nil {
		known, _ := b.Replica.Occupant(id)
		epoch = max(epoch, s.membership.Epoch+1)
		if suspended && epoch <= known.Epoch {
			b.post(v, (*visitors).reclaim)
			return
		}
		state := &session.Participant{Room: b.JID, Endpoint: id, Epoch: max(epoch, known.Epoch+1), Occupancy: s.membership.Occupancy}
		if err := b.arrivals.adopt(now, []Arrival{{Participant: state, Session: v.session}}); err != nil {
			b.Log.Info("cannot keep a participant of a breakout room in the meeting", "error", err)
		}
	}
	p := b.roster.byJID[v.session.JID()]
	if p == nil || !p.isAway() {
		b.post(v, func(vs *visitors, now time.Time, v *visit) { vs.dismiss(now, v, muc.Left{Cause: muc.Kicked}, "") })
		return
	}
	p.session, p.visit, p.told = v.session, v, nil
	if !suspended {
		p.suspendedAt = time.Time{}
	}
	b.Effects.ApplyMUC(now, b.MUC.Relocate(now, p.jid, v.place, nil))
}

func (b *breakouts) standingOf(p *participant) standing {
	o, _ := b.MUC.Export(p.jid)
	o.Passed, o.Lobby = b.Replica.PassedRestrictions(p.endpoint), b.lobby.Export(p.jid)
	p.told = &session.Membership{Epoch: p.epoch, Occupancy: o}
	return standing{visit: p.visit, membership: p.told, lobby: b.MUC.Admission().HasLobby()}
}

func (b *breakouts) Next(time.Time) (next time.Time) {
	for p := range b.roster.away {
		next = part.Earliest(next, p.placeDeadline)
	}
	return next
}

// Tick updates the breakout rooms, and ends the transits and the visits to removed rooms that have lasted too long.
func (b *breakouts) Tick(now time.Time) {
	current := versions{b.StateVersion, b.lobby.Version(), b.roleChanges}
	changed := current != b.told
	b.told = current
	for p := range b.roster.away {
		if p.visit == nil {
			if part.IsDue(p.placeDeadline, now) {
				b.Effects.ApplyMUC(now, b.MUC.Remove(now, p.jid, muc.ByItself))
			}
			continue
		}
		if changed || p.told == nil || p.told.Epoch != p.epoch {
			s := b.standingOf(p)
			b.post(p.visit, func(vs *visitors, now time.Time, _ *visit) { vs.update(now, s) })
			b.watchClosing(now, p)
		}
		if part.IsDue(p.placeDeadline, now) {
			p.placeDeadline = time.Time{}
			why, venue := muc.Left{Cause: muc.Destroyed, Reason: "the breakout room was removed"}, b.names().Public(b.JID)
			b.post(p.visit, func(vs *visitors, now time.Time, v *visit) { vs.dismiss(now, v, why, venue) })
		}
	}
}

func (b *breakouts) watchClosing(now time.Time, p *participant) {
	switch {
	case module.HasBreakoutRoom(b.Replica, p.place):
		p.placeDeadline = time.Time{}
	case p.placeDeadline.IsZero():
		p.placeDeadline = now.Add(closingTimeout)
	}
}
