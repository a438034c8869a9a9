package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/media/colibri"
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

// breakouts is the main room's side of its breakout rooms. It serves the local participants who are away: they have no
// media here, but keep their role, and the room's restrictions keep applying to them.
type breakouts struct {
	*core
	part.Base
	lobby      *waitingRoom
	departures *departures
	arrivals   *arrivals
	jingle     *jingle
	wakeRooms  func() // makes the breakout rooms at this node tick

	told versions // of what the visitors' occupancies were last made from
	// roleChanges counts the changes of roles, which need not change the room state.
	roleChanges uint64
}

type versions struct{ state, lobby, roles uint64 }

// enter handles a join of a breakout room. Whoever is in the meeting may enter, and nobody else.
func (b *breakouts) enter(now time.Time, s Session, st *stanza.Element, place string) {
	p, refusal := b.roster.byJID[s.JID()], b.MUC.Admission().RefuseStranger(st)
	switch {
	case p == nil || !b.MUC.Admission().HasPlace(place):
		s.Send(stanza.ErrorReply(st, "cancel", "not-allowed", "a breakout room is entered from its meeting").Bytes())
		return
	case refusal != nil:
		s.Send(refusal.Bytes())
		return
	case p.place == "":
		s.Send(stanza.ErrorReply(st, "cancel", "conflict", "leave the main room first").Bytes())
		return
	}
	if refused := b.MUC.Admission().RefuseVisit(p.jid, st, place); refused != nil {
		b.Effects.ApplyMUC(now, refused)
		return
	}
	if p.place != place {
		b.endVisit(now, p, muc.Left{Cause: muc.ByItself})
	}
	v := &visit{session: s, owner: p.owner}
	if p.place == module.InTransit {
		v.timeout = p.placeDeadline
	}
	var err error
	if v.room, err = b.rooms.reserveJoin(s, b.names().Breakout(b.JID, place)); err != nil {
		refuse(s, st, "wait", "resource-constraint")
		b.startTransit(now, p, v.timeout)
		return
	}
	p.visit = v
	b.Effects.ApplyMUC(now, b.MUC.Relocate(now, p.jid, place, nil))
	v.occupancy = b.occupancy(p)
	v.isCurrent = true
	v.room.join(now, s, func(in *Conference, now time.Time) {
		in.visitors.add(v)
		in.ApplyMUC(now, in.MUC.SetMainLobby(b.MUC.Admission().HasLobby()))
		in.visitors.inherit(now)
		in.sessions.handleStanza(now, s, st)
		if in.visitors.find(v) == nil {
			b.visitEnded(now, v, muc.Failed)
		}
	})
}

// adopt takes visitors from another node into a breakout room, and then into the meeting.
func (b *breakouts) adopt(now time.Time, in *Conference, all []Arrival) error {
	for _, a := range all {
		in.visitors.add(&visit{session: a.Session, owner: a.owner, room: in, occupancy: a.Participant.Main.Occupancy})
	}
	err := in.arrivals.adopt(now, all)
	for _, a := range all {
		if v := in.visitors.byJID[a.Session.JID()]; v != nil && in.visitors.find(v) != nil {
			b.arrived(now, v)
		} else {
			delete(in.visitors.byJID, a.Session.JID())
		}
	}
	b.mailbox.Wake()
	return err
}

func (b *breakouts) arrived(now time.Time, v *visit) {
	jid := v.session.JID()
	if b.roster.byJID[jid] == nil {
		state := &session.Participant{Room: b.JID, Endpoint: room.EndpointID(v.occupancy.Nick), Occupancy: v.occupancy}
		if err := b.arrivals.adopt(now, []Arrival{{Participant: state, Session: v.session, owner: v.owner, isVisitor: true}}); err != nil {
			b.Log.Info("cannot keep a participant of a breakout room in the meeting", "error", err)
		}
	}
	p := b.roster.byJID[jid]
	if p == nil || !p.isAway() {
		v.room.visitors.dismiss(now, v, muc.Left{Cause: muc.Kicked}, "")
		return
	}
	// this node may have kept a stale copy
	p.session = v.session
	p.visit = v
	p.owner = v.owner
	b.publish(now, p)
	guest, _ := v.room.MUC.OccupantByJID(jid)
	b.Effects.ApplyMUC(now, b.MUC.Relocate(now, jid, v.room.breakout, guest.Presence))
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
		b.endVisit(now, p, muc.Left{Cause: muc.ByItself})
		p.ended = false
		p.failed = false
		p.preferences = colibri.Preferences{}
		p.lastReceived = now
		b.jingle.discoverFeatures(now, p, e.Presence)
	case !wasAway:
		b.jingle.terminate(now, p, "gone")
		p.failed = false
		p.backlog = nil
	}
	b.publish(now, p)
	if wasAway != p.isAway() {
		b.jingle.recount(now)
	}
}

// left ends the visit of a participant that has left the meeting, or that another node has taken over.
func (b *breakouts) left(now time.Time, p *participant, why muc.Left) {
	if p.visit == nil || b.stopping { // the breakout room tells its clients of a shutdown itself
		return
	}
	if o, _ := b.MUC.OccupantByJID(p.jid); why.Cause == muc.Moved && o.Place != p.visit.room.breakout {
		why.Cause = muc.Gone // it is in another room there
	}
	b.endVisit(now, p, why)
}

// endVisit removes p from its breakout room, if it is in one.
func (b *breakouts) endVisit(now time.Time, p *participant, why muc.Left) {
	if v := p.visit; v != nil {
		p.visit = nil
		v.room.visitors.dismiss(now, v, why, "")
	}
}

// visitor returns the participant whose current visit is v, or nil.
func (b *breakouts) visitor(v *visit) *participant {
	if p := b.roster.byJID[v.session.JID()]; p != nil && p.visit == v {
		return p
	}
	return nil
}

// visitEnded is called when a guest has left its breakout room, or was not admitted.
func (b *breakouts) visitEnded(now time.Time, v *visit, cause muc.Cause) {
	delete(v.room.visitors.byJID, v.session.JID())
	p := b.visitor(v)
	if p == nil {
		return
	}
	b.mailbox.Wake()
	switch cause {
	case muc.Moved:
		p.visit = nil
		b.departures.holdRoom(now)
		b.Effects.ApplyMUC(now, b.MUC.Remove(now, p.jid, muc.Moved))
	case muc.Failed:
		b.startTransit(now, p, v.timeout)
	default:
		b.startTransit(now, p, time.Time{})
	}
}

// startTransit puts p between the rooms, until the deadline at the latest if that is set.
func (b *breakouts) startTransit(now time.Time, p *participant, deadline time.Time) {
	p.visit = nil
	b.Effects.ApplyMUC(now, b.MUC.Relocate(now, p.jid, module.InTransit, nil))
	p.placeDeadline = part.Earliest(p.placeDeadline, deadline)
}

// followGuests takes the guests' names and hands from the effects of a breakout room's MUC, for the list of rooms.
func (b *breakouts) followGuests(now time.Time, in *Conference, effects []muc.Effect) {
	for _, e := range effects {
		var o muc.Occupant
		switch e := e.(type) {
		case muc.Joined:
			o = e.Occupant
		case muc.Updated:
			o = e.Occupant
		}
		v := in.visitors.byJID[o.JID]
		hasChanged := v != nil && (v.name != o.Name() || v.hand != o.RaisedHand())
		if hasChanged && b.visitor(v) != nil {
			v.name = o.Name()
			v.hand = o.RaisedHand()
			b.Effects.ApplyMUC(now, b.MUC.Relocate(now, o.JID, in.breakout, o.Presence))
			b.mailbox.Wake()
		}
	}
}

func (b *breakouts) occupancy(p *participant) session.Occupancy {
	o, _ := b.MUC.Export(p.jid)
	o.Passed = b.Replica.PassedRestrictions(p.endpoint)
	o.Lobby = b.lobby.Export(p.jid)
	o.HostKey = b.roster.hostKeys[p.jid].Export()
	return o
}

func (b *breakouts) Next(time.Time) (next time.Time) {
	for _, p := range b.roster.away {
		next = part.Earliest(next, p.placeDeadline)
	}
	return next
}

// Tick updates the breakout rooms, and ends the transits and the visits to removed rooms that have lasted too long.
func (b *breakouts) Tick(now time.Time) {
	current := versions{b.StateVersion, b.lobby.Version(), b.roleChanges}
	changed := current != b.told
	b.told = current
	if changed && !b.IsBreakout {
		b.wakeRooms()
	}
	for _, p := range b.roster.away {
		v := p.visit
		if v != nil && (changed || !v.isCurrent) {
			b.watchClosing(now, p)
			v.room.visitors.update(now, v, b.occupancy(p))
		}
		switch {
		case !part.IsDue(p.placeDeadline, now):
		case v == nil:
			b.Effects.ApplyMUC(now, b.MUC.Remove(now, p.jid, muc.ByItself))
		default:
			p.placeDeadline = time.Time{}
			v.room.visitors.dismiss(now, v, muc.Left{Cause: muc.Destroyed, Reason: "the breakout room was removed"}, b.names().Public(b.JID))
		}
	}
}

func (b *breakouts) watchClosing(now time.Time, p *participant) {
	switch {
	case b.MUC.Admission().HasPlace(p.place):
		p.placeDeadline = time.Time{}
	case p.placeDeadline.IsZero():
		p.placeDeadline = now.Add(closingTimeout)
	}
}
